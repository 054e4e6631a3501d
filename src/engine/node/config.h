// What a node is told at its start.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/descriptor.h"
#include "core/keyring.h"
#include "core/node_info.h"
#include "core/replicated_log.h"
#include "models/model.h"
#include "node/group.h"
#include "replica/host.h"
#include "storage/rocks_engine.h"

namespace quorate::node {

class Stateful;
struct Opened;
using MakeStateful = std::function<std::unique_ptr<Stateful>(Node& node, Opened opened)>;

struct KeyspaceConfig {
  std::string name;  // the same at every node
  // The protocol in parts, for programs that have no Descriptor of it; not looked at where `runs` is given.
  std::string protocol_name;
  replicated_log::Factory protocol;
  replicated_log::Rejoin rejoin = nullptr;
  std::function<std::unique_ptr<models::Model>()> model;
  replicated_log::Settings settings;  // self and initial are the node's to fill in
  replica::Config replica;            // self and incarnation likewise
  storage::RocksConfig storage;
  std::optional<Descriptor> runs;  // the protocol, whole: as in *registry::find("raft")
  // Those that it may be changed to while it runs: registry::served(). Its data may be of any of them by now.
  std::span<const Descriptor> may_run;
  bool at_first = false;  // the configured one counts for new data only: other data goes on under its own
  std::string model_name = {};  // if given, data and members with another one are refused
  KeyspaceId id = {};           // in the log and on the links; none: the hash of its name
  NodeId seat = {};         // that a pool gave it (seating.h); then settings.initial is the pool's to fill in
  bool sleeps = false;      // while nothing happens; only a seat does
  bool expendable = false;  // a seat whose keyspace can do without it
  bool stays_home = false;  // on the lane of the links and the pool (lane.h)
  bool counts = true;       // when keyspaces are spread over lanes
  // Of a keyspace that is no replicated log (stateful.h). Without `model` it stands alone. With one, that is
  // the model of the log that holds its members.
  MakeStateful stateful = {};
  bool accompanies = false;  // this is what companion() gave

  [[nodiscard]] KeyspaceConfig companion() const;
  [[nodiscard]] KeyspaceId group() const;       // that id, or the seat's
  [[nodiscard]] std::string state() const;      // the name of its state in the Store
  [[nodiscard]] Descriptor descriptor() const;  // of the configured protocol, whichever way it was given
  [[nodiscard]] std::vector<Descriptor> protocols() const;     // that one first
  void go_on_with(const std::map<RecordKey, Bytes>& records);  // of its log
};

// Never zero: zero is the links' own.
[[nodiscard]] KeyspaceId keyspace_id(const std::string& name);

// Of the companion of a log, and the other way round.
[[nodiscard]] KeyspaceId companion_of(KeyspaceId group);
inline constexpr std::string_view companion_suffix = ".data";  // of its state

// No keyspace has such a name.
[[nodiscard]] std::string state_of_seat(NodeId seat);
[[nodiscard]] NodeId seat_of_state(const std::string& state);  // none: that is the state of no seat

// In the log of a seat that has lost its entries, and could not go on without them. It is never opened again.
inline constexpr const char* closed_key = "node/closed";

// What a pool has placed on this node, as the records of its group tell. They are in the same log, so they
// are never older than what a seat has promised.
struct Recall {
  struct Placed {
    std::vector<KeyspaceConfig> seats;
    std::function<bool(KeyspaceId)> spent;  // the group is over here, also if it is a configured keyspace
  };
  std::string group;
  std::function<std::expected<Placed, std::string>(const std::map<RecordKey, Bytes>& records)> from;
};

struct Config {
  NodeId self;
  ClusterId cluster;
  std::uint64_t incarnation = 1;        // greater at every start of the process
  Membership initial;                   // who takes part until the log says more
  std::map<NodeId, NodeInfo> sponsors;  // of a node that joins: the members that it knows at first
  std::map<NodeId, std::vector<std::string>> addresses;  // of other nodes, beside what the membership says
  std::function<NodeId(NodeId)> listed_as;               // a member's id in `addresses`, if not its own
  std::shared_ptr<const Keyring> keys;                   // for Byzantine protocols
  // runtime::NodeConfig explains these.
  bool repair = true;
  std::uint64_t log_bytes = UINT64_MAX;
  std::uint64_t reserve_bytes = 0;
  Duration tend_interval{};  // zero: never
  std::vector<KeyspaceConfig> keyspaces;
  std::vector<GroupConfig> groups;  // beside the keyspaces
  Recall recall = {};
  std::function<bool(KeyspaceId)> spent = {};  // as recalled
  std::vector<KeyspaceConfig> alone = {};      // recovery moves those of `keyspaces` here that have no log
  // How far each keyspace was applied when the node last stopped cleanly; a keyspace that is missing has
  // crashed. Without this map, replicas may serve their state from the start. See Keyspace::replayed().
  std::optional<std::map<KeyspaceId, Index>> applied_at_last_stop = {};

  [[nodiscard]] std::vector<KeyspaceConfig> stateful() const;  // these, and the companions

  // Brings `keyspaces` to what the records of `recall.group` say.
  [[nodiscard]] std::expected<void, std::string> recall_from(const std::map<RecordKey, Bytes>& records);
};

}  // namespace quorate::node
