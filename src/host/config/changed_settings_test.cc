#include "config/changed_settings.h"

#include <cstdlib>

#include <gmock/gmock.h>

#include "config/declared_settings.h"
#include "config/paths.h"

namespace quorate::server {
namespace {

std::expected<Config, std::string> file_with_model(const std::string& model, const std::string& more = "") {
  return parse_config(
      "[node]\nid = 1\ndata = \"d\"\n[[keyspace]]\nname = \"k\"\nlisten = \"127.0.0.1:9\"\nmodel = \"" +
          model + "\"\n" + more,
      "q.toml", {"raft"}, {model});
}

Keyspace keyspace_with_model(const std::string& model, const std::string& more = "") {
  return file_with_model(model, more).value().keyspaces.at(0);
}

TEST(DeclaredSettings, EveryModelHasAQuotaAndRefusesTheKeysOfOthers) {
  for (const std::string model : {"etcd", "zookeeper", "consul", "redis", "ethereum"}) {
    EXPECT_EQ(keyspace_with_model(model, "quota = \"3MiB\"").quota, 3U << 20U) << model;
    EXPECT_EQ(file_with_model(model, "shards = 2").has_value(), model == "etcd") << model;
    EXPECT_EQ(file_with_model(model, "redis.maxclients = 2").has_value(), model == "redis") << model;
  }
  EXPECT_THAT(file_with_model("redis", "gateway = true").error(),
              testing::StartsWith("q.toml:8: keyspace.gateway: is not for"));
}

TEST(DeclaredSettings, AKeyThatRelease03IgnoredStillStartsAndIsNamed) {
  EXPECT_THAT(file_with_model("zookeeper", "bcrypt_cost = 5").value().warnings,
              testing::ElementsAre(testing::StartsWith("q.toml:8: keyspace.bcrypt_cost: has no effect")));
  EXPECT_EQ(keyspace_with_model("zookeeper", "max_request_bytes = 5000").zookeeper.max_request_bytes, 5000U);
}

TEST(DeclaredSettings, TheClosestRowCounts) {
  EXPECT_EQ(how_it_applies("ethereum", "ethereum.admin_token"), Applies::reconnect);
  EXPECT_EQ(how_it_applies("ethereum", "ethereum.genesis"), Applies::restart);
  EXPECT_EQ(how_it_applies("consul", "consul.dns.node_ttl"), Applies::reconnect);
  EXPECT_EQ(how_it_applies("consul", "consul.dns_port"), Applies::restart);
  EXPECT_EQ(how_it_applies("etcd", "heartbeat"), Applies::restart);
}

TEST(ChangedSettings, OnlyTheNamedSettingsChange) {
  Keyspace before = keyspace_with_model(
      "zookeeper", "quota = \"3MiB\"\nmax_request_bytes = 7000\nzookeeper.skip_acl = true");
  before.client_urls = {"http://chosen:5"};
  const Keyspace after = with_changes(before, {{"quota", ""}, {"zookeeper.tick_time", "1m30s"}}).value();
  EXPECT_EQ(after.quota, 0U);
  EXPECT_EQ(after.zookeeper.tick, 90s);
  EXPECT_TRUE(after.zookeeper.skip_acl);
  EXPECT_EQ(after.max_request_bytes, 7000U);
  EXPECT_EQ(after.client_urls, before.client_urls);
  EXPECT_THAT(differing_keys(before, after), testing::ElementsAre("quota", "zookeeper.tick_time"));
  EXPECT_THAT(with_changes(before, {{"quota", "lots"}}).error(), testing::HasSubstr("must be a size"));
}

TEST(ChangedSettings, TlsChangesTheSchemeOfTheAddresses) {
  const Keyspace on =
      with_changes(keyspace_with_model("redis"), {{"tls.certificate", "/c"}, {"tls.key", "/k"}}).value();
  EXPECT_THAT(on.client_urls, testing::ElementsAre("https://127.0.0.1:9"));
  EXPECT_TRUE(on.listen.at(0).tls);
  const Keyspace off = with_changes(on, {{"tls", "false"}}).value();
  EXPECT_FALSE(off.tls || off.listen.at(0).tls);
}

TEST(ChangedSettings, AReloadLeavesWhatNeedsARestart) {
  const Keyspace wanted = keyspace_with_model("etcd", "max_txn_ops = 9\nheartbeat = \"10ms\"");
  const Keyspace now = with_live_settings(keyspace_with_model("etcd"), wanted);
  EXPECT_EQ(now.max_txn_ops, 9U);
  EXPECT_EQ(now.heartbeat, Keyspace().heartbeat);
  EXPECT_THAT(differing_keys(now, wanted), testing::ElementsAre("heartbeat"));
}

TEST(Paths, TheHomeDirectoryIsExpandedOrRefused) {
  ASSERT_EQ(::setenv("HOME", "/some/home", 1), 0);
  EXPECT_EQ(expand_home("~/data").value(), "/some/home/data");
  EXPECT_EQ(expand_home("data/~").value(), "data/~");
  EXPECT_THAT(file_with_model("redis", "redis.password_file = \"~bob/p\"").error(),
              testing::StartsWith("q.toml:8: keyspace.redis.password_file: \"~bob/p\" names another user's"));
}

}  // namespace
}  // namespace quorate::server
