// Two-phase commit with presumed abort (Gray, "Notes on Data Base Operating Systems", 1978, §5.8.3; Mohan,
// Lindsay, Obermarck, "Transaction Management in the R* Distributed Database Management System", 1986).
//
// A node that voted yes can do nothing but wait for its coordinator: while that one is gone, the part is
// blocked.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "commit/post.h"
#include "commit/resource_manager.h"
#include "core/atomic_commit.h"

namespace quorate::two_phase {

using atomic_commit::TransactionId;

struct Prepare {
  static constexpr const char* name = "Prepare";
  TransactionId id;
  Bytes work;
  std::uint64_t settled = 0;  // what this life of the coordinator numbered below is over
};
struct Vote {
  static constexpr const char* name = "Vote";
  TransactionId id;
  bool yes = false;
};
struct Decision {
  static constexpr const char* name = "Decision";
  TransactionId id;
  bool commit = false;
};
struct Ack {  // of a commit; an abort needs none
  static constexpr const char* name = "Ack";
  TransactionId id;
};
struct Inquiry {  // of who waits for a decision
  static constexpr const char* name = "Inquiry";
  TransactionId id;
};
BOOST_DESCRIBE_STRUCT(Prepare, (), (id, work, settled))
BOOST_DESCRIBE_STRUCT(Vote, (), (id, yes))
BOOST_DESCRIBE_STRUCT(Decision, (), (id, commit))
BOOST_DESCRIBE_STRUCT(Ack, (), (id))
BOOST_DESCRIBE_STRUCT(Inquiry, (), (id))
using Message = std::variant<Prepare, Vote, Decision, Ack, Inquiry>;

class TwoPhase {
 public:
  using Message = two_phase::Message;
  using Request = atomic_commit::Request;
  using Event = atomic_commit::Event;
  using Out = Outbox<Message, Event>;

  TwoPhase(atomic_commit::Settings settings, const Recovered& recovered);

  void start(Env& env, Out& out);
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

 private:
  struct Open {  // a transaction that this node coordinates
    std::vector<atomic_commit::Part> parts;
    std::optional<std::uint64_t> tag;  // none after a crash
    Instant begun;
    std::set<NodeId> yes;
    bool committed = false;
    Ticket durable;            // of the decision
    std::set<NodeId> waiting;  // for whose Ack
  };

  void begin(Env& env, const atomic_commit::Begin& begin, Out& out);
  void ask_for_votes(const TransactionId& id, const Open& open, Out& out);
  void commit(const TransactionId& id, Open& open, Out& out);
  void abort(const TransactionId& id, Out& out);
  void forget(const TransactionId& id, Out& out);
  void tick(Env& env, Out& out);

  void on(Env& env, NodeId from, const Prepare& m, Out& out);
  void on(Env& env, NodeId from, const Vote& m, Out& out);
  void on(Env& env, NodeId from, const Decision& m, Out& out);
  void on(Env& env, NodeId from, const Ack& m, Out& out);
  void on(Env& env, NodeId from, const Inquiry& m, Out& out);
  void hear_self(Env& env, Out& out);
  void arm(Env& env, Out& out);

  atomic_commit::Settings settings_;
  commit::ResourceManager parts_;
  commit::Numbers numbers_;
  std::map<TransactionId, Open> open_;
  commit::Post<Message> post_;
  bool ticking_ = false;
};

[[nodiscard]] std::unique_ptr<atomic_commit::Protocol> make_two_phase(const atomic_commit::Settings& settings,
                                                                      Recovered recovered);

}  // namespace quorate::two_phase
