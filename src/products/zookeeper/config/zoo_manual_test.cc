// Every key and property of ZooKeeper 3.9's manual and source, and what becomes of it. Those of logins, of
// the audit log, of read-only mode and of the list of servers have tests of their own.
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <unistd.h>

#include "config/setting.h"
#include "zookeeper/config/zoo_cfg.h"

namespace quorate::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::string_view honoured = R"(
4lw.commands.whitelist=mntr DigestAuthenticationProvider.digestAlg=SHA-256 DigestAuthenticationProvider.enabled=false
DigestAuthenticationProvider.superDigest=super:x X509AuthenticationProvider.superUser=CN=me admin.commandURL=/zk
admin.enableServer=true admin.forceHttps=true admin.idleTimeout=5 admin.portUnification=true
admin.serverAddress=::1 admin.serverPort=9 client.certReload=true client.portUnification=true clientPort=9
clientPortAddress=::1 clientPortListenBacklog=9 connection_throttle_decrease_ratio=0.1
connection_throttle_drop_decrease=1e-3 connection_throttle_drop_increase=.5d connection_throttle_fill_count=2
connection_throttle_fill_time=2 connection_throttle_freeze_time=2 connection_throttle_global_session_weight=4
connection_throttle_local_session_weight=1 connection_throttle_renew_session_weight=2 connection_throttle_tokens=9
connection_throttle_weight_enabled=true dataLogDir=/log datadir.autocreate=false db.autocreate=true
emulate353TTLNodes=true enforceQuota=true ensembleAuthName=a,b extendedTypesEnabled=true fips-mode=true
globalOutstandingLimit=9 group.1=1:2:3 jute.maxbuffer=4096 largeRequestMaxBytes=9 largeRequestThreshold=9 maxClientCnxns=9
maxCnxns=9 maxSessionTimeout=9000 metricsProvider.className=PrometheusMetricsProvider metricsProvider.httpHost=::1
metricsProvider.httpPort=9 minSessionTimeout=9 nio.sessionlessCnxnTimeout=9 peerType=participant quorumListenOnAllIPs=true
reconfigEnabled=true request_throttle_max_requests=9 secureClientPort=9 secureClientPortAddress=::1 skipACL=yes
snapshot.trust.empty=true sslQuorum=true sslQuorumReloadCertFiles=true standaloneEnabled=false tickTime=9
ssl.authProvider=x509
)";

// Below "ssl." and below "ssl.quorum.".
constexpr std::string_view honoured_of_tls = R"(
ciphersuites=TLS_AES_128_GCM_SHA256 clientAuth=need enabledProtocols=TLSv1.3 hostnameVerification=false
keyStore.location=k.p12 keyStore.password=p keyStore.passwordPath=p keyStore.type=PKCS12 protocol=TLSv1.2
trustStore.location=t.jks trustStore.password=p trustStore.passwordPath=p trustStore.type=jks
)";
constexpr std::string_view refused_of_tls = R"(
clientHostnameVerification=true context.supplier.class=Mine crl=true keyStore.type=BCFKS ocsp=true trustStore.type=other
)";

constexpr std::string_view refused = R"(
admin.commandURL=commands group.1=1:2 metricsProvider.ssl.keyStore.location=k.p12 ssl.authProvider=mine
)";

// The server promises something else, and warns.
constexpr std::string_view warned =
    "forceSync=no metricsProvider.className=org.example.Mine oraclePath=/oracle "
    "admin.needClientAuth=true ssl.quorum.clientAuth=want";  // beside a plain port, and for servers

// They tune threads, queues, caches, files and elections that are not here.
constexpr std::string_view without_effect = R"(
IPAuthenticationProvider.usexforwardedfor admin.httpVersion admin.rateLimiterIntervalInMS admin.restore.enabled
admin.snapshot.enabled autopurge.purgeInterval autopurge.snapRetainCount bitHashCacheSize clientTcpKeepAlive
closeSessionTxn.enabled cnxTimeout commitLogCount commitProcessor.maxCommitBatchSize commitProcessor.maxReadBatchSize
commitProcessor.numWorkerThreads commitProcessor.shutdownTimeout connectToLearnerMasterLimit digest.enabled electionAlg
electionPortBindRetry enableEagerACLCheck fastleader.maxNotificationInterval fastleader.minNotificationInterval flushDelay
follower.skipLearnerRequestToNextProcessor forceSnapshotSync forward_learner_requests_to_commit_processor_disabled
fsync.warningthresholdms initLimit intBufferStartingSizeBytes jmx.log4j.disable jute.maxbuffer.extrasize
jvm.pause.info-threshold.ms jvm.pause.monitor jvm.pause.sleep.time.ms jvm.pause.warn-threshold.ms
leader.ackLoggingFrequency leader.closeSocketAsync leader.maxConcurrentDiffSyncs leader.maxConcurrentSnapSyncs
leader.maxTimeToWaitForEpoch leaderConnectDelayDuringRetryMs leaderServes learner.asyncSending learner.closeSocketAsync
localSessionsUpgradingEnabled maxBatchSize maxGetChildrenResponseCacheSize maxInProcessingDeadWatchers maxResponseCacheSize
maxWriteQueuePollTime messageTracker.BufferSize messageTracker.Enabled metricsProvider.exportJvmInfo
metricsProvider.maxQueueSize metricsProvider.numWorkerThreads metricsProvider.workerShutdownTimeoutMs
multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs netty.advancedFlowControl.enabled
netty.server.earlyDropSecureConnectionHandshakes netty.server.outstandingHandshake.limit nio.directBufferBytes
nio.numSelectorThreads nio.numWorkerThreads nio.shutdownTimeout observer.election.DelayMs observer.reconnectDelayMs
observer.syncEnabled observerMaster.sizeLimit observerMasterPort pathStats.enabled preAllocSize quorum.cnxn.threads.size
quorumCnxnTimeoutMs request_stale_connection_check request_stale_latency_check request_throttle_drop_stale
request_throttle_stall_time request_throttler.shutdownTimeout serializeLastProcessedZxid.enabled serverCnxnFactory snapCount
snapSizeLimitInKb snapshot.compression.method snapshotSizeFactor ssl.allowReverseDnsLookup
ssl.handshakeDetectionTimeoutMillis ssl.quorum.allowReverseDnsLookup ssl.quorum.handshakeDetectionTimeoutMillis
ssl.sslProvider syncEnabled syncLimit tcpKeepAlive throttled_op_wait_time txnLogSizeLimitInKb watchManagerName
watcherCleanIntervalInSeconds watcherCleanThreadsNum watcherCleanThreshold znode.container.checkIntervalMs
znode.container.maxNeverUsedIntervalMs znode.container.maxPerMinute
)";

std::vector<std::string> words_of(std::string_view list) {
  std::string text(list);
  std::ranges::replace(text, '\n', ' ');
  return split(text, ' ');
}

std::vector<std::string> with_those_of_tls(std::string_view list, std::string_view of_tls) {
  auto lines = words_of(list);
  for (const auto& line : words_of(of_tls)) lines.insert(lines.end(), {"ssl." + line, "ssl.quorum." + line});
  return lines;
}

class ZooManual : public ::testing::Test {
 protected:
  ZooManual() {
    std::filesystem::create_directories(folder);
    std::ofstream(folder / "myid") << 1;
  }
  ~ZooManual() override { std::filesystem::remove_all(folder); }

  [[nodiscard]] std::expected<Config, std::string> alone(const std::string& lines) const {
    return parse_zoo_cfg("dataDir=" + folder.string() + "\n" + lines, "zoo.cfg");
  }
  [[nodiscard]] std::expected<Config, std::string> of_three(const std::string& lines) const {
    return alone("clientPort=1\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n" + lines);
  }
  // With all that other keys depend on.
  [[nodiscard]] std::expected<Config, std::string> in_full(const std::string& line) const {
    return of_three(
        std::string(stores) +
        "secureClientPort=2\nsslQuorum=true\nadmin.portUnification=true\n"
        "metricsProvider.className=PrometheusMetricsProvider\nconnection_throttle_weight_enabled=true\n"
        "authProvider.1=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider\n" +
        line);
  }
  static std::string error_of(const std::expected<Config, std::string>& config) {
    return config ? "taken" : config.error();
  }

  static constexpr const char* stores =
      "ssl.keyStore.location=k\nssl.trustStore.location=t\nssl.quorum.keyStore.location=qk\n"
      "ssl.quorum.trustStore.location=qt\n";
  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("quorate-manual-" + std::to_string(::getpid()));
};

TEST_F(ZooManual, EachKeyIsHonouredRefusedOrNamedAsWithoutEffect) {
  for (const auto& line : with_those_of_tls(honoured, honoured_of_tls)) {
    const auto config = in_full(line);
    ASSERT_EQ(error_of(config), "taken") << line;
    EXPECT_THAT(config.value().notes, IsEmpty()) << line;
    EXPECT_THAT(config.value().warnings, IsEmpty()) << line;
  }
  for (const auto& line : with_those_of_tls(refused, refused_of_tls))
    EXPECT_THAT(error_of(in_full(line)), HasSubstr(": " + line.substr(0, line.find('=')) + ": "));
  for (const auto& line : words_of(warned))
    EXPECT_THAT(in_full(line).value().warnings, ElementsAre(HasSubstr(line.substr(0, line.find('=')))));
  for (const auto& key : words_of(without_effect))
    EXPECT_THAT(in_full(key + "=3").value().notes, ElementsAre("zoo.cfg: without effect here: " + key));
}

TEST_F(ZooManual, GroupsAndWeightsMustComeToMajorities) {
  for (const char* lines : {"group.1=1:2:3", "group.1=1\ngroup.2=2\ngroup.3=3\nweight.3=7",
                            "group.1=1:2:3\nweight.1=2\nweight.2=2"})
    EXPECT_EQ(error_of(of_three(lines)), "taken") << lines;
  for (const char* lines :
       {"group.1=1:2\ngroup.2=3", "group.1=1:2:3\nweight.3=0", "group.1=1:2:3\nweight.3=2"})
    EXPECT_THAT(error_of(of_three(lines)),
                HasSubstr("group.1: these groups and weights bear other failures"));
  EXPECT_THAT(error_of(of_three("weight.1=1")), HasSubstr("server.1 is in no group"));
  EXPECT_THAT(error_of(of_three("group.1=1:2\ngroup.2=2:3")), HasSubstr("server.2 is in two groups"));
  EXPECT_THAT(error_of(of_three("group.1=1,2,3")), HasSubstr("must be numbers of servers"));
}

TEST_F(ZooManual, PortZeroIsAnyPortUnlessItWouldOpenWhatWasClosed) {
  const auto ports = [&](const std::string& lines) { return alone(lines).value().keyspaces.at(0).listen; };
  EXPECT_THAT(ports("clientPort=0"), ElementsAre(net::Address{"0.0.0.0", 0}));
  EXPECT_THAT(ports("clientPort=1\nsecureClientPort=0"), ElementsAre(net::Address{"0.0.0.0", 1}));
  EXPECT_THAT(ports(std::string(stores) + "clientPort=1\nsecureClientPort=0"),
              ElementsAre(net::Address{"0.0.0.0", 1}));
  EXPECT_THAT(ports(std::string(stores) + "clientPort=0\nsecureClientPort=2"),
              ElementsAre(net::Address{"0.0.0.0", 2, true}));
  EXPECT_THAT(ports("clientPort=0\nserver.1=a:1:2;127.0.0.1:5"), ElementsAre(net::Address{"127.0.0.1", 5}));
}

TEST_F(ZooManual, TuningHasZooKeepersArithmetic) {
  const auto tuning = [&](const std::string& lines) {
    return of_three(lines).value().keyspaces.at(0).zookeeper.tuning;
  };
  EXPECT_EQ(tuning("globalOutstandingLimit=100").outstanding, 50U);
  EXPECT_EQ(tuning("globalOutstandingLimit=100\nrequest_throttle_max_requests=7").outstanding, 7U);
  EXPECT_EQ(tuning("largeRequestThreshold=0").large_request, SIZE_MAX);
  const auto weighed =
      tuning("connection_throttle_tokens=10\nconnection_throttle_weight_enabled=true").throttle;
  EXPECT_EQ(std::tuple(weighed.tokens, weighed.fill_count, weighed.renewed_session_weight),
            std::tuple(30, 3, 2));
  EXPECT_EQ(tuning("admin.commandURL=/zk/").command_url, "/zk");
  EXPECT_EQ(tuning("syncLimit=7").sync_limit, 7);
}

TEST_F(ZooManual, ServersAreKnownOnlyWhereEachMustShowACertificate) {
  const auto known = [&](const std::string& lines) {
    return of_three(stores + lines).value().peer_tls.value().demands_certificates();
  };
  EXPECT_TRUE(known("sslQuorum=true"));
  for (const char* lines : {"portUnification=true", "sslQuorum=true\nportUnification=true",
                            "sslQuorum=true\nssl.quorum.clientAuth=want"})
    EXPECT_FALSE(known(lines)) << lines;
}

TEST_F(ZooManual, WithoutAKeyStoreOnlyWhatForbidsPlainTextStopsTheStart) {
  for (const std::string key : {"portUnification", "client.portUnification", "admin.portUnification"})
    EXPECT_THAT(of_three(key + "=true").value().warnings, ElementsAre(HasSubstr(key + ": without ssl.")));
  for (const std::string key : {"sslQuorum", "admin.forceHttps"})
    EXPECT_THAT(error_of(of_three(key + "=true")), HasSubstr("is not set, and " + key + " needs it"));
}

TEST_F(ZooManual, TheEnvironmentMayForbidToCreateTheDirectory) {
  ::setenv("ZOO_DATADIR_AUTOCREATE_DISABLE", "1", 1);
  EXPECT_THAT(error_of(of_three("dataLogDir=" + (folder / "none").string())),
              HasSubstr("ZOO_DATADIR_AUTOCREATE_DISABLE: "));
  ::unsetenv("ZOO_DATADIR_AUTOCREATE_DISABLE");
}

}  // namespace
}  // namespace quorate::server
