// A node without I/O: it hosts groups on one log and one set of links. The runtime and the simulator both
// drive this class, and differ only in its Io and Store.
//
//   node.recover();  node.start();
//   for (;;) {
//     node.begin_turn();
//     ... node.receive(), node.timer(), node.persisted(), and what clients ask of keyspaces ...
//     while (node.turn()) {}
//   }
//
// All calls come from one thread, unless it has a crew: see lane.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/config.h"
#include "node/fit.h"
#include "node/group.h"
#include "node/io.h"
#include "node/keyspace.h"
#include "node/lane.h"
#include "node/recovery.h"
#include "node/roster.h"
#include "node/seating.h"
#include "node/space.h"
#include "node/stateful.h"
#include "node/store.h"
#include "node/tap.h"

namespace quorate::node {

class Node {
 public:
  Node(Config config, Io& io, Store& store, Tap& tap);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;
  virtual ~Node();

  [[nodiscard]] NodeId id() const { return config_.self; }
  [[nodiscard]] ClusterId cluster() const { return config_.cluster; }
  [[nodiscard]] std::uint64_t incarnation() const { return config_.incarnation; }
  [[nodiscard]] const std::optional<std::map<KeyspaceId, Index>>& applied_at_last_stop() const {
    return config_.applied_at_last_stop;
  }
  // Those of the configuration. A pool knows its seats.
  [[nodiscard]] Keyspace* keyspace(const std::string& name);  // null if there is none
  [[nodiscard]] std::vector<const Keyspace*> keyspaces() const;
  // Those that are no replicated log, by their own ids: keyspace_id() of a name, or companion_of() a log.
  [[nodiscard]] const Statefuls& stateful() const { return stateful_; }
  [[nodiscard]] const std::vector<std::string>& protocols() const { return fit_.protocols(); }

  // Called once, when each keyspace turns out to have removed this node; the store is marked by then. Without
  // such a call the node halts.
  void on_removed(std::move_only_function<void()> call) { on_removed_ = std::move(call); }
  [[nodiscard]] bool removed() const { return removed_; }

  // Called when a keyspace of the configuration fails and no pool replaces its replica. If it returns true,
  // only that keyspace stops, and its data stays as it is until the next start. Otherwise the node halts.
  using KeyspaceFailed = std::function<bool(KeyspaceId keyspace, const std::string& reason)>;
  void on_keyspace_failed(KeyspaceFailed call) { on_keyspace_failed_ = std::move(call); }
  [[nodiscard]] bool has_failed(KeyspaceId keyspace) const { return failed_.contains(keyspace); }

  [[nodiscard]] storage::Wal::Stats log_stats() const { return io_->log_stats(); }
  [[nodiscard]] std::uint64_t bytes_on_disk() const { return space_.bytes_on_disk(); }
  // The disk is nearly full. What is left is for the log, which prepares its files ahead, and for flushing
  // the state, so that reads and whatever makes room go on; what makes the state larger should be refused.
  [[nodiscard]] bool low_on_space() const { return space_.low(); }
  [[nodiscard]] std::uint64_t free_bytes() const { return space_.free_bytes(); }  // as last seen

  // Changes the protocol of a keyspace, at all its members; refused in words while one of them could not
  // follow. What was asked for and did not come in time may yet come: Keyspace::generation() tells.
  using ProtocolChanged = std::move_only_function<void(std::expected<replica::Generation, std::string>)>;
  void change_protocol(Keyspace& keyspace, const std::string& protocol, ProtocolChanged done);
  // Whether every member's release has this ability of the keyspace's model (models/model.h); else in words
  // who lacks it, or is not known to have it.
  [[nodiscard]] std::expected<void, std::string> all_able(const Keyspace& keyspace,
                                                          const std::string& ability) const {
    return fit_.all_able(keyspace, ability);
  }

  // For whoever drives it.
  [[nodiscard]] Lanes& lanes() { return lanes_; }
  [[nodiscard]] const Lanes& lanes() const { return lanes_; }
  [[nodiscard]] std::expected<void, std::string> recover();  // reads the store, and uses no Io
  [[nodiscard]] std::expected<void, std::string> start();    // makes the groups from that
  void begin_turn() { lanes_.home().begin_turn(); }
  void receive(NodeId from, KeyspaceId group, const Bytes& frame);
  void timer(KeyspaceId group, TimerId id);
  void persisted(KeyspaceId group, Ticket upto);
  [[nodiscard]] bool turn();  // true if there is more to do at once
  void close();               // whatever waits for a group is told that the node stops
  [[nodiscard]] const std::optional<std::string>& halted() const { return halted_; }  // why it must stop

  // For its links.
  [[nodiscard]] Fit& fit() { return fit_; }
  [[nodiscard]] const Roster& roster() const { return roster_; }
  void disconnected(NodeId peer);
  void told_removed(NodeId by, const std::vector<KeyspaceId>& from);

  // For its pool. None of these may be called from within a keyspace, or a turn.
  void seat_by(Seating& seating);  // again whenever the nodes of the pool have changed
  [[nodiscard]] Seating* seating() const { return seating_; }  // null: it is in no pool
  [[nodiscard]] Keyspace* find(KeyspaceId id) const;           // a seat, or one of the configuration
  [[nodiscard]] std::expected<Keyspace*, std::string> add_seat(KeyspaceConfig config);   // a new one
  void unload(KeyspaceId id);                                                            // its data stays
  void erase(KeyspaceId id, const std::string& state);                                   // unloads it, too
  [[nodiscard]] std::set<KeyspaceId> take_spent() { return std::exchange(spent_, {}); }  // see Found
  void leave(const std::string& how_known);  // the cluster has removed this node

  // For its groups.
  [[nodiscard]] NodeId node_of(NodeId member) const {
    return seating_ != nullptr ? seating_->node_of(member) : member;
  }
  void changed(Keyspace& keyspace);                          // as Seating has it
  void fail(Keyspace& keyspace, const std::string& reason);  // see on_keyspace_failed()
  void fail(Stateful& group, const std::string& reason);
  [[nodiscard]] Io& io() { return *io_; }
  [[nodiscard]] Tap& tap() { return *tap_; }
  // As the caller's lane has them.
  void send(NodeId to, KeyspaceId group, Bytes frame) { lanes_.here().send(to, group, std::move(frame)); }
  void persist(KeyspaceId group, Ticket ticket, std::vector<Write> writes);
  void write_log() { lanes_.here().io().write_log(); }  // at once, not at the end of the turn
  void weigh(std::size_t bytes) { lanes_.here().weigh(bytes); }
  void tell_if_busy() { lanes_.here().tell_if_busy(); }
  [[nodiscard]] bool excused(NodeId leader, Instant at) const { return lanes_.home().excused(leader, at); }
  void logged(std::size_t bytes);
  void halt(const std::string& reason);
  void membership_changed(KeyspaceId keyspace, const Membership& membership);
  [[nodiscard]] std::string key_of(NodeId member) const { return io_->key_of(member); }
  void keep_key(NodeId member, const std::string& key);

 protected:
  [[nodiscard]] const Keyspaces& all_keyspaces() { return all_; }
  void destroy_groups();  // for an heir that owns the Io, which the groups must not outlive

 private:
  [[nodiscard]] std::expected<void, std::string> add(KeyspaceConfig config);
  [[nodiscard]] std::expected<void, std::string> add(const GroupConfig& config);
  Stateful& add(Opened opened);
  void note_model(const KeyspaceConfig& config);
  [[nodiscard]] Keyspace& make(KeyspaceConfig config, Found::State state, Recovered log);
  [[nodiscard]] Group* group(KeyspaceId id) const;
  void at_home(KeyspaceId id, std::move_only_function<void(Keyspace&)> call);  // unless it is gone by then
  void stop_alone(KeyspaceId id, const std::string& reason);
  void close_failed();
  [[nodiscard]] bool too_full_for(KeyspaceId id) const;
  void tend_later();
  void tend();
  void left(KeyspaceId keyspace, const std::string& how_known);

  Config config_;
  Io* io_;
  Store* store_;
  Tap* tap_;
  Lanes lanes_{*this, *io_};
  Found found_;  // from recover() until start()
  std::map<KeyspaceId, std::unique_ptr<Group>> groups_;
  // Those that get a turn only when something has happened to them: seats, because there may be thousands,
  // and the keyspaces of other lanes.
  std::map<KeyspaceId, std::unique_ptr<Keyspace>> apart_;
  Keyspaces keyspaces_;  // of the configuration
  Keyspaces all_;        // seats too
  Statefuls stateful_;
  std::set<KeyspaceId> spent_;
  std::set<KeyspaceId> accompanied_;  // see Found
  Seating* seating_ = nullptr;
  Fit fit_;
  Roster roster_;
  Space space_;
  std::optional<std::string> halted_;
  bool removed_ = false;
  std::move_only_function<void()> on_removed_;
  KeyspaceFailed on_keyspace_failed_;
  std::set<KeyspaceId> failed_;                 // keyspaces that have stopped alone
  std::map<KeyspaceId, std::string> to_close_;  // groups that have failed in this turn, and why
};

}  // namespace quorate::node
