// The atlas: which nodes and keyspaces a pool has, and where each keyspace has its seats (node/seating.h).
// The directory holds the original, and every node a copy. docs/design/pool.md tells how the parts fit.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "core/time.h"

namespace quorate::cluster {

using Version = std::uint64_t;  // of the atlas; a row has the one in which it last changed
using Serial = std::uint64_t;   // of a keyspace; one that is dropped and created again has another

inline constexpr Version charter_version = 1;  // of what a node knows before it has heard the directory
inline constexpr Serial directory_serial = 1;
inline constexpr std::size_t most_keyspaces = 10'000;
inline constexpr std::size_t most_nodes = 1'000;
inline constexpr std::size_t most_gateways = 128;  // of one keyspace: its leader sends each entry to all

struct Machine {  // what a node tells of itself
  std::string name{};
  std::string zone{};
  std::string host{};  // where clients reach it
  std::vector<std::string> peer_urls{};
  std::string key{};                             // its public one; empty until it has spoken
  std::map<std::string, std::string> listens{};  // the URL of each keyspace that its file has
  std::vector<std::string> witness_of{};         // protocols; empty: it is no witness (witnesses.h)
  friend bool operator==(const Machine&, const Machine&) = default;
};
BOOST_DESCRIBE_STRUCT(Machine, (), (name, zone, host, peer_urls, key, listens, witness_of))

enum class Duty : std::uint8_t {
  active,
  draining,  // its seats move away where another node can take them
  leaving,   // the same, but a keyspace rather shrinks than waits; then the node is removed
  removed,
};

struct NodeRow {
  NodeId id{};
  std::uint32_t number = 0;  // from 1; the ids of its seats end with it
  Machine machine{};
  Duty duty = Duty::active;
  Version version = 0;
  friend bool operator==(const NodeRow&, const NodeRow&) = default;
};
BOOST_DESCRIBE_STRUCT(NodeRow, (), (id, number, machine, duty, version))

// A seat only goes forward. So whoever acts on an old copy does nothing that a newer one forbids.
enum class Stage : std::uint8_t {
  joining,
  voting,
  retiring,
  gone,  // the keyspace's log has removed it. Kept only for a member that is a node: its file still names it
};

struct Seat {
  NodeId id{};  // as a member. In a keyspace from a file it may be the id of a node
  Stage stage = Stage::joining;
  // It learns the log to serve clients, and has no vote. So it stays `joining`, until it retires or the pool
  // needs a voter there. A seat is a gateway from its start, or never.
  bool gateway = false;
  friend bool operator==(const Seat&, const Seat&) = default;
};
BOOST_DESCRIBE_STRUCT(Seat, (), (id, stage, gateway))

struct Spec {  // what an operator asks for
  std::string name{};
  std::string model{};
  std::string protocol{};  // the first one
  std::uint32_t port = 0;  // 0: none
  std::uint32_t replicas = 0;
  std::string settings{};     // the host's own
  bool needs_states = false;  // at all replicas: none is a witness
  // Settings that an operator has changed since, by key. They override `settings` and each node's file.
  std::map<std::string, std::string> changes{};
  friend bool operator==(const Spec&, const Spec&) = default;
};
BOOST_DESCRIBE_STRUCT(Spec, (), (name, model, protocol, port, replicas, settings, needs_states, changes))

struct KeyspaceRow {
  Serial serial = 0;
  Spec spec{};
  bool from_file = false;  // the configuration of its first members has it
  bool pinned = false;     // the pool leaves its members alone
  std::vector<NodeId> founders{};
  std::vector<Seat> seats{};
  std::uint64_t generation = 0;  // as its leader last told, with the protocol that it `runs`
  std::string runs{};
  std::string next_protocol{};  // that is to end this generation; empty: none
  Version version = 0;
  bool gateways = false;    // each node without a replica gets one
  std::uint64_t bytes = 0;  // of a shard, roughly; 0: not known
  NodeId leads{};           // the seat that is to lead a shard
  friend bool operator==(const KeyspaceRow&, const KeyspaceRow&) = default;

  [[nodiscard]] const Seat* seat(NodeId id) const;     // null if it has none such
  [[nodiscard]] std::size_t count(Stage stage) const;  // without gateways
  [[nodiscard]] bool moving() const { return count(Stage::joining) + count(Stage::retiring) != 0; }
};
BOOST_DESCRIBE_STRUCT(KeyspaceRow, (),
                      (serial, spec, from_file, pinned, founders, seats, generation, runs, next_protocol,
                       version, gateways, bytes, leads))

struct Dropped {
  Serial serial = 0;
  Version version = 0;
  friend bool operator==(const Dropped&, const Dropped&) = default;
};
BOOST_DESCRIBE_STRUCT(Dropped, (), (serial, version))

struct Head {
  std::uint64_t pool = 0;  // tells pools apart
  Version version = 0;     // 0: there is no pool
  Duration heartbeat{};    // of the directory, and of a keyspace that names none
  Duration election_timeout{};
  std::string token{};  // that lets a node join; empty: none does
  std::uint64_t last_seat = 0;
  Serial last_serial = 0;
  std::vector<Dropped> dropped{};  // the latest
  Version forgotten = 0;           // a copy that is older may lack a drop that is not among them
  bool adapts = false;             // the time-outs above are the least, and follow the links
  friend bool operator==(const Head&, const Head&) = default;
};
BOOST_DESCRIBE_STRUCT(Head, (),
                      (pool, version, heartbeat, election_timeout, token, last_seat, last_serial, dropped,
                       forgotten, adapts))

struct Delta {       // brings an atlas of version `from` or later to that of `head`
  Version from = 0;  // 0: it has every row
  Head head{};
  std::vector<NodeRow> nodes{};
  std::vector<KeyspaceRow> keyspaces{};
};
BOOST_DESCRIBE_STRUCT(Delta, (), (from, head, nodes, keyspaces))

class Atlas {
 public:
  [[nodiscard]] const Head& head() const { return head_; }
  [[nodiscard]] Version version() const { return head_.version; }
  [[nodiscard]] const std::map<NodeId, NodeRow>& nodes() const { return nodes_; }  // removed ones too
  [[nodiscard]] const std::map<Serial, KeyspaceRow>& keyspaces() const { return keyspaces_; }

  // Each gives null if there is none.
  [[nodiscard]] const NodeRow* node(NodeId id) const;
  [[nodiscard]] const NodeRow* node_named(std::string_view name) const;  // or with this id, in hexadecimal
  [[nodiscard]] const KeyspaceRow* keyspace(Serial serial) const;
  [[nodiscard]] const KeyspaceRow* keyspace_named(std::string_view name) const;
  [[nodiscard]] const Seat* seat_at(const KeyspaceRow& row, NodeId node) const;  // that is not gone
  // In the order of their serials. A pool may have thousands, and a change costs only its own rows.
  [[nodiscard]] std::vector<const KeyspaceRow*> changed_since(Version version) const;

  [[nodiscard]] bool has(NodeId id) const;  // a node that is not removed
  [[nodiscard]] std::size_t count(Duty duty) const;
  [[nodiscard]] static NodeId seat_id(std::uint64_t count, std::uint32_t node_number);
  [[nodiscard]] bool is_seat(NodeId member) const;
  [[nodiscard]] NodeId node_of(NodeId member) const;  // none for a seat of a node that is not known

  [[nodiscard]] Delta since(Version version) const;
  [[nodiscard]] bool follows(const Delta& delta) const;  // it is newer, and leaves no gap
  void take(Delta delta);

  // The stored form, for the log's records and for the directory's state. An empty value erases its key.
  using Put = std::function<void(const std::string& key, Bytes value)>;
  void store(const Delta& delta, const Put& put) const;               // before it is taken
  [[nodiscard]] bool load(std::string_view key, const Bytes& value);  // false: it can not be read

 private:
  [[nodiscard]] std::vector<Serial> dropped_by(const Delta& delta) const;
  void put(NodeRow row);
  void put(KeyspaceRow row);

  Head head_;
  std::map<NodeId, NodeRow> nodes_;
  std::map<std::uint32_t, NodeId> numbered_;
  std::map<Serial, KeyspaceRow> keyspaces_;
  std::map<std::string, Serial, std::less<>> named_;
  std::set<std::pair<Version, Serial>> by_version_;
};

}  // namespace quorate::cluster
