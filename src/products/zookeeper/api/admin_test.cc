// The four-letter words, and the same as pages.
#include "zookeeper/api/admin.h"

#include <gmock/gmock.h>

#include "zookeeper/api/testing/scripted.h"
#include "zookeeper/api/words.h"

namespace quorate::api::zookeeper {
namespace {

using ::testing::HasSubstr;
using testing::Served;
using ::testing::StartsWith;
using testing::WireClient;

std::string ask_word(Served& served, std::string_view word) {
  WireClient client(served);
  client.raw().write(word);
  EXPECT_TRUE(client.raw().until_closed());
  return client.raw().received();
}

TEST(ZookeeperWords, TellOfTheServer) {
  Served served;
  WireClient client(served);
  client.open(7);
  EXPECT_EQ(ask_word(served, "ruok"), "imok");
  const auto srvr = ask_word(served, "srvr\n");  // as `echo srvr | nc` sends it
  EXPECT_THAT(srvr, StartsWith("Zookeeper version: 3."));
  EXPECT_THAT(srvr, HasSubstr("\nZxid: 0x2\nMode: follower\nNode count: 5\n"));
  EXPECT_THAT(ask_word(served, "mntr"), HasSubstr("\nzk_server_state\tfollower\n"));
  EXPECT_THAT(ask_word(served, "mntr"), HasSubstr("\nzk_znode_count\t5\n"));
  EXPECT_THAT(ask_word(served, "cons"), HasSubstr("sid=0x7,lop=SESS"));
  EXPECT_THAT(ask_word(served, "dump"), HasSubstr("0x7:\n\t/mine\n"));
  EXPECT_EQ(ask_word(served, "wchc"), "0x7\n\t/a\n\t/b\n\n");
  EXPECT_EQ(ask_word(served, "wchp"), "/a\n\t0x7\n/b\n\t0x7\n\n");
  EXPECT_THAT(ask_word(served, "conf"), HasSubstr("\nmaxSessionTimeout=40000\n"));
  EXPECT_EQ(ask_word(served, "isro"), "rw");
}

TEST(ZookeeperWords, AreAnsweredWithoutALeader) {
  Served served;
  served.node.role = Role::looking;
  EXPECT_EQ(ask_word(served, "ruok"), "imok");
  EXPECT_EQ(ask_word(served, "isro"), "null");
  EXPECT_EQ(ask_word(served, "stat"), std::string(not_serving) + "\n");
}

TEST(ZookeeperWords, OnlyThoseOfTheListAreAnswered) {
  Served served({.words = {"srvr"}});
  EXPECT_THAT(ask_word(served, "srvr"), HasSubstr("Mode:"));
  EXPECT_EQ(ask_word(served, "ruok"), "ruok is not executed because it is not in the whitelist.\n");
}

TEST(ZookeeperWords, ArePagesToo) {
  Served served;
  AdminPages pages(served.port);
  http::Listener listener(served.io, pages);
  ASSERT_TRUE(listener.listen("127.0.0.1", 0));
  const auto fetch = [&](const std::string& path) {
    http::testing::RawClient client(served.io, listener.port());
    client.write("GET " + path + " HTTP/1.1\r\nhost: t\r\nconnection: close\r\n\r\n");
    EXPECT_TRUE(client.until_closed());
    return client.received();
  };
  EXPECT_THAT(fetch("/commands"), HasSubstr("/commands/monitor"));
  EXPECT_THAT(fetch("/commands/srvr"), HasSubstr(R"("server_state" : "follower")"));
  EXPECT_THAT(fetch("/commands/monitor"), HasSubstr(R"("znode_count" : 5)"));
  EXPECT_THAT(fetch("/commands/leader"), HasSubstr("{\n  \"is_leader\" : false,\n  \"leader_id\" : 3,"));
  EXPECT_THAT(fetch("/commands/nothing"),
              ::testing::AllOf(StartsWith("HTTP/1.1 404"), HasSubstr("Unknown command: nothing")));
  EXPECT_THAT(fetch("/commandsruok"), StartsWith("HTTP/1.1 404"));
  EXPECT_THAT(fetch("/metrics"), HasSubstr("\nznode_count 5\n"));
  served.node.role = Role::looking;
  EXPECT_THAT(fetch("/commands/ruok"), ::testing::AllOf(StartsWith("HTTP/1.1 503"), HasSubstr(not_serving)));
  EXPECT_THAT(fetch("/commands/envi"), HasSubstr("zookeeper.version"));
}

TEST(ZookeeperWords, LargeSumsKeepAllTheirDigits) {
  testing::Served served;
  served.port.counts.updates.note(1234.5678);
  const std::string numbers = ask_word(served, "mntr");
  EXPECT_THAT(numbers, HasSubstr("\nzk_sum_updatelatency\t1234568\n"));
  EXPECT_THAT(numbers, HasSubstr("\nzk_avg_updatelatency\t1234567.8\n"));
  EXPECT_THAT(numbers, HasSubstr("\nzk_p99_updatelatency\t1234567\n"));
  EXPECT_THAT(numbers, HasSubstr("\nzk_local_sessions\t0\n"));
  EXPECT_THAT(numbers, HasSubstr("\nzk_avg_readlatency\t0.0\n"));
}

}  // namespace
}  // namespace quorate::api::zookeeper
