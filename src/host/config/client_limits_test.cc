#include "config/client_limits.h"

#include <gmock/gmock.h>

#include "config/config.h"
#include "etcd/config/etcd_flags.h"

namespace quorate::server {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

TEST(ClientLimits, FollowTheMemoryUnlessTheyAreGiven) {
  const auto usual = client_limits({}, 128U << 20U);
  EXPECT_EQ(usual.port.max_calls, 131'072U);
  EXPECT_EQ(usual.port.reset_burst, 131'072U);
  EXPECT_EQ(usual.unread_answers, 128U << 20U);
  const auto given =
      client_limits(parse_limits("calls=7,unread_answers=3MiB,idle_timeout=2h").value(), 128U << 20U);
  EXPECT_EQ(given.port.max_calls, 7U);
  EXPECT_EQ(given.unread_answers, 3U << 20U);
  EXPECT_EQ(given.port.idle_timeout, 2h);
  EXPECT_EQ(given.sort_memory, usual.sort_memory);
}

TEST(ClientLimits, AreReadFromAFile) {
  const std::string file =
      "[node]\nid = 1\ndata = \"d\"\n[[keyspace]]\nname = \"a\"\nlisten = "
      "\"127.0.0.1:1\"\n[keyspace.limits]\n";
  const auto config = parse_config(file + "stall_timeout = \"5m\"\n", "f", {"raft"});
  EXPECT_EQ(config.value().keyspaces[0].limits, (GivenLimits{{"stall_timeout", 300'000}}));
  EXPECT_THAT(parse_config(file + "call = 5\n", "f", {"raft"}).error(),
              StartsWith("f:8: keyspace.limits.call: unknown key (did you mean calls?)"));
}

TEST(ClientLimits, MistakesInTheFlagAreNamed) {
  EXPECT_THAT(parse_limits("calls").error(), HasSubstr("must be NAME=VALUE"));
  EXPECT_THAT(parse_limits("calls=0").error(), StartsWith("calls: must be a whole number from 1"));
  EXPECT_THAT(parse_limits("idle_timeout=5").error(), StartsWith("idle_timeout: must be a duration"));
}

TEST(ClientLimits, ValuesThatEtcdTakesAreTaken) {
  EtcdFlags flags;
  flags.max_request_bytes = 1U << 30U;
  flags.max_txn_ops = UINT64_MAX;
  flags.max_concurrent_streams = 0;
  flags.watch_progress_notify_interval = "1ms";
  flags.grpc_keepalive_timeout = "0s";
  flags.grpc_keepalive_min_time = "-1s";
  flags.self_signed_cert_validity = 1'000;
  flags.auto_compaction_mode = flags.auto_compaction_retention = "";
  const Config config = from_etcd_flags(flags).value();
  const Keyspace& keyspace = config.keyspaces[0];
  EXPECT_EQ(keyspace.max_request_bytes, largest_request_bytes);
  EXPECT_THAT(config.warnings, ::testing::Contains(StartsWith("--max-request-bytes")));
  EXPECT_EQ(keyspace.max_txn_ops, std::uint32_t{INT32_MAX});
  EXPECT_EQ(keyspace.max_concurrent_streams, http::Limits::any_number);
  EXPECT_EQ(keyspace.progress_interval, 100ms);
  EXPECT_EQ(keyspace.ping_interval, 0s);
  EXPECT_EQ(keyspace.ping_min_time, 0s);
  EXPECT_EQ(config.certificate_years, 1'000);
  flags.watch_progress_notify_interval = "0";
  EXPECT_EQ(from_etcd_flags(flags)->keyspaces[0].progress_interval, 10min);
}

}  // namespace
}  // namespace quorate::server
