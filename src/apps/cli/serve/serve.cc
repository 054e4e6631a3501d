#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <iterator>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <unistd.h>

#include "cli/serve/check_flag.h"
#include "cli/serve/etcd_options.h"
#include "cli/serve/given.h"
#include "cli/serve/site_flags.h"
#include "cli/server_verbs.h"
#include "command/command.h"
#include "command/help/help.h"
#include "config/paths.h"
#include "etcd/config/etcd_yaml.h"
#include "process/logging.h"
#include "process/ownership.h"
#include "recovery/forced.h"
#include "registry/registry.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/server.h"

namespace quorate::cli {
namespace {

const char* const notes = R"(A CONFIGURATION FILE
  cluster = "quorate"                # the cluster's name, the same at every node
  [node]
  id = 1                             # from 1, this node's among peers
  data = "data/n1"                   # directory of log and state
  peers = ["1=10.0.0.1:2380", "2=10.0.0.2:2380", "3=10.0.0.3:2380"]
  listen = "0.0.0.0:2380"            # for peers; by default this node's own entry of peers
  join = false                       # true: join a running cluster, after `quorate member add`
  [[keyspace]]                       # one or more
  name = "config"
  protocol = "raft"                  # see `quorate version`
  model = "etcd"
  listen = "0.0.0.0:2379"            # for clients
  advertise = "10.0.0.1:2379"        # where clients reach it; by default what it listens on
  election_timeout = "180ms"         # heartbeat = "30ms"; without both they follow the links
  quota = "4GiB"                     # of keys and values, all revisions; by default none; 0: 2 GiB
  compaction_period = "0s"           # forget history older than this; 0: never
  [keyspace.tls]                     # optional, and [node.tls] for links between nodes: certificate, key, ca
  docs/guide/configuration.md tells every key and every flag, docs/guide/tls.md how to make certificates.

ONE MORE MACHINE, WITHOUT A FILE
  quorate serve --join HOST:PORT --data DIR --token TOKEN      `quorate serve --join --help` tells more

ENVIRONMENT
  Each of etcd's flags has its variable: --data-dir is ETCD_DATA_DIR. A flag overrides its variable.

SIGNALS
  SIGINT, SIGTERM: hand over leadership, end open requests, stop. A second one: stop at once.
  SIGHUP: read the configuration file again, and apply what can change without a restart.

EXIT STATUS
  0 stopped on request   1 could not start or could not go on, the last line of the log says why   2 wrong usage
  3 the cluster removed this member: its data directory can not be started again

EXAMPLES
  quorate serve --config node1.toml
  quorate serve --config node1.toml --check
  quorate serve --name n0 --data-dir n0.etcd --listen-client-urls http://127.0.0.1:2379 \
      --advertise-client-urls http://127.0.0.1:2379)";

class Serve {
 public:
  Serve()
      : app_("Run one node of a cluster, from a configuration file or from etcd's flags.", "quorate serve") {
    app_.footer(notes);
    app_.formatter(std::make_shared<HelpPage>());
    app_.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    app_.add_option("--config,-c", file_, "TOML file; see below")->type_name("FILE");
    app_.add_option("--config-file", yaml_,
                    "etcd's YAML file; other flags and the environment are then ignored")
        ->type_name("FILE")
        ->group("etcd's flags");
    app_.add_flag("--check", check_, check_flag_help);
    app_.add_flag("--version", version_, "print the version and exit");
    app_.add_option("--log-format", log_format_, "text, or json (one object per line)")
        ->check(CLI::IsMember({"text", "console", "json"}));
    app_.add_option("--log-level", log_level_, "debug, info, warn or error")
        ->check(CLI::IsMember({"debug", "info", "warn", "error", "panic", "fatal"}));
    app_.add_option("--dashboard", dashboard_, "what /ui allows: off, read or write (read)")
        ->check(CLI::IsMember({"off", "read", "write"}));
    app_.add_flag("--debug", debug_, "short for --log-level debug");
    app_.add_flag("--force-new-cluster", force_new_cluster_,
                  "go on alone after a majority is lost; may lose writes");
    site_.add_to(app_);
    etcd_.add_to(app_);
  }

  // As etcd, which needs to be told nothing at all.
  int run_as_etcd(const std::vector<std::string>& args) {
    as_etcd_ = true;
    return run(args);
  }

  int run(const std::vector<std::string>& args) {
    if (described(app_)) return 0;
    given_.type(args);
    const bool asks = given_.has_bare("--help") || given_.has_bare("--version");
    if (auto read = asks ? std::expected<void, std::string>() : read_others(); !read)
      return refuse(read.error());
    if (const auto ended = parse()) return *ended;
    auto config = configure();
    if (!config) return refuse(given_.as_written(config.error()));
    if (const auto placed = site_.apply(*config); !placed) return refuse(given_.as_written(placed.error()));
    if (force_new_cluster_ && config->site.witness)
      return refuse("--force-new-cluster: a witness has no state to go on with");
    if (!dashboard_.empty()) config->dashboard = dashboard_;
    std::ranges::copy(given_.warnings, std::back_inserter(config->warnings));
    if (const auto expanded = server::expand_paths(*config); !expanded) return refuse(expanded.error());
    if (check_) return report_check(*config);
    const auto format = log_format_ == "json" ? server::LogFormat::json : server::LogFormat::text;
    auto set = server::set_up_logging(config->log_level, format, config->log_outputs);
    const server::OwnerKeeper owner(config->data, config->log_directory);
    if (set) set = recovery::force_new_cluster(*config, force_new_cluster_);
    if (!set) {
      std::fprintf(stderr, "quorate serve: %s\n", set.error().c_str());
      return server::exit_failed;
    }
    return server::run_server(*config);
  }

  // Whether etcd's variables say what to run.
  bool told_by_environment() {
    given_.read_environment(environ);
    return given_.any() || std::getenv("ETCD_CONFIG_FILE") != nullptr;
  }

 private:
  static int refuse(const std::string& why) {
    std::fprintf(stderr, "quorate serve: %s\n", why.c_str());
    return server::exit_usage;
  }

  // What is not typed: a file of etcd's, else its variables.
  std::expected<void, std::string> read_others() {
    if (const std::string toml = given_.value("--config"); !toml.empty()) {
      Given variables(app_);
      variables.read_environment(environ);
      if (variables.any())
        given_.warnings.push_back(toml + " counts, and not the environment: " + variables.places());
      return {};
    }
    const char* from_environment = std::getenv("ETCD_CONFIG_FILE");
    std::string yaml = given_.value("--config-file");
    if (yaml.empty() && from_environment != nullptr) yaml = from_environment;
    given_.read_environment(environ);
    if (yaml.empty()) return {};
    const auto known = [this](const std::string& flag) { return app_.get_option_no_throw(flag) != nullptr; };
    const auto settings = server::read_etcd_settings(yaml, known);
    if (!settings) return std::unexpected(settings.error());
    given_.read_file(yaml, *settings);
    as_etcd_ = true;
    return {};
  }

  // The exit code if it ends here.
  std::optional<int> parse() {
    auto words = given_.words();
    std::ranges::reverse(words);  // CLI11 takes them from the back
    try {
      app_.parse(std::move(words));
    } catch (const CLI::Success& help) {
      return app_.exit(help);
    } catch (const CLI::ParseError& error) {
      return refuse(given_.as_written(error.what()) + "\nRun with --help for more information.");
    }
    if (version_) return etcd_version();
    return std::nullopt;
  }

  std::expected<server::Config, std::string> configure() {
    std::vector<std::string> protocols{"auto"};
    for (const auto& protocol : registry::served()) protocols.emplace_back(protocol.name);
    if (!file_.empty()) return from_file(server::protocol_names());
    if (!as_etcd_ && etcd_.first_given().empty()) {
      return std::unexpected(
          "name a configuration file (--config FILE) or a member (--name NAME ...); see --help");
    }
    if (std::ranges::find(protocols, etcd_.flags.protocol) == protocols.end()) {
      return std::unexpected("--protocol: " + registry::find(etcd_.flags.protocol).error());
    }
    etcd_.flags.log_level = log_level();
    return etcd_.configure();
  }

  std::expected<server::Config, std::string> from_file(const std::vector<std::string>& protocols) {
    // What the environment says gives way to the file.
    if (const auto typed = etcd_.first_given(); !typed.empty()) {
      return std::unexpected(typed + " and --config do not go together");
    }
    const auto file = server::expand_home(file_);
    if (!file) return std::unexpected("--config: " + file.error());
    auto config = server::read_config(*file, protocols, server::data_model_names());
    if (config && (debug_ || app_.get_option("--log-level")->count() != 0)) config->log_level = log_level();
    return config;
  }

  [[nodiscard]] std::string log_level() const {
    if (debug_) return "debug";
    return log_level_ == "panic" || log_level_ == "fatal" ? "error" : log_level_;
  }

  CLI::App app_;
  std::string file_;
  std::string yaml_;
  std::string log_format_ = "text";
  std::string log_level_ = "info";
  std::string dashboard_;
  bool check_ = false;
  bool debug_ = false;
  bool version_ = false;
  bool force_new_cluster_ = false;
  bool as_etcd_ = false;  // which runs with its defaults alone, too
  SiteFlags site_;
  EtcdOptions etcd_;
  Given given_{app_};
};

}  // namespace

int serve(std::vector<std::string> args) {
  const auto joins = [](const std::string& word) { return word == "--join" || word.starts_with("--join="); };
  return std::ranges::any_of(args, joins) ? serve_joined(std::move(args)) : Serve().run(args);
}
int serve_as_etcd(const std::vector<std::string>& args) { return Serve().run_as_etcd(args); }
bool told_by_environment() { return Serve().told_by_environment(); }

}  // namespace quorate::cli
