// `quorate serve --join`: a node that has no configuration, and gets its keyspaces from a pool.
#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "cli/serve/check_flag.h"
#include "cli/serve/site_flags.h"
#include "cli/server_verbs.h"
#include "command/command.h"
#include "command/help/help.h"
#include "config/keyspace_text.h"
#include "config/paths.h"
#include "config/reachable.h"
#include "consul/service/consul_client.h"
#include "process/logging.h"
#include "process/ownership.h"
#include "recovery/forced.h"
#include "server/server.h"

namespace quorate::cli {
namespace {

const char* const join_notes =
    R"(The node takes its share of the replicas, and answers for every keyspace at that keyspace's port.
It needs a token, or a certificate where the nodes use TLS with a CA. Later starts need no token,
and ask the seeds only if other nodes are not at their recorded addresses.
A machine that lost its disk joins with the same name or address, and takes the place of the dead node.

ENVIRONMENT
  QUORATE_TOKEN   the token. Other users of the machine can see the flags of a process.

EXAMPLES
  quorate node token                            at the cluster: prints the token
  quorate serve --join 10.0.0.1:2380 --data /var/lib/quorate --token-file token --zone b
  quorate serve --join srv:_quorate._tcp.example.com --data data \
      --peer-cert-file node.pem --peer-key-file node.key --peer-trusted-ca-file ca.pem)";

struct JoinFlags {
  server::Config config;
  SiteFlags site;
  tls::Settings peers;
  std::string token_file;
  std::string rebuild_after;
  std::string log_format = "text";
  bool check = false;
  bool force_new_cluster = false;

  void add_to(CLI::App& app) {
    auto& pool = config.pool;
    app.add_option("--join", pool.seeds,
                   "nodes of the cluster, by their ports for peers: HOST:PORT,... or srv:NAME")
        ->required()
        ->type_name("SEEDS");
    app.add_option("--data,--data-dir", config.data, "the directory of log and state")
        ->required()
        ->type_name("DIR");
    auto* token = app.add_option("--token", pool.token, "lets this node in")->type_name("TOKEN");
    app.add_option("--token-file", token_file, "the same, from a file")->excludes(token)->type_name("FILE");
    app.add_option("--name", config.name, "of this node (the machine's name)")->type_name("NAME");
    app.add_option("--zone", pool.zone, "what fails together; replicas are spread over zones")
        ->type_name("NAME");
    site.add_to(app);
    app.add_option("--host", pool.host, "where it listens and is reached (the machine's address)")
        ->type_name("HOST");
    app.add_option("--peer-port", pool.peer_port, "for other nodes (2380)")
        ->check(CLI::Range(1, 65535))
        ->type_name("PORT");
    app.add_option("--cores", config.cores, "threads for keyspaces, at most (the cores that it may use)")
        ->check(CLI::Range(std::size_t{1}, server::most_cores))
        ->type_name("N");
    app.add_option("--rebuild-after", rebuild_after,
                   "a dead node's replicas are built elsewhere (5m); 0: never")
        ->type_name("TIME");
    const auto together =
        [&app](const std::vector<std::tuple<const char*, std::string*, const char*>>& flags) {
          std::vector<CLI::Option*> all;
          for (const auto& [name, value, help] : flags)
            all.push_back(app.add_option(name, *value, help)->type_name("FILE"));
          for (std::size_t i = 0; i < all.size(); ++i) all[i]->needs(all[(i + 1) % all.size()]);
        };
    together({{"--peer-cert-file", &peers.certificate, "this node's certificate, for other nodes"},
              {"--peer-key-file", &peers.key, "its key"},
              {"--peer-trusted-ca-file", &peers.ca, "the CA of the nodes"}});
    together({{"--cert-file", &pool.certificate, "for clients (the file that the keyspace names)"},
              {"--key-file", &pool.key, "its key"}});
    app.add_option("--services", pool.services, "Consul's service files, or a directory of them; repeatable")
        ->type_name("[KEYSPACE=]PATH");
    app.add_option("--node-meta", pool.node_meta, "of this node in Consul's catalog; repeatable")
        ->type_name("KEY=VALUE");
    app.add_option("--dashboard", config.dashboard, "what /ui allows: off, read or write (read)")
        ->check(CLI::IsMember({"off", "read", "write"}));
    app.add_flag("--check", check, check_flag_help);
    app.add_flag("--force-new-cluster", force_new_cluster,
                 "go on alone after a majority is lost; may lose writes");
    app.add_option("--log-format", log_format, "text, or json")->check(CLI::IsMember({"text", "json"}));
    app.add_option("--log-level", config.log_level, "debug, info, warn or error")
        ->check(CLI::IsMember({"debug", "info", "warn", "error"}));
  }

  // Throws Failure.
  void complete() {
    config.source = "--join";
    read_token();
    if (const auto placed = site.apply(config); !placed) throw Failure{0, placed.error()};
    if (!rebuild_after.empty()) config.pool.rebuild_after = parse_duration(rebuild_after);
    for (const auto& [flag, name] :
         {std::pair("--name", config.name), std::pair("--zone", config.pool.zone)}) {
      if (!name.empty() && !server::is_node_name(name))
        throw Failure{0, std::string(flag) + " must be at most 64 letters, digits, '-', '_' and '.'"};
    }
    const std::string& host = config.pool.host;
    if (!host.empty() && (server::is_wildcard(host) || !net::parse_address(net::to_string({host, 1}))))
      throw Failure{0,
                    "--host must be a name or an address at which others reach this machine, without a port"};
    if (const std::string why = server::agent_flags_objection(config.pool); !why.empty())
      throw Failure{0, why};
    peers.names = {"--peer-cert-file", "--peer-key-file", "--peer-trusted-ca-file"};
    if (!peers.certificate.empty()) config.peer_tls = peers;
    if (const auto expanded = server::expand_paths(config); !expanded) throw Failure{0, expanded.error()};
  }

  // Editors and shells add line ends, and some a byte order mark.
  void read_token() {
    std::string& token = config.pool.token;
    if (!token_file.empty() && !std::getline(std::ifstream(token_file), token))
      throw Failure{0, "--token-file: " + token_file + " can not be read, or is empty"};
    if (const char* set = std::getenv("QUORATE_TOKEN"); token.empty() && set != nullptr) token = set;
    std::erase_if(token, [](char c) { return c <= ' ' || c > '~'; });
  }
};

}  // namespace

int serve_joined(std::vector<std::string> args) {
  CLI::App app("Run a node that joins a running cluster.", "quorate serve --join");
  app.footer(join_notes);
  app.formatter(std::make_shared<HelpPage>());
  JoinFlags flags;
  flags.add_to(app);
  if (const auto ended = ended_by_words(app, std::move(args))) return *ended;
  try {
    flags.complete();
  } catch (const Failure& failure) {
    std::fprintf(stderr, "quorate serve: %s\n", failure.text.c_str());
    return server::exit_usage;
  }
  if (flags.check) return report_check(flags.config);
  const auto format = flags.log_format == "json" ? server::LogFormat::json : server::LogFormat::text;
  if (const auto set = server::set_up_logging(flags.config.log_level, format, {}); !set) {
    std::fprintf(stderr, "quorate serve: %s\n", set.error().c_str());
    return server::exit_failed;
  }
  const server::OwnerKeeper owner(flags.config.data, {});
  if (const auto made = recovery::force_new_cluster(flags.config, flags.force_new_cluster); !made) {
    std::fprintf(stderr, "quorate serve: %s\n", made.error().c_str());
    return server::exit_failed;
  }
  return server::run_server(flags.config);
}

}  // namespace quorate::cli
