#include "zookeeper/service/zoo_members.h"

#include <gmock/gmock.h>

namespace quorate::server {
namespace {

ZooServers three_servers() {
  return parse_zoo_servers("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nversion=1f").value();
}
std::vector<Member> three_members() {
  const Circumstances all{.connected = {1, 2, 3}};
  return next_members(next_members({}, three_servers(), all), three_servers(), all);
}

std::string roles_of(const std::vector<Member>& members) {
  std::string text;
  for (const Member& member : members)
    text += std::to_string(server_number(member.id)) + (member.role == Role::voter ? "v" : "o");
  return text;
}

TEST(ZooMembers, AChangeKeepsServersThatHaveNoClientPort) {
  EXPECT_EQ(
      to_string(after_change(three_servers(), {.joining = " 4 = [::1]:5:6:observer;7", .leaving = "1, 2,9"})
                    .value()),
      "server.3=c:1:2:participant\nserver.4=[::1]:5:6:observer;0.0.0.0:7");
}

TEST(ZooMembers, AWrongChangeIsRefusedWithItsCause) {
  const std::vector<std::pair<ServerChange, std::string>> wrong = {
      {{.joining = "server.4=d:1:2"}, "lacks its client port"},
      {{.joining = "server.4=a:1:2;3"}, "two servers have the address a:1"},
      {{.joining = "server.4=0.0.0.0:1:2;3"}, "can not be reached"},
      {{.joining = "server.=d:1:2;3"}, "must be like"},
      {{.joining = "server.4294967297=d:1:2;3"}, "must be like"},
      {{.joining = "="}, "must be like"},
      {{.leaving = "one"}, "not the number"},
      {{.leaving = "1,2,3"}, "no server with a vote"},
      {{.all = "server.1=a:1:2:observer"}, "no server with a vote"}};
  for (const auto& [change, cause] : wrong) {
    const auto after = after_change(three_servers(), change);
    EXPECT_THAT(after ? "taken" : after.error(), testing::HasSubstr(cause));
  }
}

TEST(ZooMembers, ANewServerObservesUntilItIsConnected) {
  const ZooServers wanted = after_change(three_servers(), {.joining = "4=d:1:2;3", .leaving = "1"}).value();
  const auto first = next_members(three_members(), wanted, {.connected = {1, 2}});
  EXPECT_EQ(roles_of(first), "1v2v3v4o");
  EXPECT_EQ(next_members(first, wanted, {.connected = {1, 2}}), first);
  EXPECT_EQ(roles_of(next_members(first, wanted, {.connected = {2, 3}})), "2v3v4o");
  EXPECT_EQ(roles_of(next_members(first, wanted, {.connected = {1, 2, 4}})), "2v3v4v");
}

TEST(ZooMembers, AServerThatLostItsDiskGetsANewIdOnce) {
  const Circumstances now{.connected = {1, 2}, .tickets = {{2, "outdated"}, {3, "t"}}};
  const auto next = next_members(three_members(), three_servers(), now);
  EXPECT_EQ(roles_of(next), "1v2v3o");
  EXPECT_NE(next.back().id, NodeId(3));
  EXPECT_TRUE(is_made_for(next.back(), 3, "t"));
  EXPECT_FALSE(is_made_for(next.back(), 3, "u"));
  EXPECT_EQ(next_members(next, three_servers(), now), next);
}

TEST(ZooMembers, IdsGrowEvenIfTheRemovedOnesAreForgotten) {
  auto members = three_members();
  for (const char* ticket : {"a", "b", "c"}) {
    const NodeId before = members.back().id;
    members = next_members(members, three_servers(), {.connected = {1, 2}, .tickets = {{3, ticket}}});
    EXPECT_GT(members.back().id, before);
  }
  members.back().id = NodeId((std::uint64_t{0xffff} << 32U) + 3);
  EXPECT_EQ(roles_of(next_members(members, three_servers(), {.connected = {1, 2}, .tickets = {{3, "d"}}})),
            "1v2v3o");
}

TEST(ZooMembers, ANumberIsUsedAgainUnderANewId) {
  const NodeId again = id_of_server(3, [](NodeId id) { return id == NodeId(3); });
  EXPECT_NE(again, NodeId(3));
  EXPECT_EQ(server_number(again), 3U);
}

TEST(ZooMembers, MembersWithoutALineGetTwoDifferentPorts) {
  EXPECT_EQ(to_string(as_servers(three_members(), {})), to_string(three_servers()));
}

}  // namespace
}  // namespace quorate::server
