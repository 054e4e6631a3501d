#include <gtest/gtest.h>

#include "zookeeper/model/quotas.h"
#include "zookeeper/model/test_support.h"

namespace quorate::models::znode {
namespace {

struct Quota : testing::Test {
  void limit(const std::string& subject, std::string_view text) {
    std::string path = "/zookeeper/quota";
    for (std::size_t end = 1; end != 0;) {
      end = subject.find('/', end) + 1;
      replica.create(path + (end == 0 ? subject : subject.substr(0, end - 1)));
    }
    EXPECT_EQ(replica.create(path + subject + "/zookeeper_limits", text).error, Error::ok);
    EXPECT_EQ(replica.create(path + subject + "/zookeeper_stats", "count=-1,bytes=-1").error, Error::ok);
  }
  std::string counted(const std::string& subject) {
    return replica.data("/zookeeper/quota" + subject + "/zookeeper_stats").value_or("");
  }
  test::Replica replica;
};

TEST_F(Quota, WhatIsThereIsCountedAndWhatComesAndGoes) {
  replica.create("/a", "12");
  replica.create("/a/b", "345");
  replica.create("/ab", "6");
  limit("/a", "count=2,bytes=-1");
  EXPECT_EQ(counted("/a"), "count=2,bytes=5");
  const Stat stats = *replica.stat("/zookeeper/quota/a/zookeeper_stats");
  replica.create("/a/c", "78");  // limits of the soft kind only count
  replica.set("/a/b", "");
  EXPECT_EQ(counted("/a"), "count=3,bytes=4");
  EXPECT_EQ(replica.stat("/zookeeper/quota/a/zookeeper_stats")->version, stats.version);
  replica.remove("/a/c");
  EXPECT_EQ(counted("/a"), "count=2,bytes=2");
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

TEST_F(Quota, TheDeepestLimitCounts) {
  replica.create("/a");
  replica.create("/a/b");
  limit("/a", "count=9,bytes=-1");
  limit("/a/b", "count=9,bytes=-1");
  replica.create("/a/b/c");
  replica.create("/a/d");
  EXPECT_EQ(counted("/a"), "count=3,bytes=0");
  EXPECT_EQ(counted("/a/b"), "count=2,bytes=0");
  replica.remove("/zookeeper/quota/a/b/zookeeper_limits");
  replica.reopen();
  replica.create("/a/b/e");
  EXPECT_EQ(counted("/a"), "count=4,bytes=0");
}

TEST_F(Quota, HardLimitsHoldWhereTheyAreEnforced) {
  replica.create("/a");
  limit("/a", "count=-1,bytes=-1=;byteHardLimit=5;countHardLimit=2");
  replica.enforce_quota = true;
  EXPECT_EQ(replica.create("/a/b", "123456").error, Error::quota_exceeded);
  EXPECT_EQ(replica.create("/a/b", "12345").error, Error::ok);
  EXPECT_EQ(replica.create("/a/c").error, Error::quota_exceeded);
  EXPECT_EQ(replica.set("/a", "1"), Error::quota_exceeded);
  EXPECT_EQ(replica.set("/a/b", "1"), Error::ok);
  replica.enforce_quota = false;
  EXPECT_EQ(replica.create("/a/c").error, Error::ok);
}

TEST_F(Quota, WhatCanNotBeReadIsRefused) {
  replica.create("/zookeeper/quota/a");
  EXPECT_EQ(replica.create("/zookeeper/quota/a/zookeeper_limits", "many").error, Error::bad_arguments);
  EXPECT_EQ(replica.create("/zookeeper/quota/a/zookeeper_limits", "count=x").error, Error::bad_arguments);
  EXPECT_EQ(replica.create("/zookeeper/quota/zookeeper_limits", "").error, Error::ok);  // of nothing: a node
}

TEST(QuotaText, NumbersBesideTheFirstTwoStandBehindASecondEqualsSign) {
  const auto text = QuotaText::parse("count=4,bytes=5=;countHardLimit=10;byteHardLimit=9");
  ASSERT_TRUE(text);
  EXPECT_EQ(text->get("bytes"), 5);
  EXPECT_EQ(text->get("other"), -1);
  EXPECT_EQ(text->text(), "count=4,bytes=5=;byteHardLimit=9;countHardLimit=10");
  EXPECT_EQ(QuotaText().text(), "count=-1,bytes=-1");
}

}  // namespace
}  // namespace quorate::models::znode
