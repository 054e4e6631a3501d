#include "cli/cluster/survey.h"

#include <gmock/gmock.h>

namespace quorate::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

Surveyed surveyed(const std::string& name, std::optional<std::uint64_t> leader, bool learner = false) {
  Surveyed one;
  one.member.set_id(name.back());
  one.member.set_name(name);
  one.member.set_islearner(learner);
  if (!leader) return one;
  one.status.emplace().set_leader(*leader);
  return one;
}

Survey of(std::initializer_list<Surveyed> members) { return Survey(std::vector<Surveyed>(members)); }

TEST(SurveyTest, CountsWhoAnswersWhereThereIsNoLeader) {
  const auto one = of({surveyed("n1", 0), surveyed("n2", {}), surveyed("n3", {}), surveyed("n4", 0, true)});
  EXPECT_THAT(one.missing_leader(), AllOf(HasSubstr("no leader: 1 of 3 members answers"),
                                          HasSubstr("2 are needed"), HasSubstr("n2, n3")));
  const auto all = of({surveyed("n1", 0), surveyed("n2", 0), surveyed("n3", {})});
  EXPECT_THAT(all.missing_leader(), AllOf(HasSubstr("2 of 3 members answer;"), HasSubstr("electing")));
  EXPECT_EQ(all.leader(), nullptr);
}

TEST(SurveyTest, FindsTheLeader) {
  const auto found = of({surveyed("n1", '2'), surveyed("n2", '2'), surveyed("n3", {})});
  EXPECT_EQ(found.missing_leader(), "");
  ASSERT_NE(found.leader(), nullptr);
  EXPECT_EQ(found.leader()->member.name(), "n2");
}

TEST(SurveyTest, AnOverviewFitsATerminalAndNamesWhoIsSilent) {
  auto leader = surveyed("n1", '1');
  leader.endpoint = client::parse_endpoint("https://127.0.0.1:22379").value();
  leader.status->set_dbsize(20480);
  leader.status->set_raftappliedindex(123456789);
  leader.status->set_raftterm(7);
  leader.status->set_version("3.5.24");
  leader.status->mutable_header()->set_revision(42);
  leader.status->add_errors("NOSPACE");
  auto silent = surveyed("n2", {});
  silent.endpoint = client::parse_endpoint("127.0.0.1:32379").value();
  silent.error = "Connection refused";
  const auto cluster = of({leader, silent, surveyed("n3", {})});
  EXPECT_EQ(cluster.overview(),
            "leader n1, term 7, revision 42, version 3.5.24\n"
            "+------+-------------+---------+-----------+-------------------------+\n"
            "| NAME |    STATE    | DB SIZE |  APPLIED  |        ENDPOINT         |\n"
            "+------+-------------+---------+-----------+-------------------------+\n"
            "|   n1 |      leader |   20 kB | 123456789 | https://127.0.0.1:22379 |\n"
            "|   n2 |   no answer |         |           |         127.0.0.1:32379 |\n"
            "|   n3 | not started |         |           |                         |\n"
            "+------+-------------+---------+-----------+-------------------------+\n"
            "n1: NOSPACE\n"
            "n2: Connection refused\n");
  EXPECT_FALSE(cluster.all_answer());
  EXPECT_TRUE(of({leader, surveyed("n3", {})}).all_answer());
}

TEST(SurveyTest, MembersAreMeantByNameOrId) {
  etcdserverpb::MemberListResponse list;
  for (const auto& [name, id] : {std::pair("n1", 0x8e9eU), std::pair("bad", 2U), std::pair("x", 0xbadU)}) {
    list.add_members()->set_name(name);
    list.mutable_members()->rbegin()->set_id(id);
  }
  EXPECT_EQ(find_member(list.members(), "n1"), 0x8e9eU);
  EXPECT_EQ(find_member(list.members(), "8e9e"), 0x8e9eU);
  EXPECT_EQ(find_member(list.members(), "77"), 0x77U);  // the server knows best
  EXPECT_THAT(find_member(list.members(), "bad").error(), HasSubstr("several"));
  EXPECT_THAT(find_member(list.members(), "n9").error(), HasSubstr("there are n1 (8e9e), bad (2), x (bad)"));
}

TEST(SurveyTest, AMemberWithoutANameIsCalledByItsAddress) {
  etcdserverpb::Member member;
  member.set_id(255);
  EXPECT_EQ(called(member), "ff");
  member.add_peerurls("http://10.0.0.4:2380");
  EXPECT_EQ(called(member), "http://10.0.0.4:2380");
  member.set_name("n4");
  EXPECT_EQ(called(member), "n4");
}

}  // namespace
}  // namespace quorate::cli
