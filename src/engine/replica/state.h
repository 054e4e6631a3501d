// The applied state of a replica: engine, model, executed commands, and how far it is. A batch of committed
// entries changes the engine together with the applied index, and no flush comes in between, so that a
// restart never applies an entry twice nor skips one.
//
// Entries are applied in steps: apply() ends when its pace is spent, be it within a command, and behind an
// entry that it found half done. Between two steps the state is settled unless a command is half done: then
// the engine holds changes of an entry that is not applied, and must be neither flushed nor handed on, nor
// has the model's digest a meaning.
#pragma once

#include <algorithm>
#include <deque>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "models/model.h"
#include "replica/bft/council.h"
#include "replica/generation.h"
#include "replica/messages.h"
#include "replica/sessions.h"
#include "storage/engine.h"
#include "storage/transaction.h"

namespace quorate::proof {
class Log;
}

namespace quorate::replica {

struct AppliedPoint {
  Index index;
  Epoch epoch;
  Membership membership;
  std::uint64_t rows = 0;  // that the replica has in the state, with this one; 0: not told
};
BOOST_DESCRIBE_STRUCT(AppliedPoint, (), (index, epoch, membership, rows))

// Former members, in the order in which they left. Ids are never used again.
struct Departed {
  std::vector<NodeId> nodes;
};
BOOST_DESCRIBE_STRUCT(Departed, (), (nodes))

class State {
 public:
  struct Executed {  // a command of this node's own incarnation, and what the model said
    std::uint64_t number = 0;
    Bytes result;
    std::uint64_t leaf = 0;  // in the verifiable log, if that has begun
  };

  State(storage::EngineHome& home, std::unique_ptr<storage::Engine> live,
        std::unique_ptr<models::Model> model);

  // Takes committed entries in, to be applied in turn; those at or below the applied index were applied
  // before a restart. A gap is an error: nothing is taken.
  [[nodiscard]] std::expected<void, std::string> take(std::vector<Entry> entries);
  // Applies of them what the pace allows, at least something. The commands of `incarnation` of `self` that
  // are through.
  std::vector<Executed> apply(models::Pace& pace, NodeId self, std::uint64_t incarnation);
  // Both, for all of `entries`.
  [[nodiscard]] std::expected<std::vector<Executed>, std::string> apply(std::vector<Entry> entries,
                                                                        NodeId self,
                                                                        std::uint64_t incarnation);
  [[nodiscard]] bool settled() const { return !half_done_; }
  [[nodiscard]] bool idle() const { return waiting_.empty(); }
  [[nodiscard]] std::size_t waiting_bytes() const { return waiting_bytes_; }

  // The digest of the state right behind the entry at `index`, which is not applied yet, for take_sample().
  void sample_at(Index index) { sample_at_ = index; }
  [[nodiscard]] std::optional<std::pair<Index, Bytes>> take_sample() { return std::exchange(sample_, {}); }

  // Of the last applied entry. apply() ends behind the entry that ends a generation: who was still in that
  // one has more to do first, and what waits is void.
  [[nodiscard]] const Generation& generation() const { return generation_; }
  [[nodiscard]] NodeId successor() const { return successor_; }  // is to lead this generation first
  void drop_waiting();
  // The applied entries from `from` up to `to`, or as many as are kept, and no more than about `bytes`;
  // nothing where the first is not.
  [[nodiscard]] std::vector<Entry> recent(Index from, Index to, std::size_t bytes) const;

  // Under Byzantine protocols. apply() ends behind a checkpoint, and take_checkpoint() tells it once.
  [[nodiscard]] const Council& council() const { return council_; }
  [[nodiscard]] bool take_checkpoint() { return std::exchange(at_checkpoint_, false); }
  // Whether a Succession may name these members: voters, sorted, and none that was removed.
  [[nodiscard]] bool may_succeed(const std::vector<Member>& members) const;

  [[nodiscard]] const proof::Log& log() const { return *log_; }  // the verifiable one
  void tell_outcomes_by(std::string (*outcome)(const Bytes& result)) { outcome_ = outcome; }

  // The staged state replaces the live one.
  [[nodiscard]] std::expected<void, std::string> restore();

  // The membership in force at the applied index, told from outside: the initial one stands in no entry.
  void assume(const Membership& membership);
  // Before the first entry. A node that lost its state has assumed later members until then.
  void begin_with(const Membership& first) { applied_.membership = reached_.membership = first; }
  void keep_recent(std::size_t bytes) { most_recent_bytes_ = bytes; }

  [[nodiscard]] const AppliedPoint& applied() const { return applied_; }
  // Whether the log, as far as it is applied, removed this member.
  [[nodiscard]] bool removed(NodeId node) const {
    return std::ranges::find(departed_.nodes, node) != departed_.nodes.end();
  }
  [[nodiscard]] const std::vector<NodeId>& departed() const { return departed_.nodes; }
  [[nodiscard]] SnapshotMeta meta() const;
  [[nodiscard]] const Sessions& sessions() const { return sessions_; }
  [[nodiscard]] models::Model& model() { return *model_; }
  [[nodiscard]] storage::Engine& engine() { return *live_; }
  [[nodiscard]] storage::EngineHome& home() { return *home_; }

  static AppliedPoint read_applied(const storage::Reader& engine);
  static Generation read_generation(const storage::Reader& engine);
  [[nodiscard]] static Receipt read_receipt(const storage::Reader& engine);
  static void write_applied(storage::Transaction& txn, const AppliedPoint& applied);

 private:
  // The entries that are applied together, from one state that a crash may leave to the next.
  struct Progress {
    std::vector<Executed> executed;
    std::vector<NodeId> touched;  // their sessions
    CommandBatch commands;        // of the entry at hand
    std::size_t next = 0;         // the command at hand
    bool begun = false;           // with the entry at hand
  };

  void load();
  void apply_membership(Membership next);
  bool apply_front(models::Pace& pace, NodeId self, std::uint64_t incarnation);
  bool apply_commands(models::Pace& pace, NodeId self, std::uint64_t incarnation);
  CommandBatch open_signed(const Entry& entry);
  void announce(const CommandBatch& batch);
  void save_departed();
  void save_council();
  std::optional<Bytes> execute(const Command& command, models::Pace& pace);
  Bytes succeed(const Command& command, NodeId successor);
  void drop_front();
  void settle();

  storage::EngineHome* home_;
  std::unique_ptr<storage::Engine> live_;
  std::unique_ptr<models::Model> model_;
  AppliedPoint applied_;
  AppliedPoint reached_;          // at the end of the batch under way it is what is applied
  bool members_changed_ = false;  // in that batch
  std::deque<Entry> waiting_;
  std::size_t waiting_bytes_ = 0;
  Progress progress_;
  std::optional<storage::Transaction> txn_;
  models::Pace pace_;  // what the command at hand is told
  bool half_done_ = false;
  Departed departed_;
  Sessions sessions_;
  Council council_;
  bool council_saved_ = false;  // it has a row
  bool at_checkpoint_ = false;
  Generation generation_;
  NodeId successor_;
  bool generation_ended_ = false;  // by the entry at hand
  std::deque<Entry> recent_;       // applied, for members that missed the end of a generation
  std::size_t recent_bytes_ = 0;
  std::size_t most_recent_bytes_ = 0;
  Index sample_at_;
  std::optional<std::pair<Index, Bytes>> sample_;
  std::shared_ptr<proof::Log> log_;
  std::string (*outcome_)(const Bytes& result) = nullptr;
};

// In the table that is the replica's own.
inline constexpr std::string_view applied_key = "applied";
// Marks a staged state as whole, and holds its Receipt. Never streamed, written last.
inline constexpr std::string_view complete_key = "complete";
// Marks a state that is known to be wrong. The next start takes it for lost.
inline constexpr std::string_view condemned_key = "condemned";

}  // namespace quorate::replica
