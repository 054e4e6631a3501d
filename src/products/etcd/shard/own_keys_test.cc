// Transactions across two keyspaces that have no shards.
#include <gmock/gmock.h>

#include "etcd/shard/testing/requests.h"
#include "etcd/shard/testing/world.h"

namespace quorate::shard::testing {
namespace {

class WithoutShards : public ::testing::Test {
 protected:
  using Holding = Transactions::Holding;

  void TearDown() override { EXPECT_EQ(world.audit(), ""); }
  Node& node(std::size_t keyspace, std::size_t index = 0) { return *world.keyspaces[keyspace]->nodes[index]; }
  static pb::TxnRequest putting(const std::string& value, LeaseId lease = 0) {
    pb::TxnRequest txn;
    *txn.add_success()->mutable_request_put() = put_of("k", value, lease);
    return txn;
  }
  Result run(std::size_t keyspace, const Bytes& command) {
    return world.await(node(keyspace, 1).execute(command));
  }
  std::string value(std::size_t keyspace) {
    const Result read = world.await(node(keyspace, 2).read(range_of("k")));
    const auto response = response_in<pb::RangeResponse>(read.body);
    return read.error != Error::none ? "no answer"
           : response.kvs().empty()  ? "absent"
                                     : response.kvs(0).value();
  }
  // Gives what the client says to commit.
  Transactions::Conclusion hold_both(const pb::TxnRequest& txn, const std::string& secret = "secret") {
    first = world.await(node(0).gateway->hold({}, txn, secret, std::nullopt)).value();
    second = world.await(node(1).gateway->hold({}, txn, secret, Foreign{1, first.revision})).value();
    return {secret, true, first.compares_hold && second.compares_hold, {{2, second.revision}}};
  }
  Clerk::Written conclude(std::size_t keyspace, const Transactions::Conclusion& conclusion) {
    return world.await(node(keyspace).gateway->transactions().conclude(conclusion));
  }

  World world{1, 2};
  Holding first;
  Holding second;
};

TEST_F(WithoutShards, OnlyACommitUsesARevision) {
  const Revision before = node(0).root().revision();
  const etcd::WatchId watcher = node(1, 2).watches().add({"k"}, nullptr);
  Transactions::Conclusion conclusion = hold_both(putting("lost"));
  conclusion.commit = false;
  for (const std::size_t keyspace : {0U, 1U}) EXPECT_FALSE(conclude(keyspace, conclusion));
  conclusion = hold_both(putting("v"), "another");
  for (const std::size_t keyspace : {0U, 1U}) {
    EXPECT_EQ(conclude(keyspace, conclusion).value().revision, before + 1);
    EXPECT_EQ(value(keyspace), "v");
    EXPECT_FALSE(node(keyspace).root().sharded());
    EXPECT_THAT(node(keyspace).model().relies_on(), ::testing::ElementsAre("shards"));
  }
  EXPECT_THAT(node(1, 2).watches().poll(watcher, SIZE_MAX).revisions, ::testing::ElementsAre(before + 1));
}

TEST_F(WithoutShards, AComparisonInOneChoosesTheBranchOfBoth) {
  run(0, command_of(etcd::Op::put, put_of("k", "there")));
  pb::TxnRequest txn = putting("no such lease", 7);
  txn.add_compare()->set_key("k");  // its version is 0
  *txn.add_failure()->mutable_request_txn() = putting("else");
  const auto conclusion = hold_both(txn);
  EXPECT_TRUE(!first.compares_hold && second.compares_hold);
  EXPECT_EQ(second.on_success, Error::lease_not_found);
  EXPECT_EQ(second.on_failure, Error::none);
  for (const std::size_t keyspace : {0U, 1U}) {
    const auto response = response_in<pb::TxnResponse>(conclude(keyspace, conclusion).value().body);
    EXPECT_TRUE(!response.succeeded() && response.responses(0).response_txn().succeeded());
    EXPECT_EQ(value(keyspace), "else");
  }
}

TEST_F(WithoutShards, ATransactionThatNamesNoKeyLeavesNoTrace) {
  pb::TxnRequest txn;
  txn.add_success()->mutable_request_txn();
  EXPECT_EQ(world.await(node(0).gateway->transactions().admit({}, txn)).error, Error::refused);
  EXPECT_FALSE(world.await(node(0).gateway->hold({}, txn, "secret", std::nullopt)));
  EXPECT_TRUE(node(0).root().untouched());
}

TEST_F(WithoutShards, AClientThatIsGoneHoldsNobodyForLong) {
  hold_both(putting("lost"));
  const Instant begun = world.now;
  EXPECT_EQ(run(1, command_of(etcd::Op::put, put_of("k", "mine"))).error, Error::none);
  EXPECT_EQ(value(0), "absent");
  EXPECT_EQ(value(1), "mine");
  EXPECT_LT(world.now - begun, world.settings.timeout);
}

// While the first keyspace is away, the second can not know the outcome. So nothing may change under its
// vote.
TEST_F(WithoutShards, APledgeOutlastsCrashesALeaseAndAnAlarm) {
  for (const std::size_t keyspace : {0U, 1U}) run(keyspace, grant_of(1, 2));
  const auto conclusion = hold_both(putting("v", 1));
  world.keyspaces[1]->root->has_quorum = false;
  ASSERT_TRUE(conclude(0, conclusion));
  world.keyspaces[0]->root->has_quorum = false;
  for (const std::size_t keyspace : {0U, 1U}) {
    for (std::size_t i = 0; i < Group::replicas; ++i) node(keyspace, i).crash(), node(keyspace, i).start();
  }
  world.run_for(50ms);
  world.keyspaces[1]->root->has_quorum = true;
  const etcd::WatchId watcher = node(1).watches().add({"k"}, nullptr);
  EXPECT_EQ(value(1), "no answer");
  for (const Bytes& command :
       {command_of(etcd::Op::put, put_of("k", "w")), revocation_of(1), compaction_of(1)})
    EXPECT_THAT(run(1, command).body.str(), ::testing::EndsWith("nothing was written"));
  pb::AlarmRequest alarm;
  alarm.set_action(pb::AlarmRequest::ACTIVATE);
  alarm.set_alarm(pb::NOSPACE);
  ASSERT_EQ(run(1, command_of(etcd::Op::alarm, alarm)).error, Error::none);
  world.keyspaces[0]->root->has_quorum = true;
  world.run_for(10s);
  EXPECT_EQ(node(1).watches().poll(watcher, SIZE_MAX).events.size(), 2U) << "the put, then the lease's end";
  EXPECT_TRUE(node(0).root().transactions().empty() && node(1).root().transactions().empty());
}

TEST_F(WithoutShards, NobodyStarvesOnAHotKeyAndTheFirstShardsComeMeanwhile) {
  bool busy = true;
  std::vector<int> commits(6);
  int tries = 0;
  const auto transact = [&](std::size_t client) -> Future<Nothing> {
    Gateway& one = *node(0, client % 3).gateway;
    Gateway& other = *node(1, client / 2).gateway;
    const pb::TxnRequest txn = putting("v");
    while (busy) {
      const std::string secret = std::to_string(++tries);
      const auto led = co_await one.hold(Who(), txn, secret, std::nullopt);
      const std::optional<Foreign> leader = Foreign{1, led.value().revision};
      const auto following = co_await other.hold(Who(), txn, secret, leader);
      const Transactions::Conclusion conclusion{secret, true, true, {{2, following.value().revision}}};
      const auto written = co_await one.transactions().conclude(conclusion);
      co_await other.transactions().conclude(conclusion);
      commits[client] += written ? 1 : 0;
    }
    co_return Nothing();
  };
  std::vector<Future<Nothing>> clients;
  for (std::size_t i = 0; i < commits.size(); ++i) clients.push_back(transact(i));
  for (std::size_t i = 0; i < 10; ++i) {
    const Instant begun = world.now;
    EXPECT_EQ(run(i % 2, command_of(etcd::Op::put, put_of("k", "v"))).error, Error::none);
    EXPECT_EQ(value(i % 2), "v");
    EXPECT_LT(world.now - begun, world.settings.patience);
  }
  EXPECT_LE(std::ranges::max(commits) - std::ranges::min(commits), 1);
  for (const std::size_t keyspace : {0U, 1U})
    EXPECT_EQ(world.await(node(keyspace).gateway->split({"m"})), "");
  world.run_for(200ms);
  busy = false;
  world.await(all_of(std::move(clients)));
  for (const std::size_t keyspace : {0U, 1U}) {
    const Result read = world.await(node(keyspace).read(range_of("k")));
    EXPECT_EQ(response_in<pb::RangeResponse>(read.body).kvs(0).version(), tries + 5) << "none was aborted";
  }
}

}  // namespace
}  // namespace quorate::shard::testing
