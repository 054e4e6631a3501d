// Paxos Commit (Gray and Lamport, "Consensus on Transaction Commit", 2006): what each resource manager voted
// is itself agreed on, by one instance of Paxos each, among 2F + 1 acceptors. Any node can end a transaction
// while a majority of them lives. With F = 0 there is one acceptor, and it is two-phase commit.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "agreement/paxos/messages.h"
#include "commit/post.h"
#include "commit/resource_manager.h"
#include "core/atomic_commit.h"

namespace quorate::paxos_commit {

using atomic_commit::TransactionId;
using paxos::Ballot;  // none: ballot 0, which is the resource manager's own

struct Value {  // of the instance of one resource manager
  NodeId manager;
  Ballot ballot;  // in which it was accepted
  bool prepared = false;
};
BOOST_DESCRIBE_STRUCT(Value, (), (manager, ballot, prepared))

struct Prepare {
  static constexpr const char* name = "Prepare";
  TransactionId id;
  std::vector<NodeId> nodes;  // that have a part
  Bytes work;
  std::uint64_t settled = 0;  // what this life of the coordinator numbered below is over
};
struct Vote {  // phase 2a of ballot 0, from the resource manager to the acceptors
  static constexpr const char* name = "Vote";
  TransactionId id;
  bool prepared = false;
  std::uint64_t settled = 0;
};
struct Accepted {  // phase 2b, to the ballot's leader
  static constexpr const char* name = "Accepted";
  TransactionId id;
  Ballot ballot;
  std::vector<Value> values;
};
struct Phase1a {
  static constexpr const char* name = "Phase1a";
  TransactionId id;
  Ballot ballot;
};
struct Phase1b {
  static constexpr const char* name = "Phase1b";
  TransactionId id;
  Ballot ballot;
  std::vector<Value> values;
};
struct Phase2a {  // for all instances at once
  static constexpr const char* name = "Phase2a";
  TransactionId id;
  Ballot ballot;
  std::vector<Value> values;
};
struct Nack {
  static constexpr const char* name = "Nack";
  TransactionId id;
  Ballot promised;
};
struct Decision {
  static constexpr const char* name = "Decision";
  TransactionId id;
  bool commit = false;
};
struct Finished {  // committed for good: the coordinator may forget this node
  static constexpr const char* name = "Finished";
  TransactionId id;
};
struct VoteForBundle {  // the acceptor reports it when all `nodes` have voted
  static constexpr const char* name = "VoteForBundle";
  Vote vote;
  std::vector<NodeId> nodes;
};
struct AllPrepared {  // phase 2b of ballot 0 for all instances, to a resource manager
  static constexpr const char* name = "AllPrepared";
  TransactionId id;
};
BOOST_DESCRIBE_STRUCT(VoteForBundle, (), (vote, nodes))
BOOST_DESCRIBE_STRUCT(AllPrepared, (), (id))
BOOST_DESCRIBE_STRUCT(Prepare, (), (id, nodes, work, settled))
BOOST_DESCRIBE_STRUCT(Vote, (), (id, prepared, settled))
BOOST_DESCRIBE_STRUCT(Accepted, (), (id, ballot, values))
BOOST_DESCRIBE_STRUCT(Phase1a, (), (id, ballot))
BOOST_DESCRIBE_STRUCT(Phase1b, (), (id, ballot, values))
BOOST_DESCRIBE_STRUCT(Phase2a, (), (id, ballot, values))
BOOST_DESCRIBE_STRUCT(Nack, (), (id, promised))
BOOST_DESCRIBE_STRUCT(Decision, (), (id, commit))
BOOST_DESCRIBE_STRUCT(Finished, (), (id))
using Message = std::variant<Prepare, Vote, Accepted, Phase1a, Phase1b, Phase2a, Nack, Decision, Finished,
                             VoteForBundle, AllPrepared>;

struct Instances {  // of one transaction, as an acceptor has them on its disk
  TransactionId id;
  Ballot promised;
  std::vector<Value> values;
};
BOOST_DESCRIBE_STRUCT(Instances, (), (id, promised, values))

class PaxosCommit {
 public:
  using Message = paxos_commit::Message;
  using Request = atomic_commit::Request;
  using Event = atomic_commit::Event;
  using Out = Outbox<Message, Event>;

  PaxosCommit(atomic_commit::Settings settings, const Recovered& recovered);

  void start(Env& env, Out& out);
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

 private:
  struct Open {  // a transaction that this node leads
    enum class Phase : std::uint8_t { voting, phase1, phase2, committed } phase = Phase::voting;
    std::vector<NodeId> nodes;
    std::optional<std::uint64_t> tag;  // of the coordinator's own
    Instant since;                     // the phase's beginning
    Ballot ballot;
    std::map<std::pair<NodeId, bool>, std::set<NodeId>>
        accepted;                    // a manager's value, by whom in this ballot
    std::map<NodeId, Value> values;  // what they accepted, or of the highest ballot promised
    std::set<NodeId> promised;
    std::set<NodeId> finished;
  };

  void begin(Env& env, const atomic_commit::Begin& begin, Out& out);
  void lead(Env& env, const TransactionId& id, std::vector<NodeId> nodes, Out& out);
  void decide(Env& env, const TransactionId& id, Open& open, bool commit, Out& out);
  void vote(const TransactionId& id, bool prepared, Ticket after, Out& out);
  Ticket store(const Instances& instances, Out& out);
  void forget_settled(const Vote& m);
  void tick(Env& env, Out& out);
  void arm(Env& env, Out& out);

  void on(Env& env, NodeId from, const Prepare& m, Out& out);
  void on(Env& env, NodeId from, const Vote& m, Out& out);
  void on(Env& env, NodeId from, const Accepted& m, Out& out);
  void on(Env& env, NodeId from, const Phase1a& m, Out& out);
  void on(Env& env, NodeId from, const Phase1b& m, Out& out);
  void on(Env& env, NodeId from, const Phase2a& m, Out& out);
  void on(Env& env, NodeId from, const Nack& m, Out& out);
  void on(Env& env, NodeId from, const Decision& m, Out& out);
  void on(Env& env, NodeId from, const Finished& m, Out& out);
  void hear_self(Env& env, Out& out);
  [[nodiscard]] std::size_t majority() const { return acceptors_.size() / 2 + 1; }

  // bundles.cc
  [[nodiscard]] bool votes_are(std::string_view how) const;
  bool send_for_bundle(const TransactionId& id, Ticket after, Out& out);
  void on(Env& env, NodeId from, const VoteForBundle& m, Out& out);
  void on(Env& env, NodeId from, const AllPrepared& m, Out& out);
  std::map<TransactionId, std::set<NodeId>> bundles_;  // as manager: the acceptors that sent AllPrepared

  atomic_commit::Settings settings_;
  std::vector<NodeId> acceptors_;
  commit::ResourceManager parts_;
  commit::Numbers numbers_;
  commit::Post<Message> post_;
  std::map<TransactionId, Open> open_;
  std::map<TransactionId, Instances> instances_;  // as acceptor
  std::vector<Write> lazy_;                       // forgets settled ones, with the next write
  std::uint64_t highest_round_ = 0;               // seen or used
  bool ticking_ = false;
};

[[nodiscard]] std::unique_ptr<atomic_commit::Protocol> make_paxos_commit(
    const atomic_commit::Settings& settings, Recovered recovered);

}  // namespace quorate::paxos_commit
