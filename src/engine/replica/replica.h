// A replica: one node's share of one keyspace. It joins a replicated-log protocol, its durable writes, a
// state machine and its clients, and is itself deterministic and free of I/O: what it wants done goes to a
// Host, what was done comes back as calls. node::Keyspace is that Host.
//
// Every call takes the Env of the moment. Calls are never made from within a Host call.
//
// Its parts have states of their own, and what they share is in common.h; here they are put together.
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

#include "core/effects.h"
#include "core/replicated_log.h"
#include "models/model.h"
#include "replica/backlog.h"
#include "replica/bft/guard.h"
#include "replica/catching_up.h"
#include "replica/changes.h"
#include "replica/commands.h"
#include "replica/common.h"
#include "replica/digests.h"
#include "replica/flushes.h"
#include "replica/host.h"
#include "replica/operations.h"
#include "replica/reads.h"
#include "replica/runner.h"
#include "replica/snapshots.h"
#include "storage/engine.h"

namespace quorate::replica {

class Certifier;
class Clerk;
class Pilot;
struct Chart;

class Replica : private Runner::Listener {
 public:
  // `home` must have been brought to the recovered log's point by recover_state().
  Replica(Config config, Host& host, std::unique_ptr<replicated_log::Protocol> protocol,
          storage::EngineHome& home, std::unique_ptr<storage::Engine> live,
          std::unique_ptr<models::Model> model);
  // Makes its protocol itself: that of the log, which may change while it runs.
  Replica(Config config, Host& host, Recovered recovered, storage::EngineHome& home,
          std::unique_ptr<storage::Engine> live, std::unique_ptr<models::Model> model);
  ~Replica();
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  struct StateError {
    std::string what;
    bool lost = false;  // the state is damaged, or is not that of the log: to try again is of no use
  };
  // Finishes a snapshot installation that a crash interrupted and opens the live engine. Fails when the log
  // was cut in front of a state that is not there: the node has lost data it had promised to keep. A damaged
  // one is set aside where the log still has everything.
  static std::expected<std::unique_ptr<storage::Engine>, StateError> recover_state(
      storage::EngineHome& home, const Recovered& recovered);

  // The durable writes with which a replica goes on whose log was damaged, but not its `records`: its
  // protocol's, from the state that its engine holds. A received snapshot that is not live yet is dropped.
  static std::expected<std::vector<Write>, std::string> rejoin(storage::EngineHome& home, NodeId self,
                                                               const std::map<RecordKey, Bytes>& records,
                                                               replicated_log::Rejoin protocol);
  // The same where the state is lost, and the log, cut in front of it, is not: all must be brought. `members`
  // are those that the log tells of.
  static std::expected<std::vector<Write>, std::string> rejoin_without_state(
      NodeId self, const std::map<RecordKey, Bytes>& records, const Membership& members,
      replicated_log::Rejoin protocol);

  // Both with the protocol that the records are of, or else `configured`.
  static std::expected<std::vector<Write>, std::string> rejoin(storage::EngineHome& home, NodeId self,
                                                               const std::map<RecordKey, Bytes>& records,
                                                               std::span<const Descriptor> protocols,
                                                               std::string_view configured);
  static std::expected<std::vector<Write>, std::string> rejoin_without_state(
      NodeId self, const std::map<RecordKey, Bytes>& records, const Membership& members,
      std::span<const Descriptor> protocols, std::string_view configured);

  void start(Env& env);
  void receive(Env& env, NodeId from, const Bytes& frame);
  void timer(Env& env, TimerId id);
  void persisted(Env& env, Ticket host_ticket);
  void flushed(Env& env, Index upto);
  // The link to its leader was closed. This only sets a timer, so it may be called at any time.
  void link_lost(const Env& env);
  // Makes the state durable now, whatever its thresholds say, and lets the protocol cut its log behind it.
  void checkpoint(Env& env);

  // Client operations. Each `done` is called exactly once, possibly before the call returns.
  // Commands of one `stream` (a number that the caller has for one client) are executed in the order in which
  // they are given, whatever gets lost on their way; 0: the order does not matter.
  void propose(Env& env, Bytes command, Done done, std::uint64_t stream = 0);
  void read(Env& env, replicated_log::ReadMode mode, ReadDone done);
  // As soon as everything up to `index` is applied here: for clients that have seen the state as of there, at
  // any node, and want no older one. It costs no message.
  void read_from(Env& env, Index index, ReadDone done);
  // From a state that has each write which was acknowledged `stale` before now, or earlier (far/vouches.h).
  void read_stale(Env& env, Duration stale, ReadDone done);
  // `base`: whom `members` were chosen to replace; where others are in force, the change fails as
  // change_pending. Empty: whoever there is.
  void reconfigure(Env& env, std::vector<Member> members, Done done, std::vector<Member> base = {});
  void transfer(Env& env, NodeId to, Done done);
  // The keyspace goes on under another protocol, at all members (generation.h). Fails as change_pending where
  // another change came first, or the members are being changed. That each member has the protocol is for the
  // caller to know.
  void change_protocol(Env& env, const std::string& protocol, GenerationDone done);
  // Of the verifiable log: a checkpoint of all that is applied here; and propose() with a receipt.
  void certify(Env& env, CertifyDone done);
  void prove(Env& env, Bytes command, ProveDone done);

  // Proposes what was queued since the last call as one batch. The driver calls it once per drain of its
  // input queues: that is the batching.
  void pump(Env& env);

  // Calls every outstanding `done` with `stopping`.
  void close();

  struct Status {
    NodeId self;
    NodeId leader;
    Epoch epoch;
    Index applied;
    Index committed;
    Index flushed;
    Membership membership;
    Index membership_index;  // of its entry, which may not be committed yet
    bool is_leader = false;
    bool rejoining = false;  // its log was damaged, and it does not have everything again
    std::size_t pending = 0;
    std::uint64_t slow_applies = 0;  // times that something committed was still not applied 100 ms later
    Generation generation;
  };
  [[nodiscard]] Status status() const;
  [[nodiscard]] Chart chart(Instant now) const;  // far/chart.h
  [[nodiscard]] const Far& far() const { return common_.config.far; }
  [[nodiscard]] Index applied() const { return common_.state.applied().index; }
  [[nodiscard]] Index committed() const { return common_.committed; }
  [[nodiscard]] Index membership_index() const { return common_.membership_index; }  // of Status
  // This member was removed, finally: the log says so, and nothing in it, applied or not, says otherwise. A
  // node that lost its state can not tell: it applies entries from before the members that it began with.
  // Nor can one whose log ends with a change that may still come to nothing.
  [[nodiscard]] bool removed(NodeId node) const {
    const AppliedPoint& applied = common_.state.applied();
    return !common_.rejoining && common_.membership_index <= applied.index && common_.state.removed(node) &&
           applied.membership.find(node) == nullptr && common_.membership.find(node) == nullptr;
  }
  // Those that the log removed, as far as it is applied; some of them may come to be needed again.
  [[nodiscard]] const std::vector<NodeId>& departed() const { return common_.state.departed(); }
  // The log removed this member once, or is about to: its id is used up.
  [[nodiscard]] bool once_removed(NodeId node) const {
    const bool leaves =
        common_.state.applied().membership.find(node) != nullptr && common_.membership.find(node) == nullptr;
    return leaves || common_.state.removed(node);
  }
  // A command of that node was executed, ever.
  [[nodiscard]] bool has_session(NodeId node) const {
    return common_.state.sessions().by_node.contains(node.value);
  }
  [[nodiscard]] const Snapshots::Sent& snapshots_sent() const { return snapshots_.sent(); }
  [[nodiscard]] bool rejoining() const { return common_.rejoining; }
  [[nodiscard]] const Generation& generation() const { return common_.lineage.now(); }
  // Its members may lie. Changes of members and of the protocol must then be asked of f + 1 members, and
  // leadership is not handed over.
  [[nodiscard]] bool byzantine() const { return common_.lineage.byzantine(); }
  [[nodiscard]] std::vector<NodeId> counting() const { return common_.counting(); }   // whose word does
  [[nodiscard]] Index generation_begins() const { return common_.lineage.begins(); }  // behind this entry
  // False while a command is half done. The model answers queries then, but its engine must not be read
  // otherwise, nor flushed.
  [[nodiscard]] bool settled() const { return common_.state.settled(); }
  // Calls when that is so: at once, or from within a later call; not at all once closed.
  void when_settled(std::move_only_function<void()> call);
  [[nodiscard]] models::Model& model() { return common_.state.model(); }
  // The model's (models/model.h), and the replica's own.
  [[nodiscard]] std::vector<std::string> abilities();
  [[nodiscard]] std::vector<std::string> relies_on();
  [[nodiscard]] const Certifier& certifier() const { return *certifier_; }
  [[nodiscard]] storage::Engine& engine() { return common_.state.engine(); }
  [[nodiscard]] replicated_log::Protocol& protocol() { return *runner_.protocol(); }
  [[nodiscard]] std::optional<std::string> check_invariants() const;

 private:
  // What the protocol tells, in effects that are being carried out.
  void told(Env& env, replicated_log::Event&& event) override;
  void persisting(const std::vector<Write>& writes) override { snapshots_.persisting(writes); }
  void generation_over(Env& env) override;
  void on(Env& env, replicated_log::Committed&& event);
  void on(Env& env, const replicated_log::LeaderChanged& event);
  void on(replicated_log::MembershipChanged&& event);
  void on(Env& env, const replicated_log::Restore& event);
  void on(const replicated_log::Rejoining& event);

  void take(Env& env, NodeId from, const Bytes& frame);
  void on_frame(Env& env, NodeId from, ProtocolFrame&& frame);
  void on_frame(Env& env, NodeId from, SnapshotChunk&& frame);
  void apply(Env& env);
  void after_applying(Env& env);
  void tick(Env& env);

  // As the leader.
  void ask_model(Env& env);
  void drop_model_command();
  void compare_digests(Env& env);

  void forget_protocol(Env& env);
  void begin_bare(Env& env, Charter charter);
  void begin_generation(Env& env, const Membership& members, bool senders_proven);
  [[nodiscard]] std::string no_such_protocol() const;

  static constexpr TimerId model_timer{(3ULL << 62U) + 2};
  static constexpr TimerId apply_timer{(3ULL << 62U) + 3};

  Common common_;
  Runner runner_;
  Flushes flushes_;
  Commands commands_;
  Reads reads_;
  Changes changes_;
  Snapshots snapshots_;
  CatchingUp catching_up_;
  Digests digests_;
  Guard guard_;
  Backlog backlog_;
  std::unique_ptr<Certifier> certifier_;
  std::unique_ptr<Clerk> clerk_;
  std::unique_ptr<Pilot> pilot_;

  std::string fault_;                         // why it can not begin
  bool apply_due_ = false;                    // not all that is committed is applied: a timer runs
  Instant applied_at_ = Instant::min() + 1h;  // when something was last
  std::vector<std::move_only_function<void()>> until_settled_;
  std::optional<std::uint64_t> model_command_;  // the number of the one in flight
};

}  // namespace quorate::replica
