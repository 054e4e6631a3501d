// Three-phase commit (Skeen, "Nonblocking Commit Protocols", 1981; Skeen and Stonebraker, "A Formal Model of
// Crash Recovery in a Distributed System", 1983): before anybody commits, all know that all have promised. So
// whoever is left can end a transaction without its coordinator.
//
// It rests on time: a node that does not answer within two and a half round trips has crashed. Where that is
// not so, as under a partition, two halves may end one transaction in two ways.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "commit/post.h"
#include "commit/resource_manager.h"
#include "core/atomic_commit.h"

namespace quorate::three_phase {

using atomic_commit::TransactionId;

enum class State : std::uint8_t {
  aborted,        // or never promised
  uncertain,      // promised; the others may have or not
  pre_committed,  // all have promised
  committed,
};

struct CanCommit {
  static constexpr const char* name = "CanCommit";
  TransactionId id;
  std::vector<NodeId> nodes;  // that have a part
  Bytes work;
  std::uint64_t settled = 0;  // what this life of the coordinator numbered below is over
};
struct Vote {
  static constexpr const char* name = "Vote";
  TransactionId id;
  bool yes = false;
};
struct PreCommit {
  static constexpr const char* name = "PreCommit";
  TransactionId id;
};
struct Ack {  // of PreCommit
  static constexpr const char* name = "Ack";
  TransactionId id;
};
struct Decision {  // DoCommit, or abort
  static constexpr const char* name = "Decision";
  TransactionId id;
  bool commit = false;
};
struct Finished {  // committed for good: the coordinator may forget this node
  static constexpr const char* name = "Finished";
  TransactionId id;
};
struct StateRequest {  // of who ends the transaction in the coordinator's place, or comes back
  static constexpr const char* name = "StateRequest";
  TransactionId id;
};
struct StateReport {
  static constexpr const char* name = "StateReport";
  TransactionId id;
  State state = State::aborted;
  bool recovering = false;  // it crashed in between, and does not know what the others did
};
BOOST_DESCRIBE_STRUCT(CanCommit, (), (id, nodes, work, settled))
BOOST_DESCRIBE_STRUCT(Vote, (), (id, yes))
BOOST_DESCRIBE_STRUCT(PreCommit, (), (id))
BOOST_DESCRIBE_STRUCT(Ack, (), (id))
BOOST_DESCRIBE_STRUCT(Decision, (), (id, commit))
BOOST_DESCRIBE_STRUCT(Finished, (), (id))
BOOST_DESCRIBE_STRUCT(StateRequest, (), (id))
BOOST_DESCRIBE_STRUCT(StateReport, (), (id, state, recovering))
using Message = std::variant<CanCommit, Vote, PreCommit, Ack, Decision, Finished, StateRequest, StateReport>;

class ThreePhase {
 public:
  using Message = three_phase::Message;
  using Request = atomic_commit::Request;
  using Event = atomic_commit::Event;
  using Out = Outbox<Message, Event>;

  ThreePhase(atomic_commit::Settings settings, const Recovered& recovered);

  void start(Env& env, Out& out);
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

 private:
  struct Open {  // a transaction that this node leads: as its coordinator, or in that one's place
    enum class Phase : std::uint8_t { voting, asking, pre_committing, committed } phase = Phase::voting;
    std::vector<NodeId> nodes;
    std::optional<std::uint64_t> tag;  // of the coordinator's own
    Instant since;                     // the phase's beginning
    std::set<NodeId> heard;            // who voted yes, acknowledged, or finished
    std::map<NodeId, StateReport> states;
    [[nodiscard]] bool awaits(Phase in, NodeId node) const {
      return phase == in && std::ranges::count(nodes, node) != 0;
    }
  };
  struct Mine {  // what this node knows of a part beside the promise
    bool pre_committed = false;
    bool recovering = false;
  };

  void begin(Env& env, const atomic_commit::Begin& begin, Out& out);
  void remind(Env& env, Out& out);
  void pre_commit(Env& env, const TransactionId& id, Open& open, Out& out);
  void decide(Env& env, const TransactionId& id, Open& open, bool commit, Out& out);
  void take_over(Env& env, const TransactionId& id, const std::vector<NodeId>& nodes, Out& out);
  void terminate(Env& env, const TransactionId& id, Open& open, Out& out);
  [[nodiscard]] StateReport state_of(const TransactionId& id);
  void tick(Env& env, Out& out);
  void arm(Env& env, Out& out);

  void on(Env& env, NodeId from, const CanCommit& m, Out& out);
  void on(Env& env, NodeId from, const Vote& m, Out& out);
  void on(Env& env, NodeId from, const PreCommit& m, Out& out);
  void on(Env& env, NodeId from, const Ack& m, Out& out);
  void on(Env& env, NodeId from, const Decision& m, Out& out);
  void on(Env& env, NodeId from, const Finished& m, Out& out);
  void on(Env& env, NodeId from, const StateRequest& m, Out& out);
  void on(Env& env, NodeId from, const StateReport& m, Out& out);
  void hear_self(Env& env, Out& out);

  // A node that lives answers within this: there and back, and twice its disk.
  [[nodiscard]] Duration bound() const { return settings_.round_trip * 5 / 2; }

  atomic_commit::Settings settings_;
  commit::ResourceManager parts_;
  commit::Numbers numbers_;
  std::map<TransactionId, Mine> mine_;
  std::map<TransactionId, Open> open_;
  commit::Post<Message> post_;
  bool ticking_ = false;
};

[[nodiscard]] std::unique_ptr<atomic_commit::Protocol> make_three_phase(
    const atomic_commit::Settings& settings, Recovered recovered);

}  // namespace quorate::three_phase
