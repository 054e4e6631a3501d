#include "zookeeper/takeover/zookeeper_export.h"

#include <algorithm>
#include <filesystem>
#include <stdexcept>
#include <tuple>

#include <fmt/format.h>

#include "config/config.h"
#include "core/codec.h"
#include "core/witness.h"
#include "registry/registry.h"
#include "replica/replica.h"
#include "replica/state_inspection.h"
#include "runtime/holdings.h"
#include "runtime/identity.h"
#include "runtime/keyspace.h"
#include "runtime/restore.h"
#include "storage/backup.h"
#include "storage/memory_engine.h"
#include "storage/posix_disk.h"
#include "storage/rocks_engine.h"
#include "storage/wal.h"
#include "zookeeper/model/configuration.h"
#include "zookeeper/model/paths.h"
#include "zookeeper/model/sessions.h"
#include "zookeeper/takeover/snapshot.h"

namespace quorate::server::takeover {
namespace {

namespace fs = std::filesystem;
namespace znode = models::znode;

template <class T, class Error>
T checked(const std::string& source, std::expected<T, Error> result) {
  if (!result) {
    if constexpr (std::is_same_v<Error, std::string>) {
      throw std::runtime_error(source + ": " + result.error());
    } else {
      throw std::runtime_error(source + ": " + result.error().what);
    }
  }
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

struct StoppedNode {
  std::string directory;
  std::unique_ptr<storage::Disk> lock;  // keeps its server from starting
  runtime::Identity identity;
  std::string keyspace;
  Recovered log;
  replica::Generation generation;

  [[nodiscard]] std::tuple<std::uint64_t, Epoch, Index> recency() const {
    if (!log.log.empty()) return {generation.number, log.log.back().epoch, log.log.back().index};
    const SnapshotMeta cut = log.snapshot.value_or(SnapshotMeta());
    return {generation.number, cut.epoch, cut.index};
  }
};

std::string exported_keyspace(const std::string& directory, const std::string& wanted) {
  std::vector<std::string> found;
  for (const auto& name : checked(directory, runtime::states_held(directory + "/state"))) {
    const std::string model = checked(directory, runtime::noted_model(directory + "/state/" + name));
    if ((model.empty() || model == "zookeeper") && (wanted.empty() || name == wanted)) found.push_back(name);
  }
  if (found.size() == 1) return found.front();
  throw std::runtime_error(directory + (found.empty() ? ": it holds no such keyspace with ZooKeeper's model"
                                                      : ": it holds several keyspaces; give --keyspace"));
}

// Opening a log or a state may write to it. So only copies are opened.
fs::path copied(const fs::path& directory, const fs::path& to, fs::copy_options how) {
  fs::remove_all(to);
  fs::create_directories(to.parent_path());
  fs::copy(directory, to, how);
  return to;
}

StoppedNode open_stopped(const ExportSource& source, const ZookeeperExportOptions& options) {
  const std::string& name = source.data;
  if (!runtime::has_identity(name) || runtime::restore_unfinished(name))
    throw std::runtime_error(name + ": this is no data directory of Quorate");
  StoppedNode node;
  node.directory = name;
  auto lock = storage::open_directory(name);
  if (!lock && lock.error().kind == storage::IoErrorKind::exists)
    throw std::runtime_error(name +
                             ": a server still runs on it, or it is named twice. Stop all servers first");
  node.lock = checked(name, std::move(lock));
  node.identity = checked(name, runtime::load_identity(*node.lock)).value();
  if (node.identity.removed)
    throw std::runtime_error(name + ": its server was removed, so its data is out of date; leave it out");
  node.keyspace = exported_keyspace(name, options.keyspace);

  std::string log = (source.log.empty() ? name : source.log) + "/log";
  if (!source.log.empty() && !checked(name, runtime::holds_log(log))) log = source.log;
  if (!checked(name, runtime::holds_log(log)))
    throw std::runtime_error(name + ": its log is not in " + log + ". Name its dataLogDir with --log-dir");
  const fs::path copy = copied(log, fs::path(options.scratch) / "log", fs::copy_options::none);
  const auto disk = checked(name, storage::open_directory(copy.string()));
  const storage::WalConfig of_node{Config().segment_bytes, node.identity.cluster, node.identity.node};
  auto opened = checked(name, storage::Wal::open(*disk, of_node));
  node.log = std::move(opened.keyspaces[runtime::keyspace_id(node.keyspace)]);

  node.generation =
      checked(name, replica::recorded_generation(node.log.records, registry::served(), zookeepers_protocol));
  const Witness* judge = checked(name, registry::find(node.generation.protocol))->witness;
  if (judge == nullptr || judge->nature().order != witness::Order::log) {
    throw std::runtime_error(fmt::format(
        "{}: under {} no single log is sure to hold every write. Start the servers, run `quorate znode "
        "protocol {}`, and stop them again",
        name, node.generation.protocol, zookeepers_protocol));
  }
  return node;
}

// What ZooKeeper would drop or refuse with its usual settings.
void warn_of_settings(const storage::Reader& state, const ZookeeperExportOptions& options) {
  std::string with_ttl;
  std::size_t largest = 0;
  znode::scan(state, znode::table::nodes, {}, [&](std::string_view path, std::string_view row) {
    const auto node = codec::decode<znode::Node>(Bytes::copy(row)).value();
    if (with_ttl.empty() && znode::kind_of(node.owner) == znode::NodeKind::with_ttl) with_ttl = path;
    largest = std::max(largest, node.size());
    return true;
  });
  if (!with_ttl.empty()) {
    options.warn(
        "set extendedTypesEnabled=true in zoo.cfg, or ZooKeeper deletes the nodes with a time to "
        "live, such as " +
        with_ttl);
  }
  if (largest > Zookeeper().max_request_bytes)
    options.warn(fmt::format("a node has {} bytes: start ZooKeeper with a larger -Djute.maxbuffer", largest));
}

ZookeeperExport write_state(const std::string& from, const storage::Reader& state,
                            const ZookeeperExportOptions& options) {
  replica::StateInspection inspection(znode::ZnodeModel::create()->inspection());
  const auto flaw = storage::inspect(state, inspection);
  const auto config = znode::read_node(state, znode::config_path);
  if (flaw || !config)
    throw std::runtime_error(from + ": it holds no whole tree of znodes" + (flaw ? ": " + *flaw : ""));
  warn_of_settings(state, options);
  zookeeper::write_snapshot(state, options.write);
  znode::Sessions sessions;
  sessions.load(state);
  const znode::State totals = znode::load_state(state);
  // ZooKeeper turns a client away that has seen a later zxid. A new epoch is later than all of them.
  return {.from = from,
          .zxid = zookeeper::start_of_epoch(zookeeper::epoch_of(totals.zxid) + 1),
          .nodes = totals.nodes,
          .sessions = sessions.size(),
          .servers = std::string(znode::servers_of(config->data.value_or(Bytes()).view()))};
}

ZookeeperExport export_file(const std::string& file, const ZookeeperExportOptions& options) {
  const auto engine = storage::make_memory_engine();
  const auto read =
      storage::read_backup(file, [&](storage::Table table, std::string_view key, std::string_view value) {
        engine->put(table, key, Bytes::copy(value));
      });
  if (!read) throw std::runtime_error(read.error());
  return write_state(file, *engine, options);
}

ZookeeperExport export_directories(const std::vector<ExportSource>& sources,
                                   const ZookeeperExportOptions& options) {
  std::vector<StoppedNode> nodes;
  for (const ExportSource& source : sources) {
    StoppedNode node = open_stopped(source, options);
    for (const StoppedNode& other : nodes) {
      const std::string both = node.directory + " and " + other.directory;
      if (other.identity.cluster != node.identity.cluster)
        throw std::runtime_error(both + " are of different ensembles");
      if (other.identity.node == node.identity.node)
        throw std::runtime_error(both + " are of the same server");
    }
    nodes.push_back(std::move(node));
  }
  StoppedNode& best = *std::ranges::max_element(nodes, {}, &StoppedNode::recency);
  const std::string& name = best.directory;
  storage::RocksHome home(copied(fs::path(name) / "state" / best.keyspace,
                                 fs::path(options.scratch) / "state", fs::copy_options::recursive)
                              .string());
  replica::State state(home, checked(name, replica::Replica::recover_state(home, best.log)),
                       znode::ZnodeModel::create());
  // The end of the log counts too, since a majority may have had it. What follows a change of protocol is
  // void.
  checked(name, state.take(std::move(best.log.log)));
  while (!state.idle() && state.generation().number <= best.generation.number) {
    models::Pace unlimited;
    (void)state.apply(unlimited, NodeId(), 0);
  }

  const Membership& applied = state.applied().membership;
  const Membership members = applied.members.empty() ? runtime::first_membership(best.identity) : applied;
  const auto found = std::ranges::count_if(
      nodes, [&](const StoppedNode& each) { return members.votes(each.identity.node); });
  if (const auto voters = std::ssize(members.voters()); 2 * found <= voters) {
    options.warn(fmt::format(
        "here are the data of {} of {} servers, which is no majority. What was written while {} lagged "
        "behind the others may be missing. Name the directories of more servers, if there are any.",
        found, voters, name));
  }
  return write_state(name, state.engine(), options);
}

}  // namespace

std::expected<ZookeeperExport, std::string> export_zookeeper(const std::vector<ExportSource>& sources,
                                                             const ZookeeperExportOptions& options) {
  if (sources.empty()) return std::unexpected("name the data directories of the servers");
  try {
    const bool is_file = sources.size() == 1 && fs::is_regular_file(sources.front().data);
    return is_file ? export_file(sources.front().data, options) : export_directories(sources, options);
  } catch (const std::runtime_error& error) {
    return std::unexpected(error.what());
  }
}

}  // namespace quorate::server::takeover
