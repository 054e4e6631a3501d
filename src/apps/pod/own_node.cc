#include "pod/own_node.h"

#include "client/etcd.h"
#include "command/command.h"
#include "consul/api/checks/fetch.h"
#include "net/join.h"
#include "tls/context.h"

namespace quorate::cli::pod {
namespace {

// The other end is this process, so its certificate is not checked.
std::expected<std::shared_ptr<tls::Context>, std::string> tls_to_self(bool wanted,
                                                                      const std::string& directory,
                                                                      std::vector<std::string> alpn) {
  if (!wanted) return nullptr;
  tls::Settings settings;
  settings.certificate = directory + "/tls.crt";
  settings.key = directory + "/tls.key";
  settings.verify = false;
  settings.alpn = std::move(alpn);
  return tls::Context::open(tls::Side::client, std::move(settings));
}

std::string own_url(const Spec& spec) {
  return net::to_url({spec.own_host(), spec.keyspaces.front().port, spec.client_tls});
}

std::expected<client::Metadata, client::Status> log_in_as_root(const client::Options& options,
                                                               const std::string& password) {
  etcdserverpb::AuthenticateRequest request;
  request.set_name("root");
  request.set_password(password);
  const auto answer = client::Client(options).call(client::rpc::authenticate, request);
  if (answer) return client::Metadata{{"token", answer->token()}};
  if (answer.error().message == "etcdserver: authentication is not enabled") return client::Metadata();
  return std::unexpected(answer.error());
}

}  // namespace

Page own_page(const Spec& spec, const std::string& target) {
  const auto context = tls_to_self(spec.client_tls, spec.secrets + "/clients", {"http/1.1"});
  if (!context) return {.text = context.error()};
  auto url = api::checks::parse_url(own_url(spec) + target);
  if (!url) return {400, url.error()};
  auto answer = api::checks::fetch({.url = *std::move(url)}, {*context, 2s, 3s, 16U << 20U});
  if (!answer) return {.text = answer.error().why};
  return {static_cast<int>(answer->status), std::move(answer->body)};
}

// The thread of the links answers any question, and needs no other node for it.
std::optional<bool> answers_peers(const Spec& spec) {
  constexpr auto patience = std::chrono::seconds(5);
  const auto context = tls_to_self(spec.peer_tls, spec.secrets + "/peers", {});
  if (!context) return std::nullopt;
  const auto begun = std::chrono::steady_clock::now();
  if (net::ask_to_join({spec.own_host(), spec.peer_port, spec.peer_tls}, {.question = "?"}, patience,
                       *context))
    return true;
  return std::chrono::steady_clock::now() - begun >= patience ? std::optional(false) : std::nullopt;
}

std::unique_ptr<client::Client> own_client(const Spec& spec, const std::string& password) {
  auto endpoint = client::parse_endpoint(own_url(spec));
  const auto context = tls_to_self(spec.client_tls, spec.secrets + "/clients", {"h2"});
  if (!endpoint || !context) throw Failure{kError, endpoint ? context.error() : endpoint.error()};
  endpoint->tls = *context;
  client::Options options;
  options.endpoints = {*std::move(endpoint)};
  options.command_timeout = std::chrono::seconds(30);  // a survey waits for nodes that have just gone
  if (!password.empty()) {
    auto token = log_in_as_root(options, password);
    if (!token) fail_with(token.error());
    options.prove = [plain = options, password] { return log_in_as_root(plain, password); };
    options.metadata = *std::move(token);
  }
  return std::make_unique<client::Client>(std::move(options));
}

void fail_with(const client::Status& status) {
  const bool refused = status.code == client::Code::unauthenticated ||
                       status.code == client::Code::permission_denied ||
                       status.code == client::Code::invalid_argument;
  throw Failure{refused ? locked_out : int{kError}, status.message};
}

}  // namespace quorate::cli::pod
