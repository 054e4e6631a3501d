#include "explore/raft/explored.h"

#include <vector>

#include <gtest/gtest.h>

#include "explore/dead_messages.h"

namespace quorate::explore {
namespace {

Bounds scope(std::uint64_t terms, std::uint32_t commands, std::uint32_t crashes) {
  Bounds bounds;
  bounds.terms = terms;
  bounds.commands = commands;
  bounds.crashes = crashes;
  return bounds;
}

void exhausted(const Report& report, std::uint64_t states, std::uint32_t depth) {
  EXPECT_FALSE(report.violation) << report.violation->what;
  EXPECT_EQ(report.stopped, "");
  EXPECT_EQ(report.states, states);
  EXPECT_EQ(report.depth, depth);
}

TEST(Explore, RaftHoldsInAllStates) {
  exhausted(run<RaftSubject>(scope(2, 0, 1)), 41'112, 21);
  exhausted(run<RaftSubject>(scope(1, 2, 1)), 98'050, 25);
}

TEST(Explore, RaftHoldsWhereLeadershipIsTransferredAndLogsAreCut) {
  Bounds transfer = scope(2, 0, 0);
  transfer.transfers = 1;
  exhausted(run<RaftSubject>(transfer), 36'472, 21);
  Bounds snapshot = scope(2, 0, 0);
  snapshot.snapshots = 1;
  exhausted(run<RaftSubject>(snapshot), 21'711, 23);
}

// Of three logs any may be damaged, two at once or one twice: whoever is left can not be elected by itself.
TEST(Explore, RaftHoldsWhereLogsOfAMajorityAreDamaged) {
  Bounds damaged = scope(3, 0, 0);
  damaged.candidates = {1, 2, 2};
  damaged.damages = 2;
  exhausted(run<RaftSubject>(damaged), 136'608, 26);
}

Bounds lease_scope() {
  Bounds bounds = scope(2, 0, 0);
  bounds.candidates = {1, 2};
  bounds.ticks = 4;
  bounds.timers = 2;
  return bounds;
}

TEST(Explore, NobodyIsElectedWhileALeaseHolds) { exhausted(run<RaftSubject>(lease_scope()), 277'797, 28); }

struct ForgetfulRaft : RaftSubject {  // who may vote finds that time has passed, whatever it promised
  static std::optional<Host::In> input(Host& host, NodeId self, NodeId from, const Message& message,
                                       Sent& sent) {
    auto in = host.input(self, from, message, sent);
    auto* receive = in ? std::get_if<Receive<raft::Message>>(&*in) : nullptr;
    auto* vote = receive != nullptr ? std::get_if<raft::RequestVote>(&receive->message) : nullptr;
    if (vote != nullptr) vote->leadership_transfer = true;
    return in;
  }
};

TEST(Explore, ALeaseThatVotersForgetIsFound) {
  Bounds bounds = lease_scope();
  bounds.heartbeats = 1;
  const Report report = Explorer<ForgetfulRaft>(bounds).run();
  ASSERT_TRUE(report.violation);
  EXPECT_EQ(report.violation->what, "the lease of term 1 holds, and the leader of term 2 is node 2");
  EXPECT_EQ(report.violation->trace.size(), 15U);
}

struct HastyRaft : RaftSubject {  // votes and acknowledgements leave before they are durable
  static constexpr bool waits_for_disk = false;
};

TEST(Explore, AVoteForgottenInACrashIsFoundWithItsShortestTrace) {
  const Report report = Explorer<HastyRaft>(scope(1, 0, 1)).run();
  ASSERT_TRUE(report.violation);
  EXPECT_EQ(report.violation->what,
            "the leader of term 1 is node 1, and then the leader of term 1 is node 2");
  const auto& trace = report.violation->trace;
  ASSERT_EQ(trace.size(), 6U);
  EXPECT_EQ(trace[0], "node 1: its election timer fires");
  EXPECT_TRUE(trace[1].ends_with("it crashes before anything of this is durable, and restarts")) << trace[1];
  EXPECT_EQ(trace[2], "node 2: its election timer fires");
}

TEST(Explore, MessagesOfRaftThatAreTakenAwayHaveNoEffect) {
  // README.md of explore, "Taken for lost".
  DeadMessages<RaftSubject>(scope(2, 1, 0), [](const auto& message, const auto& receiver) {
    const bool candidate = receiver.state == raft::State::candidate;
    if (const auto* vote = std::get_if<raft::RequestVoteReply>(&message))
      return !vote->vote_granted && vote->term.value == receiver.term && candidate;
    const auto* append = std::get_if<raft::AppendEntriesReply>(&message);
    return append != nullptr && append->term.value == receiver.term &&
           (candidate || receiver.state == raft::State::leader);
  }).check();
}

}  // namespace
}  // namespace quorate::explore
