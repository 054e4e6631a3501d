// How client verbs reach the cluster: endpoints, certificates, users.
#include <fmt/format.h>
#include <unistd.h>

#include "cli/dev/dev_plan.h"
#include "client/etcd.h"
#include "client/login.h"
#include "command/command.h"
#include "command/text/text.h"
#include "tls/context.h"

namespace quorate::cli {
namespace {

using client::Endpoint;

constexpr const char* kLocalData = "data";

struct LocalCluster {
  std::string endpoints;
  std::string ca;  // of one with TLS
  std::string model;
};

std::optional<LocalCluster> cluster_in(const std::string& directory) {
  const auto plan = read_cluster_file(directory);
  if (!plan || plan->nodes.empty()) return std::nullopt;
  return LocalCluster{plan->endpoints(), plan->tls ? plan->certificate() : "", plan->model};
}

// The one that runs from here, or the one started last, wherever; else what was here, whose nodes may run by
// themselves. With `any_model`, `model` only chooses the port that is tried last.
LocalCluster local_cluster(const std::string& model, bool any_model) {
  std::string directory = kLocalData;
  if (!is_running(directory)) {
    const std::string last = remembered_cluster();
    if (!last.empty() && is_running(last)) directory = last;
  }
  if (auto found = cluster_in(directory); found && (any_model || found->model == model))
    return *std::move(found);
  return {"127.0.0.1:" + std::to_string(usual_port(model)), "", model};
}

std::chrono::nanoseconds nanoseconds_of(double seconds) {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::duration<double>(seconds));
}

// "name:password", or a name alone, whose password is another flag's or is asked for.
std::pair<std::string, std::string> split_user(const std::string& user, const std::string& password) {
  if (!password.empty()) return {user, password};
  if (const auto colon = user.find(':'); colon != std::string::npos) {
    return {user.substr(0, colon), user.substr(colon + 1)};
  }
  const char* typed = isatty(STDIN_FILENO) != 0 ? getpass("Password: ") : nullptr;
  if (typed == nullptr) throw Failure{kBadArguments, "--user needs a password: --user NAME:PASSWORD"};
  return {user, typed};
}

}  // namespace

std::shared_ptr<tls::Context> Command::tls() const {
  if (tls_) return tls_;
  tls::Settings settings;
  settings.certificate = globals_.certificate;
  settings.key = globals_.key;
  settings.ca = globals_.ca.empty() ? local_ca_ : globals_.ca;
  settings.verify = !globals_.skip_verify;
  settings.alpn = {"h2"};
  settings.names = {.certificate = "--cert",
                    .key = "--key",
                    .ca = globals_.ca.empty() ? "any CA of this system (see --cacert)" : "--cacert"};
  auto context = tls::Context::open(tls::Side::client, std::move(settings));
  if (!context) throw Failure{kBadArguments, context.error()};
  return tls_ = std::move(*context);
}

std::vector<Endpoint> Command::endpoints() const {
  return preferred_.empty() ? endpoints_of("etcd") : preferred_;
}
std::vector<Endpoint> Command::zookeeper_endpoints() const { return endpoints_of("zookeeper"); }

std::vector<Endpoint> Command::endpoints_of(const std::string& model) const {
  if (!globals_.endpoints.empty()) return endpoints(globals_.endpoints);
  const auto local = local_cluster(model, any_model_);
  local_ca_ = local.ca;
  return endpoints(local.endpoints);
}

std::vector<Endpoint> Command::endpoints(const std::string& list) const {
  auto parsed = client::parse_endpoints(list);
  if (!parsed) throw Failure{kBadArguments, parsed.error()};
  const bool secure = !globals_.ca.empty() || !local_ca_.empty() || !globals_.certificate.empty() ||
                      !globals_.key.empty() || !globals_.insecure_transport;
  for (auto& endpoint : *parsed) {
    const bool unsaid = endpoint.scheme == Endpoint::Scheme::none;
    if (endpoint.scheme == Endpoint::Scheme::https || (unsaid && secure)) endpoint.tls = tls();
  }
  return std::move(*parsed);
}

std::chrono::nanoseconds Command::patience() const { return nanoseconds_of(globals_.command_timeout); }

std::pair<std::string, std::string> Command::login() const {
  if (!login_) login_ = split_user(globals_.user, globals_.password);
  return *login_;
}

std::string Command::user_and_password() const {
  if (globals_.user.empty()) return {};
  const auto [name, password] = login();
  return name + ":" + password;
}

std::vector<std::string> Command::words_of_connection(bool tls) const {
  std::vector<std::string> words{fmt::format("--dial-timeout={}", globals_.dial_timeout),
                                 fmt::format("--command-timeout={}", globals_.command_timeout)};
  if (!tls) return words;
  for (const auto& [flag, file] :
       {std::pair("--cacert", globals_.ca.empty() ? local_ca_ : globals_.ca),
        std::pair("--cert", globals_.certificate), std::pair("--key", globals_.key)}) {
    if (!file.empty()) words.insert(words.end(), {flag, file});
  }
  if (globals_.skip_verify) words.emplace_back("--insecure-skip-tls-verify");
  return words;
}

client::Options Command::options(std::vector<Endpoint> endpoints) const {
  client::Options options;
  options.endpoints = std::move(endpoints);
  options.dial_timeout = nanoseconds_of(globals_.dial_timeout);
  options.command_timeout = patience();
  options.keep_alive_time = nanoseconds_of(globals_.keepalive_time);
  options.keep_alive_timeout = nanoseconds_of(globals_.keepalive_timeout);
  return options;
}

// As etcdctl has it, a cluster that asks nobody who they are serves those who say it, too.
std::expected<client::Metadata, client::Status> Command::log_in(
    const std::vector<Endpoint>& endpoints) const {
  client::rpc::pb::AuthenticateRequest request;
  const auto [name, password] = login();
  request.set_name(name);
  request.set_password(password);
  const auto answer = client::Client(options(endpoints)).call(client::rpc::authenticate, request);
  if (answer) return client::Metadata{{"token", answer->token()}};
  if (answer.error().message == "etcdserver: authentication is not enabled") return client::Metadata();
  return std::unexpected(answer.error());
}

client::Metadata Command::credentials(const std::vector<Endpoint>& endpoints) const {
  if (globals_.user.empty() || credentials_) return credentials_.value_or(client::Metadata());
  auto given = log_in(endpoints);
  if (!given) throw Failure{kBadConnection, given.error().message};
  credentials_ = std::move(*given);
  return *credentials_;
}

client::Options Command::options_for_thread() const {
  auto shared = std::exchange(tls_, nullptr);
  auto own = connect()->options();
  tls_ = std::move(shared);
  return own;
}

std::unique_ptr<client::Client> Command::connect() const { return connect(endpoints()); }

std::unique_ptr<client::Client> Command::connect(std::vector<Endpoint> endpoints) const {
  return connect(std::move(endpoints), std::chrono::nanoseconds::max());
}

std::unique_ptr<client::Client> Command::connect(std::vector<Endpoint> endpoints,
                                                 std::chrono::nanoseconds limit) const {
  auto all = options(endpoints);
  all.metadata = credentials(endpoints);
  if (!globals_.user.empty())
    all.prove = [this, endpoints = std::move(endpoints)] { return log_in(endpoints); };
  all.dial_timeout = std::min(all.dial_timeout, limit);
  all.command_timeout = std::min(all.command_timeout, limit);
  return std::make_unique<client::Client>(std::move(all));
}

// A node of an earlier release refuses such a token, and the client then logs in as it does with etcd.
std::unique_ptr<client::Client> Command::connect_as_operator(std::vector<Endpoint> endpoints) const {
  auto all = options(endpoints);
  if (!globals_.user.empty()) {
    const auto [name, password] = login();
    all.metadata = {{"token", std::string(client::login_prefix) + base64(name + '\n' + password)}};
    all.prove = [this, endpoints = std::move(endpoints)] { return log_in(endpoints); };
  }
  return std::make_unique<client::Client>(std::move(all));
}

}  // namespace quorate::cli
