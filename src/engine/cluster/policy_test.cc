#include "cluster/policy.h"

#include <gmock/gmock.h>

#include "cluster/copy.h"
#include "cluster/test_pool.h"

namespace quorate::cluster {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

void upgrade_node(TestPool& pool, std::uint64_t number, const Policy& configured = {}) {
  Machine machine = pool.atlas.node(NodeId(number))->machine;
  note_policy(machine, configured);
  pool.must(Describe{NodeId(number), machine});
}

TEST(PoolPolicy, IsRefusedUntilEveryNodeKnowsTheCommand) {
  TestPool pool("ab");
  upgrade_node(pool, 1);
  EXPECT_THAT(pool.ask(SetPolicy{Admits::token}), HasSubstr("node n2 is not known to run release 0.4"));
  EXPECT_FALSE(has_stored_policy(pool.atlas));
  upgrade_node(pool, 2);
  pool.must(SetPolicy{Admits::token});
  EXPECT_EQ(stored_policy(pool.atlas)->admits, Admits::token);
}

TEST(PoolPolicy, AddsAndRemovesEntriesAndRefusesMalformedOnes) {
  TestPool pool("a");
  upgrade_node(pool, 1);
  pool.must(SetPolicy{.allow = {"cn:a node", "host:n1"}, .revoke = {"1F", "2@0123abcd"}});
  pool.must(SetPolicy{.disallow = {"host:n1"}, .unrevoke = {"1F"}});
  const Policy expected{Admits::certificate, {"cn:a node"}, {"2@0123abcd"}};
  EXPECT_EQ(stored_policy(pool.atlas), expected);
  for (const SetPolicy& bad :
       {SetPolicy{.allow = {"n1"}}, SetPolicy{.allow = {"cn:"}}, SetPolicy{.disallow = {"cn:other"}},
        SetPolicy{.revoke = {"xyz"}}, SetPolicy{.revoke = {"01"}}, SetPolicy{.revoke = {"1@"}},
        SetPolicy{.unrevoke = {"1F"}}, SetPolicy{static_cast<Admits>(3)}})
    EXPECT_NE(pool.ask(bad), "");
  EXPECT_EQ(stored_policy(pool.atlas), expected);
}

TEST(PoolPolicy, GathersWhatTheConfigurationsOfAllNodesDemand) {
  TestPool pool("ab");
  upgrade_node(pool, 1, {Admits::certificate, {"cn:100% a node é"}, {"1F@0123abcd"}});
  upgrade_node(pool, 2, {Admits::token, {"host:n2"}, {}});
  const Policy all = configured_policy(pool.atlas);
  EXPECT_EQ(all.admits, Admits::token);
  EXPECT_THAT(all.names, ElementsAre("cn:100% a node é", "host:n2"));
  EXPECT_THAT(all.revoked, ElementsAre("1F@0123abcd"));
  EXPECT_FALSE(has_stored_policy(pool.atlas));
  upgrade_node(pool, 1);
  EXPECT_THAT(configured_policy(pool.atlas).names, ElementsAre("host:n2"));
}

TEST(PoolPolicy, SurvivesTheStoredFormWithARecordThatEarlierReleasesRefuse) {
  TestPool pool("a");
  upgrade_node(pool, 1);
  std::map<RecordKey, Bytes> records;
  const auto store = [&] {
    Atlas().store(pool.atlas.since(0),
                  [&](const std::string& key, Bytes value) { records[key] = std::move(value); });
  };
  store();
  EXPECT_FALSE(records.contains("policy"));
  pool.must(SetPolicy{Admits::nobody});
  store();
  EXPECT_TRUE(records.contains("policy"));
  EXPECT_EQ(stored_policy(read_copy(records).value())->admits, Admits::nobody);
}

}  // namespace
}  // namespace quorate::cluster
