#include <gmock/gmock.h>

#include "dashboard/json.h"
#include "dashboard/overview.h"

namespace quorate::dashboard {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// Nodes 1 to N, all linked. The first three hold the keyspace "main", and the first leads it.
struct Diagnosis : testing::Test {
  Diagnosis() { make(3); }

  void make(std::uint64_t nodes) {
    survey = {.self = NodeId(1), .at = 1000 * 24h};
    Replica replica{
        .keyspace = "main", .quorum = 2, .leader = NodeId(1), .epoch = 2, .election_timeout = 180ms};
    for (std::uint64_t id = 1; id <= 3; ++id) replica.seats.push_back({NodeId(id), NodeId(id)});
    for (std::uint64_t id = 1; id <= nodes; ++id) {
      survey.nodes[NodeId(id)] = {"n" + std::to_string(id)};
      Report& report = survey.answers[NodeId(id)].report;
      if (id <= 3) report.replicas = {replica};
      for (std::uint64_t to = 1; to <= nodes; ++to) {
        if (to != id) report.links.push_back({NodeId(to), true, 1ms, 0, 3});
      }
    }
  }
  Report& of(std::uint64_t id) { return survey.answers.at(NodeId(id)).report; }
  Replica& main_at(std::uint64_t id) { return of(id).replicas.front(); }
  Link& link(std::uint64_t from, std::uint64_t to) {
    return *std::ranges::find(of(from).links, NodeId(to), &Link::to);
  }
  void kill(std::uint64_t id) {
    survey.answers.erase(NodeId(id));
    for (const auto& [from, answer] : survey.answers) link(from.value, id).up = false;
  }

  Overview seen() { return overview_of(survey, sight); }
  std::vector<std::string> kinds() {
    std::vector<std::string> all;
    for (const Finding& each : seen().findings) all.push_back(each.kind);
    return all;
  }

  Survey survey;
  Sight sight{.keyspace = "main", .whole = true};
};

TEST_F(Diagnosis, AHealthyClusterSaysWhatItBears) {
  EXPECT_THAT(kinds(), IsEmpty());
  EXPECT_EQ(seen().verdict.says,
            "All 3 nodes answer, the keyspace has its quorum, and any one node may fail.");
}

TEST_F(Diagnosis, OneLossThenTwo) {
  kill(3);
  EXPECT_THAT(kinds(), ElementsAre("one_failure", "node_down"));
  EXPECT_EQ(seen().verdict.says, "Keyspace main is one failure away from no quorum: n3 is down.");
  kill(2);
  EXPECT_THAT(kinds(), ElementsAre("no_quorum", "node_down"));
  EXPECT_EQ(seen().verdict.level, Level::critical);
  EXPECT_THAT(seen().verdict.next, HasSubstr("Start n2 and n3. If they run, then n1 is cut off"));
}

TEST_F(Diagnosis, ALearnerIsNoHelpAndNeitherIsAVoterThatRecovers) {
  kill(3);
  main_at(2).rejoining = true;
  EXPECT_EQ(kinds().front(), "no_quorum");
  main_at(2).rejoining = false;
  main_at(1).seats[1].votes = main_at(2).seats[1].votes = false;
  EXPECT_EQ(kinds().front(), "no_quorum");
}

TEST_F(Diagnosis, ADeadLeaderLeadsNoMoreThoughItsFollowersNameIt) {
  survey.self = NodeId(2);
  kill(1);
  EXPECT_EQ(kinds().front(), "no_leader");
  main_at(3).leader = NodeId(3);
  EXPECT_EQ(seen().keyspaces.front().whole.leader, NodeId(3));
}

TEST_F(Diagnosis, ANodeThatOnlyOthersReachIsNotDown) {
  survey.answers.erase(NodeId(3));
  EXPECT_THAT(kinds(), ElementsAre("node_silent"));
  link(1, 3).up = false;
  EXPECT_THAT(kinds(), ElementsAre("link_down"));
  EXPECT_EQ(seen().nodes[2].reach, Reach::beyond);
}

TEST_F(Diagnosis, EachFindingBeginsAtItsLimit) {
  const auto check = [&](const char* kind, auto set, auto fine, auto bad) {
    make(3);
    set(fine);
    EXPECT_THAT(kinds(), IsEmpty()) << kind;
    set(bad);
    EXPECT_THAT(kinds(), ElementsAre(kind));
  };
  check("slow_disk", [&](Duration each) { of(2).flushing = {10, 10 * each}; }, 50ms, 51ms);
  check("far_peer", [&](Duration trip) { link(1, 3).round_trip = trip; }, 60ms, 61ms);
  check("far_peer", [&](std::uint64_t pings) { link(1, 3) = {NodeId(3), true, 1s, 0, pings}; }, 2U, 3U);
  check("flapping", [&](std::uint32_t losses) { link(1, 3).losses = link(3, 1).losses = losses; }, 2U, 3U);
  check("clock_drift", [&](Duration off) { survey.answers[NodeId(2)].ahead = off; }, -1000ms, -1001ms);
  check("elections", [&](std::uint32_t count) { main_at(3).elections = count; }, 4U, 5U);
  check(
      "lag", [&](std::uint64_t at) { main_at(1).committed = main_at(1).applied = main_at(2).applied = at; },
      5000U, 5001U);
  check("quota", [&](std::uint64_t bytes) { main_at(2).bytes = bytes, main_at(2).quota = 100; }, 79U, 80U);
  check("disk_full", [&](bool low) { of(3).low_on_space = low; }, false, true);
  check("alarm", [&](std::size_t count) { main_at(3).alarms.assign(count, "NOSPACE"); }, 0U, 2U);
  const auto lasts = [&](Duration life) {
    return [this, life](Duration left) {
      of(2).certificates = {{"", survey.at + left - life, survey.at + left}};
    };
  };
  check("certificate", lasts(365 * 24h), 31 * 24h, 30 * 24h);
  check("certificate", lasts(24h), 7h, 6h);
  check(
      "hot_key",
      [&](double all) { main_at(1).writes = all, main_at(1).hot_keys = {{Bytes::literal("k"), 100}}; }, 201.,
      200.);
}

TEST_F(Diagnosis, AQuorumIsNotEnoughWhereNoClientIsServed) {
  main_at(2).trouble = "its genesis differs";
  EXPECT_THAT(kinds(), ElementsAre("serves_nobody"));
  EXPECT_EQ(seen().verdict.level, Level::warning);
  for (const std::uint64_t id : {1U, 3U}) of(id).port_problems = {{"main", "http://a:1", "it is closed"}};
  EXPECT_EQ(seen().verdict.level, Level::critical);
  EXPECT_EQ(seen().verdict.says, "n1 serves no client of keyspace main: at http://a:1, it is closed.");
}

TEST_F(Diagnosis, ATrialThatIsRelayedToAnOlderReleaseProvesNothing) {
  make(4);
  of(4).port_problems = {{"main", "http://a:1", "another program answers there", true}};
  EXPECT_THAT(kinds(), IsEmpty());
  for (const std::uint64_t id : {1U, 2U, 3U}) of(id).tries_ports = true;
  EXPECT_THAT(kinds(), ElementsAre("serves_nobody"));
}

TEST_F(Diagnosis, AReplicaIsStalledOnlyIfItLacksWhatOthersHadLongAgo) {
  for (const std::uint64_t id : {1U, 2U, 3U}) main_at(id).applied_before = main_at(id).applied = 7;
  main_at(1).committed = main_at(1).applied = 8;  // a write that is still on its way
  EXPECT_THAT(kinds(), IsEmpty());
  main_at(1).applied_before = main_at(2).applied = 8;
  EXPECT_THAT(kinds(), ElementsAre("stalled"));
  EXPECT_THAT(seen().verdict.says, HasSubstr("n3 does not advance"));
}

TEST_F(Diagnosis, AnOpenPortIsListedAndIsAWarningBesideAProtectedKeyspace) {
  of(1).open_ports = {{"main", PortUse::clients, "http://a:1"}};
  of(2).open_ports = {{"main", PortUse::clients, "http://b:1"}};
  EXPECT_THAT(kinds(), IsEmpty());
  EXPECT_THAT(seen().open_ports.at(0).urls, ElementsAre("http://a:1", "http://b:1"));
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    of(id).replicas.push_back(main_at(id));
    of(id).replicas.back().keyspace = "other";
    of(id).replicas.back().has_login = true;
  }
  EXPECT_THAT(kinds(), ElementsAre("open_port"));
  sight = {.keyspace = "other"};
  EXPECT_THAT(seen().open_ports, IsEmpty());
}

TEST_F(Diagnosis, TheAskersOwnClockMayBeTheWrongOne) {
  survey.answers[NodeId(2)].ahead = survey.answers[NodeId(3)].ahead = 90s;
  EXPECT_EQ(seen().verdict.says, "The clock of n1 is 90.0 s behind the others.");
}

TEST_F(Diagnosis, AKeyIsToldOnlyToWhoMaySeeItAtItsOwnPort) {
  main_at(1).hot_keys = {{Bytes::literal("secret"), 100}};
  const auto tells = [&] {
    const std::string json = json_of(seen());
    return json.contains("secret") || json.contains(proof::to_base64("secret"));
  };
  EXPECT_FALSE(tells());
  sight.readable = keys_in(survey, "main");
  EXPECT_TRUE(tells());
  sight.keyspace = "other";
  EXPECT_FALSE(tells());
}

TEST_F(Diagnosis, ATenantSeesOnlyItsKeyspaceAndItsShards) {
  make(5);
  for (const char* name : {"neighbour", "main-1"}) {
    of(4).replicas.push_back({.keyspace = name, .seats = {{NodeId(4), NodeId(4)}}, .has_leaders = false});
    of(1).events.push_back({.at = survey.at, .keyspace = name, .says = "n4 leads"});
  }
  main_at(2).shards = {{"main-1"}};
  sight.whole = false;
  EXPECT_THAT(json_of(seen()), AllOf(Not(HasSubstr("neighbour")), Not(HasSubstr("n5")), HasSubstr("main-1")));
  EXPECT_EQ(replica_in_sight(survey, sight, "neighbour"), nullptr);
  EXPECT_NE(replica_in_sight(survey, sight, "main-1"), nullptr);
}

TEST_F(Diagnosis, AHundredNodesGiveAShortAnswer) {
  make(100);
  for (int number = 0; number < 300; ++number)
    survey.placed.push_back({.keyspace = "k" + std::to_string(number), .seats = {{NodeId(50), NodeId(50)}}});
  kill(50);
  for (auto& [id, answer] : survey.answers)
    answer.report.events = {{.at = survey.at, .says = "n50 is out of reach"}};
  const Overview overview = seen();
  EXPECT_THAT(kinds(), ElementsAre("no_quorum", "no_quorum", "no_quorum", "node_down"));
  EXPECT_EQ(overview.findings[2].more, 297U);
  EXPECT_EQ(overview.keyspace_count, 301U);
  ASSERT_EQ(overview.keyspaces.size(), 200U);
  EXPECT_EQ(overview.keyspaces.front().whole.keyspace, "main");
  EXPECT_EQ(overview.nodes[9].name, "n10");
  ASSERT_EQ(overview.events.size(), 1U);
  EXPECT_EQ(overview.events.front().seen_by.size(), 99U);
}

}  // namespace
}  // namespace quorate::dashboard
