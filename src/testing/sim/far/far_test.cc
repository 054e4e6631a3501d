// The aims of docs/guide/far-apart.md, under each protocol that has them. All times are simulated.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "registry/registry.h"
#include "replica/far/chart.h"
#include "sim/far/trials.h"

namespace quorate::sim::far {
namespace {

using testing::Contains;
using testing::HasSubstr;

class Apart : public testing::TestWithParam<const char*> {
 protected:
  static far::Setup in(std::vector<Region> regions = std::vector<Region>(3)) {
    return {.protocol = *registry::find(GetParam()), .regions = std::move(regions)};
  }
  static far::Setup fixed(far::Setup setup, Duration timeout) { return setup.fixed = timeout, setup; }
};
INSTANTIATE_TEST_SUITE_P(, Apart, testing::Values("raft", "multi_paxos", "zab"),
                         [](const auto& each) { return each.param; });

TEST_P(Apart, CommitsOverFiveRegionsWithinATenthOfTheRoundTrip) {
  const Outcome outcome = steady(in(five_regions()), 2s, 10ms);
  EXPECT_EQ(outcome.failure, "");
  EXPECT_EQ(outcome.needless, 0U);
  EXPECT_LE(outcome.usual, outcome.ideal * 11 / 10);
  EXPECT_LT(outcome.ideal, 90ms) << "the leader is in Virginia, Ohio or Oregon";
}

TEST_P(Apart, KeepsItsLeaderWhereARoundTripIsLongerThanTheLeastTimeOut) {
  const Outcome outcome = steady(in(*parse_regions("tokyo,sao-paulo,frankfurt")), 5s, 100ms);
  EXPECT_EQ(outcome.failure, "");
  EXPECT_EQ(outcome.needless, 0U);
  EXPECT_LE(outcome.usual, outcome.ideal * 11 / 10);
}

TEST_P(Apart, WritesAgainSoonAfterAKilledLeader) {
  const Outcome outcome = failover(in(), End::killed, 3);
  EXPECT_EQ(outcome.failure, "");
  EXPECT_LT(outcome.worst, 100ms);
  EXPECT_EQ(outcome.needless, 0U);
}

TEST_P(Apart, ASetTimeOutRules) { EXPECT_GE(failover(fixed(in(), 1s), End::killed, 1).usual, 800ms); }

TEST_P(Apart, WaitsOutTheLeaseOfAKilledLeaderThatWasReadFrom) {
  Expanse expanse(in());
  expanse.run(2s);
  const std::uint32_t leader = expanse.await_leader();
  expanse.keyspace(leader).read(replicated_log::ReadMode::lease, [](const auto& /*outcome*/) {});
  expanse.run(2s);
  expanse.kill(leader);
  expanse.load((leader + 1) % 3, 5ms);
  EXPECT_GE(expanse.until_next_write(5s), Expanse::least_timeout - 30ms);
}

TEST_P(Apart, ALeaderWhoseLinksHaveClosedDoesNotReadByAWaivedLease) {
  Expanse expanse(in());
  expanse.run(2s);
  const std::uint32_t old = expanse.await_leader();
  for (const std::uint32_t other : {(old + 1) % 3, (old + 2) % 3}) {
    expanse.cut(old, other);
    expanse.machine(other).node().disconnected(expanse.machine(old).id());
  }
  expanse.load((old + 1) % 3, 5ms);
  ASSERT_TRUE(expanse.until_next_write(100ms));
  expanse.keyspace(old).read(replicated_log::ReadMode::lease, [](const auto& index) { EXPECT_FALSE(index); });
  expanse.machine(old).settle();
  expanse.run(100ms);
}

TEST_P(Apart, GoesOnInEachPartialPartitionWithinFourTimeOuts) {
  for (const auto kind : {Partition::quorum_loss, Partition::constrained_election, Partition::chain}) {
    SCOPED_TRACE(static_cast<int>(kind));
    const Outcome outcome = partial(in(), kind);
    EXPECT_EQ(outcome.failure, "");
    EXPECT_LE(outcome.worst, 4 * Expanse::least_timeout);
    EXPECT_EQ(outcome.needless, 0U);
  }
}

TEST_P(Apart, GoesOnWhenTheLeaderIsHeardAndHearsNobody) {
  Expanse expanse(in());
  expanse.run(2s);
  const std::uint32_t leader = expanse.await_leader();
  for (std::uint32_t other = 0; other < 3; ++other) expanse.network().cut(other, leader);
  expanse.load((leader + 1) % 3, 20ms);
  EXPECT_LE(expanse.until_next_write(5s).value_or(5s), 4 * Expanse::least_timeout);
}

TEST_P(Apart, NobodyWaitsOutALeaderThatHasResigned) {
  Expanse expanse(in());
  expanse.run(2s);
  const std::uint32_t old = expanse.await_leader();
  for (std::uint32_t other = 0; other < 3; ++other) expanse.network().cut(other, old);
  ASSERT_TRUE(expanse.run_until([&] { return expanse.leader() != old; }, 2s));
  expanse.load((old + 1) % 3, 5ms);
  EXPECT_LE(expanse.until_next_write(5s).value_or(5s), Expanse::least_timeout / 2);
}

TEST_P(Apart, ALearnerBehindANarrowLinkSlowsNoWrite) {
  const auto burst_takes = [](std::uint64_t bytes_a_second) {
    far::Setup setup = in(std::vector<Region>(4));
    setup.learners = 1;
    Expanse expanse(setup);
    expanse.lay_all({.latency = 20ms});
    for (std::uint32_t voter = 0; voter < 3; ++voter)
      expanse.network().lay(voter, 3, {.latency = 20ms, .bytes_a_second = bytes_a_second});
    expanse.run(3s);
    const std::uint32_t leader = expanse.await_leader();
    const Moment begun = expanse.now();
    constexpr std::size_t writes = 300;
    for (std::size_t i = 0; i < writes; ++i) expanse.write(leader, 2048);
    EXPECT_TRUE(expanse.run_until([&] { return expanse.acks.size() == writes; }, 10s));
    return expanse.now() - begun;
  };
  EXPECT_LE(burst_takes(64'000), burst_takes(0) + 5ms);
}

TEST_P(Apart, WorksWhereAFifthOfTheFramesIsLost) {
  const Outcome outcome = bad_links(in(), {.latency = 20ms, .loss = 0.2}, 10s, 16);
  EXPECT_EQ(outcome.failure, "");
  EXPECT_EQ(outcome.needless, 0U);
  EXPECT_EQ(outcome.share, 1);
}

TEST_P(Apart, CarriesMoreThanANarrowLinkTakesUncompressed) {
  const Outcome outcome = bad_links(in(), {.latency = 20ms, .bytes_a_second = 64'000}, 5s, 4096);
  EXPECT_EQ(outcome.failure, "");
  EXPECT_EQ(outcome.needless, 0U);
  EXPECT_EQ(outcome.share, 1);
  EXPECT_LT(outcome.usual, 200ms);
}

TEST_P(Apart, AnswersStaleReadsWithoutWaiting) {
  far::Setup setup = in(*parse_regions("virginia,ohio,oregon,ireland,tokyo"));
  setup.learners = 2;
  const Outcome outcome = near_reads(setup, 2s);
  EXPECT_EQ(outcome.failure, "");
  EXPECT_GE(outcome.share, 0.95);
  EXPECT_LT(outcome.worst, 70ms) << "the others wait for a commit that is on its way, and ask nobody";
}

TEST_P(Apart, AMemberThatIsCutOffStopsAnsweringStaleReads) {
  Expanse expanse(in());
  expanse.run(2s);
  const std::uint32_t leader = expanse.await_leader();
  const std::uint32_t reader = (leader + 1) % 3;
  expanse.load(leader, 10ms);
  int answered = 0;
  const auto read_for_a_second = [&] {
    answered = 0;
    for (int i = 0; i < 100; ++i) {
      expanse.read_stale(reader, 200ms, [&](Duration /*took*/) { ++answered; });
      expanse.run(10ms);
    }
  };
  read_for_a_second();
  EXPECT_EQ(answered, 100);
  for (std::uint32_t other = 0; other < 3; ++other) expanse.cut(reader, other);
  read_for_a_second();
  EXPECT_THAT(answered, testing::AllOf(testing::Gt(10), testing::Le(21)));
  expanse.network().heal();
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(Apart, ALeaderWithASlowDiskHandsOver) {
  Expanse expanse(in());
  expanse.run(2s);
  const std::uint32_t slow = expanse.await_leader();
  expanse.load((slow + 1) % 3, 50ms);
  expanse.drive(slow).set_sync_time(120ms);
  EXPECT_TRUE(expanse.run_until([&] { return expanse.leader().value_or(slow) != slow; }, 30s));
  EXPECT_THAT(expanse.said, Contains(HasSubstr("this node is slow")));
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(Apart, AnIdleLeaderStaysAfterAFewSlowWrites) {
  Expanse expanse(in());
  expanse.run(2s);
  const std::uint32_t leader = expanse.await_leader();
  const std::uint64_t leaderships = expanse.leaderships;
  expanse.drive(leader).set_sync_time(120ms);
  for (int i = 0; i < 6; ++i) {
    expanse.write(leader);
    expanse.run(300ms);
  }
  expanse.drive(leader).sync_as_usual();
  expanse.run(15s);
  EXPECT_EQ(expanse.leaderships, leaderships);
}

TEST_P(Apart, TheLeaderGoesToTheWritersAndStays) {
  Expanse expanse(in(*parse_regions("virginia,ireland,frankfurt")));
  ASSERT_TRUE(expanse.move_leader(0));
  expanse.load(2, 100ms);
  EXPECT_TRUE(expanse.run_until([&] { return expanse.leader() == 2U; }, 40s));
  const std::uint64_t leaderships = expanse.leaderships;
  expanse.run(15s);
  EXPECT_EQ(expanse.leaderships, leaderships);
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(Apart, TheLeaderGoesToTheHighestPriorityAndComesBack) {
  far::Setup setup = fixed(in(), 180ms);
  setup.tune = [](std::uint32_t slot, node::KeyspaceConfig& own) { own.replica.far.priority = slot; };
  Expanse expanse(setup);
  EXPECT_TRUE(expanse.run_until([&] { return expanse.leader() == 2U; }, 20s));
  expanse.kill(2);
  EXPECT_TRUE(expanse.run_until([&] { return expanse.leader() == 1U; }, 20s));
  expanse.start(2);
  EXPECT_TRUE(expanse.run_until([&] { return expanse.leader() == 2U; }, 40s));
}

// As a member of an older release does.
TEST_P(Apart, GoesOnWithAMemberThatSendsNoSoundings) {
  far::Setup setup = in();
  setup.tune = [](std::uint32_t slot, node::KeyspaceConfig& own) {
    if (slot == 0) own.replica.far = {};
  };
  const Outcome outcome = failover(setup, End::killed, 3);
  EXPECT_EQ(outcome.failure, "");
  EXPECT_LT(outcome.worst, 1s);
}

TEST_P(Apart, ATransferGoesOnWhereTheLinkBroke) {
  far::Setup setup = in();
  setup.tune = [](std::uint32_t /*slot*/, node::KeyspaceConfig& own) {
    own.settings.keep_entries = 0;
    own.replica.flush_after_entries = 10;
    own.replica.snapshot_chunk_bytes = 2048;
    own.replica.snapshot_timeout = 1s;
  };
  Expanse expanse(setup);
  expanse.run(1s);
  const std::uint32_t leader = expanse.await_leader();
  const std::uint32_t behind = (leader + 1) % 3;
  expanse.kill(behind);
  for (int i = 0; i < 100; ++i) {
    expanse.write(leader, 2048);
    expanse.run(5ms);
  }
  const std::uint64_t before = expanse.chunks_to[behind];
  expanse.start(behind);
  ASSERT_TRUE(expanse.run_until([&] { return expanse.chunks_to[behind] >= before + 30; }, 10s));
  for (std::uint32_t other = 0; other < 3; ++other) expanse.cut(other, behind);
  const auto begun = [&] { return expanse.keyspace(leader).replica().snapshots_sent().begun; };
  const std::uint64_t transfers = begun();
  expanse.run(4s);
  ASSERT_EQ(expanse.rows(behind), 0U);
  expanse.network().heal();
  EXPECT_EQ(expanse.verdict(), "");
  EXPECT_EQ(begun(), transfers);
}

TEST_P(Apart, AutoSaysThatNoChangePays) {
  far::Setup setup = in(*parse_regions("virginia,ohio,oregon"));
  setup.tune = [](std::uint32_t /*slot*/, node::KeyspaceConfig& own) {
    own.replica.far.usual_protocol = "raft";
    own.replica.far.choose_after = 1s;
  };
  Expanse expanse(setup);
  expanse.run(4s);
  EXPECT_THAT(expanse.chart(expanse.await_leader()).choice, HasSubstr("no change would pay"));
  EXPECT_EQ(expanse.keyspace(0).protocol_name(), GetParam());
}

TEST(Auto, LeavesAProtocolOfTwoRoundsOnceAllMembersAgree) {
  bool all = false;
  const auto tune = [&](std::uint32_t slot, node::KeyspaceConfig& own) {
    if (slot != 2 || all) own.replica.far.usual_protocol = "raft";
    own.replica.far.choose_after = 1s;
  };
  Expanse expanse(
      {.protocol = *registry::find("paxos"), .regions = *parse_regions("virginia,ohio,ohio"), .tune = tune});
  expanse.load(0, 100ms);
  expanse.run(4s);
  EXPECT_EQ(expanse.keyspace(0).protocol_name(), "paxos");
  all = true;
  expanse.kill(2);
  expanse.start(2);
  expanse.run(6s);
  EXPECT_EQ(expanse.keyspace(0).protocol_name(), "raft");
  EXPECT_THAT(expanse.said,
              Contains(HasSubstr("the protocol changes to raft: paxos takes two rounds")).Times(1));
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(Apart, HasShortOutagesAndNoNeedlessElectionWhereRoundTripsChange) {
  const Outcome adaptive = weather(in(), 4);
  EXPECT_EQ(adaptive.failure, "");
  EXPECT_EQ(adaptive.needless, 0U);
  EXPECT_LT(adaptive.worst, 2s);
}

}  // namespace
}  // namespace quorate::sim::far
