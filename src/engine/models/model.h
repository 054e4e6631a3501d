// A state machine behind a replicated log. Deterministic: the same commands in the same order give the same
// state, the same results and the same digest at every node. It knows nothing of protocols, peers or clocks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "core/time.h"
#include "models/pace.h"
#include "storage/engine.h"
#include "storage/inspection.h"
#include "storage/transaction.h"

namespace quorate::models {

// What the clock of a process shows. Only readings of one process can be compared.
struct ClockReading {
  NodeId node;
  std::uint64_t incarnation = 0;  // of the process
  Duration shown{};
  friend bool operator==(const ClockReading&, const ClockReading&) = default;
};
BOOST_DESCRIBE_STRUCT(ClockReading, (), (node, incarnation, shown))

// Where a command stands in the log, and who took it from its client.
struct Place {
  Index index;
  Epoch epoch;  // of its entry; each protocol that a keyspace has counts its own
  NodeId origin;
  // Only where members may lie: the time that a quorum's clocks agree on. It begins anywhere, never goes back
  // and never runs fast. There every voter's periodic() is asked, and a clock in a command proves nothing.
  std::optional<Duration> agreed_time = {};
};

class Model {
 public:
  Model() = default;
  Model(const Model&) = delete;
  Model& operator=(const Model&) = delete;
  virtual ~Model() = default;

  // The engine holds the state of a start or of a received snapshot: drop caches, load what is kept in
  // memory. `state` stays valid until the next call of open(). Called before anything else.
  virtual void open(storage::Engine& state) = 0;

  // Applies one command; all changes go to `txn`, all reads of state go through it. Malformed commands give
  // an error result, the same everywhere. The result goes to the client whose command it is.
  virtual Bytes apply(const Bytes& command, storage::Transaction& txn) = 0;

  // The same in steps, for a model that has commands which take long: nothing once `pace` is spent; then
  // go_on() is called, with the pace refilled, until there is the result. `command`, `txn` and `pace` stay
  // valid until then, unless open() comes first. In between nothing else is applied or committed, but queries
  // are made, and see nothing of it. Where the pauses are changes neither state nor result.
  virtual std::optional<Bytes> begin(const Bytes& command, storage::Transaction& txn, Pace& pace) {
    pace.spend(Pace::of_a_command);
    return apply(command, txn);
  }
  virtual std::optional<Bytes> go_on() { return Bytes(); }
  // The host calls this form. Override it to learn the command's place, which is equal at all nodes.
  virtual std::optional<Bytes> begin_at(const Place& /*place*/, const Bytes& command,
                                        storage::Transaction& txn, Pace& pace) {
    return begin(command, txn, pace);
  }

  // A hint that these commands are likely to be applied next. It must not change the state.
  virtual void prefetch_for(std::span<const std::string_view> /*commands*/) {}

  // After the last apply() of a batch: changes that need to be made only once for all of it.
  virtual void settle(storage::Transaction&) {}

  // The batch is through; `index` is applied.
  // Here watchers are told.
  virtual void committed(Index index) = 0;

  // Asked of the leader's model from time to time, with what the clock shows: a command it wants in the log,
  // such as the passing of time for its leases. Not again before that one has its outcome.
  virtual std::optional<Bytes> periodic(const ClockReading& now) = 0;

  // Asked of the leader's model when `member` holds another state than most replicas do, or NodeId() when
  // they differ and nobody knows who is right: a command that tells everybody, if the model has one and it is
  // not in force yet.
  virtual std::optional<Bytes> diverged(NodeId member) {
    (void)member;
    return std::nullopt;
  }

  // Called when a backup is restored as a new cluster. The model erases everything that it stores about the
  // nodes of the old cluster.
  virtual void forget_nodes(storage::Transaction&) {}

  // A read that changes nothing, against the applied state.
  virtual Bytes query(const Bytes& request) = 0;

  // A digest of the state, equal at all nodes that applied the same commands.
  [[nodiscard]] virtual Bytes digest() const = 0;
  // Digests of different formats are not compared: a later version may keep its state in another way.
  [[nodiscard]] virtual std::uint32_t digest_format() const { return 1; }

  // Tells whether rows are a whole state of this model and format, by what the state keeps of itself. Null:
  // it keeps nothing, and is believed.
  [[nodiscard]] virtual std::unique_ptr<storage::Inspection> inspection() const { return nullptr; }

  // abilities() names the features added since release 0.1. relies_on() names those that the state
  // already uses. A member without one of those would compute a different state.
  [[nodiscard]] virtual std::vector<std::string> abilities() const { return {}; }
  [[nodiscard]] virtual std::vector<std::string> relies_on() const { return {}; }

  // So much log time may pass before the command of periodic() has anything else to do. Where each tick costs
  // a round of votes, it is asked for less often then.
  [[nodiscard]] virtual Duration may_rest() const { return {}; }
};

}  // namespace quorate::models
