// `quorate proxy`: serves etcd's API from what enough nodes say alike, and manages the keys that may write.
#include <filesystem>
#include <fstream>

#include <boost/algorithm/hex.hpp>
#include <fmt/format.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "command/command.h"
#include "command/new_file.h"
#include "command/verbs.h"
#include "core/codec.h"
#include "etcd/proxy/client/client.h"
#include "etcd/proxy/server.h"

namespace quorate::cli {
namespace {

std::string key_from_hex(const std::string& text, const std::string& what) {
  if (text.size() != 2 * crypto::Key::size || text.find_first_not_of("0123456789abcdefABCDEF") != text.npos)
    throw Failure{kBadArguments, what + " is not a key: expecting 64 hexadecimal digits"};
  return boost::algorithm::unhex(text);
}

crypto::Key read_signing_key(const std::string& path) {
  std::ifstream file(path);
  if (!file)
    throw Failure{kIo, fmt::format("cannot read {}: {}. 'quorate proxy key FILE' makes a key", path,
                                   std::strerror(errno))};
  std::string text;
  file.width(128);
  file >> text;
  return crypto::Key::from_seed(key_from_hex(text, "the content of " + path)).value();
}

int show_public_key(const std::string& path) {
  if (std::error_code error; !std::filesystem::exists(path, error)) {
    NewFile file(path);
    file.write(boost::algorithm::hex_lower(crypto::random_seed()) + "\n");
    file.publish();
  }
  print(boost::algorithm::hex_lower(read_signing_key(path).public_bytes()) + "\n");
  return kOk;
}

std::unique_ptr<proxy::Client> voting_client(const Command& command, client::Loop& loop,
                                             const std::string& key_file) {
  spdlog::set_default_logger(spdlog::stderr_logger_mt("proxy"));
  const auto key = key_file.empty() ? proxy::random_key() : read_signing_key(key_file);
  auto made = proxy::Client::create(loop, command.options(command.endpoints()), key);
  if (!made) throw Failure{kBadArguments, "--endpoints: " + made.error()};
  return std::move(*made);
}

int run_proxy(const Command& command, const std::string& listen, const std::string& key_file,
              std::size_t max_request_bytes, const std::vector<std::string>& origins) {
  const auto address = client::parse_endpoint(listen);
  if (!address) throw Failure{kBadArguments, "--listen: " + address.error()};
  if (!address->path.empty())
    throw Failure{kBadArguments, "--listen: the proxy takes HOST:PORT, and no Unix socket"};
  if (address->scheme == client::Endpoint::Scheme::https)
    throw Failure{kBadArguments,
                  "--listen: the proxy speaks TLS only to the nodes. Run it beside the application"};
  std::signal(SIGPIPE, SIG_IGN);
  client::Loop loop;
  const auto cluster = voting_client(command, loop, key_file);
  const auto server = proxy::listen(*cluster, *address, max_request_bytes, origins);
  if (!server) throw Failure{kError, server.error()};
  bool stopped = false;
  const auto signals = loop.on_signal({SIGINT, SIGTERM}, [&](int) { stopped = true; });
  print(fmt::format("Serving etcd's API on {} for {} nodes, of which {} may lie.\nPublic key: {}\n",
                    address->authority(), cluster->nodes().size(), cluster->nodes().witnesses() - 1,
                    boost::algorithm::hex_lower(cluster->public_key())));
  flush();
  loop.run_until([&] { return stopped; });
  return kOk;
}

client::Metadata agreed_login(const Command& command, proxy::Client& cluster) {
  const std::string both = command.user_and_password();
  if (both.empty()) return {};
  etcdserverpb::AuthenticateRequest request;
  request.set_name(both.substr(0, both.find(':')));
  request.set_password(both.substr(both.find(':') + 1));
  const auto reply = cluster.call(client::rpc::authenticate, request);
  if (reply) return proxy::with_token(reply->token());
  if (reply.error().code == client::Code::failed_precondition) return {};  // authentication is off
  throw Failure{kError, reply.error().message};
}

int manage_writers(const Command& command, const std::string& key_file, const std::vector<std::string>& only,
                   bool anyone) {
  models::etcd::Writers wanted;
  for (const auto& key : only) wanted.keys.push_back(key_from_hex(key, "'" + key + "'"));
  client::Loop loop;
  const auto cluster = voting_client(command, loop, key_file);
  if (!only.empty() && std::ranges::find(wanted.keys, cluster->public_key()) == wanted.keys.end())
    throw Failure{kBadArguments,
                  "--only must list the public key of --signing-key, or you would lock yourself out"};
  const auto metadata = agreed_login(command, *cluster);
  const auto order = [&](models::etcd::Op op, std::string_view request) {
    std::optional<proxy::Verdict> verdict;
    cluster->order(op, request, metadata, [&](proxy::Verdict given) { verdict.emplace(std::move(given)); });
    loop.run_until([&] { return verdict.has_value(); });
    if (!*verdict) throw Failure{kError, verdict->error().message};
    return Bytes::copy((*verdict)->body);
  };
  if (anyone || !only.empty()) order(models::etcd::Op::set_writers, codec::encode(wanted).view());
  const auto listed = codec::decode<models::etcd::Writers>(order(models::etcd::Op::list_writers, {}));
  if (!listed) throw Failure{kError, "the list of writers is malformed"};
  if (listed->keys.empty()) print("anyone\n");
  for (const auto& key : listed->keys) print(boost::algorithm::hex_lower(key) + "\n");
  return kOk;
}

}  // namespace

int voting_proxy(std::vector<std::string> args) {
  Command command("proxy", "Serve etcd's API from what enough nodes say alike.", R"(EXAMPLES
  quorate proxy --endpoints a:2379,b:2379,c:2379,d:2379
  etcdctl --endpoints 127.0.0.1:23790 put k v
  quorate proxy key app.key                     makes a key, prints its public half
  quorate proxy writers --signing-key app.key --only PUBLIC_KEY
                                                from now on only that key may write

List every voting member once. Applications log in through the proxy by
themselves: --user applies only to 'writers'.)");
  std::string listen = "127.0.0.1:23790";
  std::string key_file;
  std::size_t max_request_bytes = 3U << 19U;
  std::vector<std::string> origins;
  std::vector<std::string> only;
  bool anyone = false;
  auto& app = command.app();
  app.add_option("--listen", listen, "where applications connect")
      ->type_name("HOST:PORT")
      ->capture_default_str();
  app.add_option("--signing-key", key_file, "signs the writes; else a new key at each start")
      ->type_name("FILE");
  app.add_option("--max-request-bytes", max_request_bytes, "the largest request")
      ->check(CLI::Range(1U, 64U << 20U).description(""))
      ->capture_default_str();
  app.add_option("--cors", origins, "origins whose web pages may use the proxy; *: any")
      ->type_name("LIST")
      ->delimiter(',');
  command
      .sub("key", "Print a public key. Make the key if its file is missing.",
           [&] { return show_public_key(key_file); })
      .add_option("file", key_file, "of the private key")
      ->required();
  auto& writers = command.sub("writers", "Show or set the keys that may write.",
                              [&] { return manage_writers(command, key_file, only, anyone); });
  auto* listed = writers.add_option("--only", only, "these public keys may write")
                     ->type_name("KEY[,...]")
                     ->delimiter(',');
  writers.add_flag("--anyone", anyone, "every client may write, signed or not")->excludes(listed);
  app.require_subcommand(0, 1);
  return command.run(std::move(args),
                     [&] { return run_proxy(command, listen, key_file, max_request_bytes, origins); });
}

}  // namespace quorate::cli
