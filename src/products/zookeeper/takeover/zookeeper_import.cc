#include "zookeeper/takeover/zookeeper_import.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "net/acceptor.h"
#include "registry/registry.h"
#include "server/restore.h"
#include "zookeeper/api/sasl/logins.h"
#include "zookeeper/model/paths.h"
#include "zookeeper/model/znode_model.h"
#include "zookeeper/service/zoo_members.h"
#include "zookeeper/takeover/data_directory.h"
#include "zookeeper/takeover/lockouts.h"

namespace quorate::server::takeover {
namespace {

namespace fs = std::filesystem;
namespace znode = models::znode;

std::expected<const Keyspace*, std::string> choose(const Config& config, const std::string& name) {
  const Keyspace* found = nullptr;
  std::string known;
  for (const auto& keyspace : config.keyspaces) {
    if (keyspace.model != "zookeeper" || (!name.empty() && keyspace.name != name)) continue;
    known += (known.empty() ? "" : ", ") + keyspace.name;
    if (std::exchange(found, &keyspace) != nullptr)
      return std::unexpected("say with --keyspace which keyspace gets the data; there are: " + known);
  }
  if (found != nullptr) return found;
  return std::unexpected("in " + config.source + " there is no keyspace " +
                         (name.empty() ? "" : "'" + name + "' ") + "with model = \"zookeeper\"");
}

// The servers that ZooKeeper wrote down for its clients; none before 3.5, and where there was only one. The
// list is emptied: the new servers may have other addresses, and their leader writes those.
ZooServers take_server_list(zookeeper::PastTree& tree) {
  const auto found = tree.nodes().find(znode::config_path);
  if (found == tree.nodes().end()) return {};
  auto node = found->second;
  const std::string lines = std::exchange(node.data, "").value_or("");
  tree.put(znode::config_path, std::move(node));
  return parse_zoo_servers(lines).value_or(ZooServers());
}

// One server of the old ensemble.
struct OldServer {
  std::string name;  // its directory, as it was given
  fs::path data;
  std::optional<std::uint64_t> number;  // myid
  bool whole = true;                    // nothing shows that its files lack something
};

OldServer old_server(const std::string& name) {
  std::error_code ignored;
  OldServer server{name, fs::canonical(name, ignored), std::nullopt};
  if (server.data.filename() == "version-2") server.data = server.data.parent_path();
  if (std::uint64_t number = 0; std::ifstream(server.data / "myid") >> number) server.number = number;
  return server;
}

// A server that has logged nothing since its start has no file open, but it has its port.
std::optional<std::string> port_in_use(const Keyspace& keyspace) {
  boost::asio::io_context context;
  for (const net::Address& address : keyspace.listen) {
    const auto opened = net::open_acceptor(context, address.host, address.port);
    if (!opened && opened.error().contains(std::make_error_code(std::errc::address_in_use).message()))
      return net::to_string(address);
  }
  return std::nullopt;
}

std::expected<zookeeper::Past, std::string> read_past(const Config& config, const Keyspace& keyspace,
                                                      const OldServer& server, std::string log,
                                                      bool incomplete) {
  const Zookeeper& settings = keyspace.zookeeper;
  if (std::error_code ignored; fs::equivalent(server.data, config.data, ignored)) {
    if (const auto port = port_in_use(keyspace))
      return std::unexpected(server.name + ": a server still listens at " + *port + ". Stop it first");
    if (log.empty()) log = settings.data_log_directory;
  }
  return zookeeper::read_data_directory(
      server.name, log.empty() ? server.name : log,
      {.trust_empty = settings.trust_empty_snapshot || incomplete,
       .ttl_of_353 = settings.ttl_of_353,
       .max_buffer = std::max(settings.max_request_bytes, settings.max_stored_bytes)});
}

struct Election {
  std::vector<OldServer> servers;
  std::string winner;
  zookeeper::Past past;  // the winner's
};

std::expected<Election, std::string> elect(const Config& config, const Keyspace& keyspace,
                                           const std::vector<ZookeeperDirectory>& directories,
                                           const ZookeeperImportOptions& options) {
  Election election;
  for (const auto& directory : directories) {
    OldServer server = old_server(directory.data);
    auto past = read_past(config, keyspace, server, directory.log, options.incomplete);
    if (!past) return std::unexpected(past.error());
    if (past->contradicts(election.past))
      return std::unexpected(server.name + " and " + election.winner + " are of different ensembles");
    for (const OldServer& other : election.servers) {
      if (other.data == server.data || (server.number && other.number == server.number))
        return std::unexpected(server.name + " and " + other.name + " are of the same server");
    }
    for (const auto* lines : {&past->remarks, &past->losses}) std::ranges::for_each(*lines, options.warn);
    server.whole = past->losses.empty();
    const auto rank = [](const zookeeper::Past& one) { return std::pair(one.recency(), one.losses.empty()); };
    if (election.servers.empty() || rank(*past) > rank(election.past)) {
      election.winner = server.name;
      election.past = std::move(*past);
    }
    election.servers.push_back(std::move(server));
  }
  if (election.servers.empty()) return std::unexpected("name the data directories of ZooKeeper's servers");
  if (!election.past.losses.empty() && !options.incomplete) {
    return std::unexpected(election.winner +
                           ": a part of its history is missing. Bring the missing files, or leave this "
                           "directory out. --incomplete takes what is there");
  }
  return election;
}

// An observer acknowledges nothing. A server that lacks files may have been further than it seems.
bool adds_to_majority(const OldServer& server, const Election& election, const ZooServers& listed) {
  if (!server.whole && server.name != election.winner) return false;
  if (!server.number || listed.empty()) return true;
  return listed.contains(*server.number) && !listed.at(*server.number).observer;
}

zookeeper::Admission admission_of(const Keyspace& keyspace) {
  return {.checks_acls = !keyspace.zookeeper.skip_acl,
          .asks_for_certificates = keyspace.tls && keyspace.tls->verify,
          .digest_algorithm = keyspace.zookeeper.digest_algorithm,
          .max_request = keyspace.zookeeper.max_request_bytes,
          .sasl = keyspace.zookeeper.sasl};
}

}  // namespace

std::expected<ZookeeperImport, std::string> import_zookeeper(
    const Config& config, const std::vector<ZookeeperDirectory>& directories,
    const ZookeeperImportOptions& options) {
  if (config.join)
    return std::unexpected(
        "a node that joins gets the state from its cluster; the first members take it over");
  const auto chosen = choose(config, options.keyspace);
  if (!chosen) return std::unexpected(chosen.error());
  const auto protocol = registry::find((*chosen)->protocol);
  if (!protocol) return std::unexpected(protocol.error());
  auto election = elect(config, **chosen, directories, options);
  if (!election) return std::unexpected(election.error());

  zookeeper::Past& past = election->past;
  ZookeeperImport report{.from = election->winner,
                         .zxid = past.zxid,
                         .snapshot = past.snapshot,
                         .transactions = past.transactions,
                         .nodes = past.tree.nodes().size(),
                         .sessions = past.tree.sessions().size()};
  const ZooServers listed = take_server_list(past.tree);
  for (const OldServer& server : election->servers)
    report.found += adds_to_majority(server, *election, listed) ? 1 : 0;
  const std::size_t told = count_voters(listed);
  report.voters = !past.in_ensemble ? 1 : told != 0 ? told : config.members.size() - config.observers.size();
  if (2 * report.found <= report.voters) {
    options.warn(fmt::format(
        "here are the data of {} of {} servers, which is no majority. What was written while {} lagged "
        "behind the others may be missing. Name the directories of more servers, if there are any.",
        report.found, report.voters, report.from));
  }
  std::ranges::for_each(config.warnings, options.warn);
  for (const auto& line : zookeeper::lockouts(past.tree, admission_of(**chosen)))
    options.warn("clients will be locked out: " + one_line(line));
  boost::asio::io_context unused;
  if (const auto logins = api::zookeeper::sasl::Logins::open(unused, (*chosen)->zookeeper.sasl); !logins)
    options.warn("the server will not start: " + one_line(logins.error()));
  if (const auto wrong = past.tree.flaw()) return std::unexpected(report.from + ": " + one_line(*wrong));
  if (options.dry_run) return report;

  runtime::RestoreConfig how;
  how.id_by_state = true;
  how.directory = config.data;
  how.log_directory = config.log_directory;
  how.identity = first_identity(config);
  how.keyspace = (*chosen)->name;
  how.runs = **protocol;
  how.model = [] { return znode::ZnodeModel::create(); };
  how.segment_bytes = config.segment_bytes;
  how.fill = [&](storage::Engine& engine) {
    znode::Seed seed(engine);
    past.tree.plant(seed, past.zxid);
    return runtime::Restored{Index(1), report.nodes};
  };
  if (const auto made = runtime::restore(how); !made) return std::unexpected(made.error());
  return report;
}

}  // namespace quorate::server::takeover
