#include <algorithm>

#include <gmock/gmock.h>

#include "lab/compare/choice.h"
#include "lab/compare/table.h"

namespace quorate::lab {
namespace {

Row row_of(const char* name, Terms terms = {.seeds = 2}) {
  const auto all = protocols();
  return measure(*std::ranges::find(all, name, &Entry::name), terms, false);
}

const Waits& when(const Row& row, Trouble trouble) {
  return row.waits[static_cast<std::size_t>(std::ranges::find(troubles, trouble) - troubles.begin())];
}

TEST(Compare, ALogCostsOneRoundTripAndBearsWhatItSays) {
  const Row raft = row_of("raft");
  EXPECT_EQ(raft.nodes, 3U);
  EXPECT_NEAR(raft.delays, 2, .01);
  EXPECT_NEAR(raft.latency_ms.mean(), 21, .1);
  EXPECT_GE(raft.writes, 2) << "a majority";
  EXPECT_EQ(when(raft, Trouble::leader_dies).end, Wait::End::decided);
  EXPECT_GT(when(raft, Trouble::leader_dies).ms.mean(), 100) << "there is an election";
  EXPECT_LT(when(raft, Trouble::slow).ms.greatest(), 50) << "the other two are a majority";
  EXPECT_EQ(when(raft, Trouble::lies).end, Wait::End::apart);
}

TEST(Compare, WhoBearsLiarsIsNotBrokenByOne) {
  const Row pbft = row_of("pbft");
  EXPECT_EQ(pbft.nodes, 4U);
  EXPECT_NEAR(pbft.delays, 3, .01);
  EXPECT_EQ(when(pbft, Trouble::lies).end, Wait::End::decided);
  EXPECT_EQ(pbft.kinds.at("PrePrepare"), 3);
  EXPECT_NEAR(pbft.kinds.at("Prepare"), 9, 1.5) << "the primary repeats its vote as a Prepare";
  EXPECT_EQ(pbft.kinds.at("Commit"), 12);
  double all = 0;
  for (const auto& [kind, count] : pbft.kinds) all += count;
  EXPECT_NEAR(all, pbft.messages, .01);
}

TEST(Compare, ALieIsMeasuredFromItsBeginning) {
  const Terms terms{.faults = 2, .seeds = 1};
  EXPECT_GE(when(row_of("pbft", terms), Trouble::lies).ms.mean(), to_ms(terms.round_trip() * 15))
      << "neither half is a quorum, so a time-out must pass";
}

TEST(Compare, GossipTellsHowSoonAllKnow) {
  for (const std::string name : {"rumour", "swim"}) {
    const auto costs = row_of(name.c_str(), {.nodes = 12, .seeds = 2}).gossip.value_or(GossipCosts());
    EXPECT_EQ(costs.with_loss.ms.size(), 2U) << name;
    EXPECT_LT(costs.half_know.ms.mean(), costs.all_know.ms.mean()) << name;
    EXPECT_EQ(costs.crash_known.ms.size(), name == "swim" ? 2U : 0U);
  }
}

TEST(Compare, InASplitNetworkWorkGoesApartAndStakeWaits) {
  for (const auto& [name, end] : {std::pair("pow", Wait::End::apart), std::pair("dpos", Wait::End::never)}) {
    const auto [calm, dies, splits, lies] =
        row_of(name, {.seeds = 1}).chain.value_or(ChainCosts()).until_final;
    EXPECT_EQ(calm.ms.size(), 1U) << name;
    EXPECT_EQ(dies.ms.size(), 1U) << name;
    EXPECT_EQ(splits.end, end) << name;
  }
}

TEST(Compare, ATransactionWaitsForItsCoordinatorUnlessOthersEndIt) {
  EXPECT_EQ(when(row_of("two_phase"), Trouble::leader_dies).end, Wait::End::never);
  EXPECT_EQ(when(row_of("paxos_commit"), Trouble::leader_dies).end, Wait::End::decided);
}

TEST(Compare, TheSameTermsGiveTheSameRow) {
  EXPECT_EQ(json_of({row_of("zab", {.latency = 3ms, .seeds = 2})}),
            json_of({row_of("zab", {.latency = 3ms, .seeds = 2})}));
}

TEST(Choice, LeavesOutWhatCanNotDoItAndSaysWhy) {
  const Choice crash = choose({.want = Want::order, .seeds = 2});
  ASSERT_FALSE(crash.candidates.empty());
  EXPECT_NE(crash.candidates.front().row.protocol.log, nullptr);
  const Choice lies = choose({.want = Want::order, .liars = true, .nodes = 4, .seeds = 1});
  EXPECT_FALSE(lies.candidates.empty());
  for (const Candidate& each : lies.candidates) EXPECT_EQ(each.row.protocol.faults, "nodes that lie");
  EXPECT_THAT(lies.out, testing::Contains(testing::HasSubstr("raft: one node that lies")));
  EXPECT_TRUE(choose({.want = Want::order, .liars = true, .nodes = 3}).candidates.empty());
}

TEST(Choice, ATieIsATieAndGoesToTheUsualProtocol) {
  const Choice choice = choose({.want = Want::order, .seeds = 10});
  std::vector<std::string_view> first;
  for (const Candidate& each : choice.candidates) {
    if (each.place == 1) first.push_back(each.row.protocol.name);
  }
  EXPECT_THAT(first, testing::ElementsAre("raft", "multi_paxos", "zab"));
}

TEST(Choice, AClusterHasNoMemberThatAddsNothing) {
  EXPECT_EQ(usual_cluster({.nodes = 4}).members, 3U);
  EXPECT_EQ(usual_cluster({.nodes = 2}).members, 3U);
  EXPECT_EQ(usual_cluster({.liars = true, .nodes = 6}).members, 4U);
  EXPECT_EQ(usual_cluster({.liars = true, .nodes = 100}).members, 7U);
}

TEST(Choice, WhatBlocksIsNeverFirst) {
  const Choice commit = choose({.want = Want::commit, .nodes = 5, .seeds = 2});
  ASSERT_FALSE(commit.candidates.empty());
  EXPECT_EQ(when(commit.candidates.front().row, Trouble::leader_dies).end, Wait::End::decided);
}

TEST(Choice, NewsNeedNoVotes) {
  const Choice news = choose({.want = Want::news, .nodes = 20, .seeds = 2});
  ASSERT_EQ(news.candidates.size(), 2U);
  EXPECT_GT(news.candidates.front().row.gossip.value_or(GossipCosts()).messages, 0);
}

}  // namespace
}  // namespace quorate::lab
