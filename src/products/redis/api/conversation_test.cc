#include <gmock/gmock.h>

#include "redis/api/test_support.h"

namespace quorate::api::redis {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

std::string repeated(const std::string& text, std::size_t times) {
  std::string all;
  while (times-- != 0) all += text;
  return all;
}

TEST(RedisConversation, APipelineIsOneBatchAndItsRepliesKeepTheirOrder) {
  TestClient client;
  client.send("set a 1\nping\nselect 1\nget a\nmulti\nincr a\nexec\nhello 9\nselect 0\nincr a\n");
  EXPECT_EQ(client.got, "");
  client.send("get a\n");
  ASSERT_EQ(client.backend.asked.size(), 1U);
  EXPECT_EQ(client.backend.asked[0].batch.requests.size(), 4U);
  client.backend.answer();
  EXPECT_FALSE(client.backend.asked.at(0).writes);
  EXPECT_EQ(client.finish(),
            "+OK\r\n+PONG\r\n+OK\r\n$-1\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"
            "-NOPROTO unsupported protocol version\r\n+OK\r\n:2\r\n$1\r\n2\r\n");
}

TEST(RedisConversation, ASlowReadStaysOutOfTheLogAndInfoWaitsForWhatIsInFront) {
  TestClient client;
  client.send("set a 1\nkeys *\nset b 1\ninfo keyspace\n");
  for (const bool writes : {true, false, true}) {
    EXPECT_EQ(client.backend.asked.at(0).writes, writes);
    client.backend.answer();
  }
  EXPECT_THAT(client.finish(), HasSubstr("db0:keys=2,"));
}

TEST(RedisConversation, AFailureTellsWhetherTheCommandMayHaveHappened) {
  TestClient client;
  client.send("incr a\nping\nincr a\n");
  client.backend.answer(replica::Failure::timed_out);
  EXPECT_THAT(client.finish(), testing::MatchesRegex("-UNCERTAIN[^\n]*\n\\+PONG\r\n-UNCERTAIN[^\n]*\n"));
  client.send("incr a\n");
  client.backend.answer(replica::Failure::no_leader);
  EXPECT_THAT(client.finish(), StartsWith("-CLUSTERDOWN"));
}

TEST(RedisConversation, ATransactionBehindAWatchThatFailedIsNotExecuted) {
  TestClient client;
  client.send("watch a\nmulti\nset a 1\nexec\nexists a\n");
  client.backend.answer(replica::Failure::no_leader);
  EXPECT_THAT(client.finish(), EndsWith("+QUEUED\r\n*-1\r\n:0\r\n"));
}

TEST(RedisConversation, WhatIsTooLargeIsRefusedAndTheConnectionGoesOn) {
  TestClient client({.password = "", .max_request_bytes = 1024});
  const std::string value(600, 'v');
  EXPECT_THAT(client.say("*3\r\n$3\r\nset\r\n$1\r\na\r\n$1200\r\n" + value + value + "\r\nping\n"),
              EndsWith("(max_request_bytes)\r\n+PONG\r\n"));
  EXPECT_THAT(client.say("multi\n" + repeated("set a " + value + "\n", 2) + "exec\n"),
              HasSubstr("-EXECABORT"));
  EXPECT_EQ(client.say("exists a\n"), ":0\r\n");
}

TEST(RedisConversation, ATransactionIsBoundedWithItsWatchedKeys) {
  TestClient client({.password = "", .max_request_bytes = 1024});
  const std::string set = "set k " + std::string(400, 'v') + "\n";
  EXPECT_THAT(client.say("multi\n" + repeated(set, 2) + "exec\n"), EndsWith("*2\r\n+OK\r\n+OK\r\n"));
  for (const std::string& too_much : {"multi\n" + set, "watch " + std::string(400, 'w') + "\nmulti\n"}) {
    const std::string replies = client.say("del k\n" + too_much + repeated(set, 2) + "exec\nexists k\n");
    EXPECT_THAT(replies, HasSubstr("a transaction may have at most 1024 bytes"));
    EXPECT_THAT(replies, EndsWith("because of previous errors.\r\n:0\r\n"));
  }
}

TEST(RedisConversation, AClientThatDoesNotReadIsNotHeardUntilItDoes) {
  http::Limits limits;
  limits.max_queued_output = 10'000;
  TestClient client({}, limits);
  client.say("setrange a 99999 v\n");
  client.reads = false;
  EXPECT_EQ(client.say(repeated("get a\n", 50) + repeated("ping\n", 100'000)), "");
  EXPECT_TRUE(client.paused);
  EXPECT_LT(client.port.backlog->bytes, 2'000'000U);
  client.reads = true;
  client.connection->drained();
  EXPECT_EQ(client.finish().size(), 50 * 100'011 + 700'000U);
  EXPECT_FALSE(client.paused);
  EXPECT_EQ(client.port.backlog->bytes, 0U);
}

TEST(RedisConversation, LargeCommandsThatArriveTogetherAreBounded) {
  http::Limits limits;
  limits.max_arriving = 1'000'000;
  TestClient client({}, limits);
  EXPECT_THAT(client.say("*2\r\n$3\r\nget\r\n$1400000\r\n" + std::string(1'200'000, 'k')),
              HasSubstr("arriving"));
  EXPECT_TRUE(client.connection->closed());
}

TEST(RedisConversation, WhatWasSentBeforeTheEndOfInputIsAnswered) {
  TestClient client;
  client.send("incr a\nwatch a\nincr a\ntime\necho last\nincr");
  client.connection->lost();
  EXPECT_THAT(client.finish(), testing::AllOf(StartsWith(":1\r\n+OK\r\n:2\r\n"), EndsWith("last\r\n")));
  EXPECT_TRUE(client.connection->closed());
}

TEST(RedisConversation, ABrowserIsDroppedBeforeItsBodyIsHeard) {
  for (const char* head : {"POST / HTTP/1.1\r\n", "PUT / HTTP/1.1\r\nHost: localhost\r\n"}) {
    TestClient client;
    EXPECT_EQ(client.say(head + std::string("\r\nset a 1\r\n")), "");
    EXPECT_TRUE(client.connection->closed());
    EXPECT_EQ(client.backend.state().keys(), 0U);
  }
}

TEST(RedisConversation, WithoutThePasswordNothingIsToldOrDone) {
  TestClient client({.password = "secret"});
  for (const char* line : {"get a\n", "ping\n", "info\n", "hello 3\n", "multi\n", "quorate snapshot\n"})
    EXPECT_THAT(client.say(line), StartsWith("-NOAUTH")) << line;
  for (const char* line : {"auth secre\n", "auth other secret\n", "hello 3 auth default ''\n"})
    EXPECT_THAT(client.say(line), StartsWith("-WRONGPASS")) << line;
  EXPECT_THAT(client.say("hello 3 auth default secret\nget a\n"), EndsWith("_\r\n"));
  EXPECT_THAT(client.say("reset\nget a\n"), HasSubstr("-NOAUTH"));
}

}  // namespace
}  // namespace quorate::api::redis
