#include "server/takeover/zookeeper_import.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <utility>

#include "models/znode/paths.h"
#include "models/znode/znode_model.h"
#include "registry/registry.h"
#include "server/restore.h"
#include "server/takeover/zookeeper/data_directory.h"
#include "server/zoo_members.h"

namespace quorate::server::takeover {
namespace {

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

// An observer acknowledges nothing, and a server that is named twice is one server. Neither adds to a
// majority.
std::size_t count_voters_among(const std::vector<ZookeeperDirectory>& directories,
                               const ZooServers& servers) {
  std::set<std::string> voters;
  for (const auto& directory : directories) {
    std::error_code ignored;
    auto path = std::filesystem::canonical(directory.data, ignored);
    if (path.filename() == "version-2") path = path.parent_path();
    std::uint64_t number = 0;
    if (!(std::ifstream(path / "myid") >> number)) {
      voters.insert(path.string());
    } else if (servers.empty() || (servers.contains(number) && !servers.at(number).observer)) {
      voters.insert(std::to_string(number));
    }
  }
  return voters.size();
}

}  // namespace

std::expected<ZookeeperImport, std::string> import_zookeeper(
    const Config& config, const std::string& keyspace, const std::vector<ZookeeperDirectory>& directories) {
  if (config.join)
    return std::unexpected(
        "a node that joins gets the state from its cluster; the first members take it over");
  const auto chosen = choose(config, keyspace);
  if (!chosen) return std::unexpected(chosen.error());
  const auto protocol = registry::find((*chosen)->protocol);
  if (!protocol) return std::unexpected(protocol.error());

  ZookeeperImport report;
  std::optional<zookeeper::Past> best;
  for (const auto& directory : directories) {
    auto past = zookeeper::read_data_directory(directory.data,
                                               directory.log.empty() ? directory.data : directory.log);
    if (!past) return std::unexpected(past.error());
    std::ranges::move(past->remarks, std::back_inserter(report.remarks));
    if (best && past->recency() <= best->recency()) continue;
    report.from = directory.data;
    best = std::move(*past);
  }
  if (!best) return std::unexpected("name the data directories of ZooKeeper's servers");
  report.zxid = best->zxid;
  report.snapshot = best->snapshot;
  report.transactions = best->transactions;
  report.nodes = best->tree.nodes().size();
  report.sessions = best->tree.sessions().size();
  const ZooServers servers = take_server_list(best->tree);
  report.found = count_voters_among(directories, servers);
  const std::size_t told = count_voters(servers);
  report.voters = !best->in_ensemble ? 1 : told != 0 ? told : config.members.size() - config.observers.size();

  runtime::RestoreConfig how;
  how.id_by_state = true;
  how.directory = config.data;
  how.log_directory = config.log_directory;
  how.identity = first_identity(config);
  how.keyspace = (*chosen)->name;
  how.runs = **protocol;
  how.model = [] { return znode::ZnodeModel::create(); };
  how.segment_bytes = config.segment_bytes;
  how.fill = [&](storage::Engine& engine) -> std::expected<runtime::Restored, std::string> {
    znode::Seed seed(engine);
    if (const auto wrong = best->tree.plant(seed, best->zxid))
      return std::unexpected(report.from + ": " + *wrong);
    return runtime::Restored{Index(1), report.nodes};
  };
  if (const auto made = runtime::restore(how); !made) return std::unexpected(made.error());
  return report;
}

}  // namespace quorate::server::takeover
