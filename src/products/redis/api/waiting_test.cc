#include <gmock/gmock.h>

#include "redis/api/test_support.h"

namespace quorate::api::redis {
namespace {

TEST(RedisWaiting, AnElementThatComesBeforeTheAnswerToAnAttemptIsNotMissed) {
  TestClient client;
  client.send("blpop q 0\nping\n");
  TestBackend::Asked attempt = std::move(client.backend.asked.at(0));
  client.backend.asked.clear();
  const Bytes nothing = client.backend.redis.apply(encode(attempt.batch));
  client.backend.redis.say({"rpush", "q", "job"});
  attempt.done(models::redis::decode_result(nothing));
  EXPECT_EQ(client.finish(), "*2\r\n$1\r\nq\r\n$3\r\njob\r\n+PONG\r\n");
}

TEST(RedisWaiting, AClientThatHasGoneTakesNothingAndLeavesItsPlace) {
  TestClient client;
  const auto first = client.connect();
  first->received("blpop q 0\nblpop q 0\n");
  EXPECT_EQ(client.finish() + client.say("brpop other q 0\n"), "");
  first->lost();
  client.backend.redis.say({"rpush", "q", "job"});
  EXPECT_EQ(client.finish(), "*2\r\n$1\r\nq\r\n$3\r\njob\r\n");
  EXPECT_EQ(client.backend.state().bytes, 0U);
}

TEST(RedisWaiting, ASubscriberThatMayHaveMissedMessagesIsDisconnected) {
  TestClient client;
  client.say("subscribe news\n");
  client.backend.redis.model.open(*client.backend.redis.engine);
  client.turn();
  EXPECT_TRUE(client.connection->closed());
}

TEST(RedisUpgrade, NothingNewIsLoggedWhileAMemberLacksIt) {
  TestClient client;
  client.backend.upgraded = std::unexpected("node 3 lacks it");
  for (const char* line :
       {"lpush q x\n", "eval x 0\n", "publish a b\n", "config set notify-keyspace-events KEA\n"})
    EXPECT_THAT(client.say(line), testing::HasSubstr("node 3 lacks it"));
  EXPECT_THAT(client.say("multi\nset k v\nzadd z 1 m\nexec\n"), testing::HasSubstr("EXECABORT"));
  EXPECT_THAT(client.say("counted-publish a b 1\n"), testing::HasSubstr("unknown command"));
  EXPECT_EQ(client.say("set k v\n"), "+OK\r\n");
  EXPECT_THAT(client.backend.redis.model.relies_on(), testing::IsEmpty());
}

}  // namespace
}  // namespace quorate::api::redis
