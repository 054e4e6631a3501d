#include "zookeeper/config/zoo_cfg.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <unistd.h>

#include "zookeeper/config/properties.h"

namespace quorate::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// As people keep it: comments, blanks, line ends of another system, an address in brackets, a name with its
// dot.
constexpr const char* kept =
    "# The number of milliseconds of each tick\r\n"
    "tickTime = 2000\r\n"
    "  initLimit=10\r\n"
    "syncLimit 5\r\n"
    "dataDir=DIR   \r\n"
    "clientPort=2181\r\n"
    "\r\n"
    "autopurge.purgeInterval=1\r\n"
    "admin.enableServer=false\r\n"
    "4lw.commands.whitelist=mntr, ruok\r\n"
    "server.1=zk-0.zk.default.svc.cluster.local.:2888:3888\r\n"
    "server.2 = [fd00::2]:2888:3888:participant;0.0.0.0:2181\r\n"
    "server.3=10.0.0.3 : 2888 : 3888 : observer\r\n"
    "server.4=zk4:2888:3888\r\n";

class ZooCfgFile : public ::testing::Test {
 protected:
  ZooCfgFile() {
    std::filesystem::create_directories(folder);
    java_flags("", "");
  }
  ~ZooCfgFile() override {
    std::filesystem::remove_all(folder);
    java_flags("", "");
  }

  static void java_flags(const char* of_servers, const char* of_all) {
    ::setenv("SERVER_JVMFLAGS", of_servers, 1);
    ::setenv("JVMFLAGS", of_all, 1);
  }
  [[nodiscard]] Config with(const std::string& lines) const {
    return parse("dataDir=DIR\nclientPort=1\n" + lines).value();
  }
  [[nodiscard]] Zookeeper settings(const std::string& lines) const {
    return with(lines).keyspaces.at(0).zookeeper;
  }

  void be(const std::string& id) const { std::ofstream(folder / "myid") << id; }
  [[nodiscard]] std::expected<Config, std::string> parse(std::string text) const {
    if (const auto at = text.find("DIR"); at != std::string::npos) text.replace(at, 3, folder.string());
    EXPECT_TRUE(is_zoo_cfg(text));
    return parse_zoo_cfg(text, "zoo.cfg");
  }
  [[nodiscard]] std::string error_of(const std::string& text) const {
    const auto config = parse(text);
    return config ? "taken" : config.error();
  }

  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("quorate-zoo-" + std::to_string(::getpid()));
};

TEST_F(ZooCfgFile, IsTakenAsPeopleKeepIt) {
  be("2\r\n");
  const auto config = parse(kept);
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->id, NodeId(2));
  EXPECT_EQ(config->members.size(), 4U);
  EXPECT_THAT(config->observers, ElementsAre(NodeId(3)));
  EXPECT_THAT(config->members.at(NodeId(1)).peer_urls,
              ElementsAre("http://zk-0.zk.default.svc.cluster.local.:2888"));
  EXPECT_THAT(config->peer_urls, ElementsAre("http://[fd00::2]:2888"));
  const Keyspace& keyspace = config->keyspaces.at(0);
  EXPECT_EQ(keyspace.model, "zookeeper");
  EXPECT_THAT(keyspace.zookeeper.servers,
              HasSubstr("\nserver.2=[fd00::2]:2888:3888:participant;0.0.0.0:2181\n"));
  EXPECT_THAT(keyspace.listen, ElementsAre(net::Address{"0.0.0.0", 2181}));
  EXPECT_TRUE(keyspace.listen_metrics.empty());
  EXPECT_THAT(keyspace.zookeeper.words, ElementsAre("mntr", "ruok", "srvr"));
  EXPECT_EQ(keyspace.zookeeper.max_client_connections, 60U);
  EXPECT_EQ(keyspace.protocol, "zab");
  EXPECT_THAT(config->warnings, IsEmpty());
  EXPECT_THAT(config->notes, ElementsAre(HasSubstr("autopurge.purgeInterval")));
}

TEST_F(ZooCfgFile, OneServerNeedsNoNumber) {
  const auto config = parse("dataDir=DIR\nclientPort=2181\nclientPortAddress=::1\n");
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->members.size(), 1U);
  EXPECT_TRUE(config->listen_peers.empty());
  EXPECT_THAT(config->keyspaces.at(0).listen, ElementsAre(net::Address{"::1", 2181}));
  EXPECT_THAT(config->keyspaces.at(0).zookeeper.words, ElementsAre("srvr"));
}

TEST_F(ZooCfgFile, TheListOfServersSaysWhoObserves) {
  be("2");
  const std::string servers = "dataDir=DIR\nclientPort=1\nserver.1=a:1:2\nserver.2=b:1:2:observer\n";
  EXPECT_THAT(parse(servers + "peerType=observer\n")->warnings, IsEmpty());
  EXPECT_THAT(
      parse(servers + "peerType=participant\n")->warnings,
      ElementsAre("zoo.cfg:5: peerType: server.2 says that this server has no vote, and that counts"));
  EXPECT_THAT(error_of(servers + "peerType=learner\n"),
              HasSubstr("zoo.cfg:5: peerType: \"learner\" must be"));
  EXPECT_THAT(error_of("dataDir=DIR\nclientPort=1\nserver.2=b:1:2:observer\n"),
              HasSubstr("zoo.cfg:3: server.2: all servers are observers"));
}

TEST_F(ZooCfgFile, MistakesAreNamedWithTheirPlace) {
  EXPECT_EQ(error_of("clientPort=2181\n"),
            "zoo.cfg: dataDir: is not set: the directory that holds the server's state");
  EXPECT_THAT(error_of("dataDir=DIR\n\nclientPort=21 81\n"),
              HasSubstr("zoo.cfg:3: clientPort: \"21 81\" must be"));
  EXPECT_THAT(error_of("dataDir=DIR\nclientPort=1\nserver.1=a:1:2\nserver.x=b:1:2\n"),
              HasSubstr("zoo.cfg:4: server.x: a server has a number"));
  EXPECT_THAT(error_of("dataDir=DIR\nclientPort=1\nserver.1=a\nserver.2=b:1:2\n"),
              HasSubstr("zoo.cfg:3: server.1:"));
  const std::string two = "dataDir=DIR\nclientPort=1\nserver.1=a:1:2\nserver.2=b:1:2\n";
  EXPECT_THAT(error_of(two), HasSubstr("myid: can not be read"));
  be("three");
  EXPECT_THAT(error_of(two), HasSubstr("myid:1: \"three\" is not the number of a server"));
  be("2");
  EXPECT_EQ(error_of(two), "taken");
  EXPECT_THAT(error_of(two + "secureClientPort=2182\nssl.keyStore.location=/k.bcfks\n"),
              HasSubstr("zoo.cfg:6: ssl.keyStore.location: BCFKS is not supported"));
  EXPECT_THAT(error_of("dataDir=DIR\nclientPort=1\ntickTime=100\nminSessionTimeout=5000\n"),
              HasSubstr("minSessionTimeout"));
}

TEST_F(ZooCfgFile, NumbersMayBeginAtZeroAndTimeoutsBeMinusOne) {
  const std::string text =
      "dataDir=DIR\nclientPort=1\nminSessionTimeout=-1\nserver.0=a:1:2\nserver.1000=b:1:2\n";
  be("\n");
  EXPECT_THAT(error_of(text), HasSubstr("is not the number of a server"));
  be("0");
  ASSERT_EQ(error_of(text), "taken");
  EXPECT_EQ(parse(text)->name, "server.0");
  EXPECT_FALSE(parse(text)->id.none());
}

TEST_F(ZooCfgFile, ProtectionIsNeverDroppedInSilence) {
  const std::string text =
      "dataDir=DIR\nsecureClientPort=1\nssl.keyStore.location=k.pem\nssl.trustStore.location=t.pem\n";
  EXPECT_TRUE(parse(text + "ssl.clientAuth=NEED").value().keyspaces.at(0).tls.value().verify);
  EXPECT_THAT(error_of(text + "ssl.clientAuth=required"), HasSubstr("zoo.cfg:5: ssl.clientAuth: must be"));
  EXPECT_THAT(error_of(text + "enforce.auth.enabled=true"), HasSubstr("enforce.auth.schemes: is not set"));
  EXPECT_THAT(error_of(text + "sslQuorum=true"), HasSubstr("ssl.quorum.keyStore.location: is not set"));
}

constexpr const char* secure_port =
    "secureClientPort=2\nssl.keyStore.location=k.pem\nssl.trustStore.location=t.pem\n";

TEST_F(ZooCfgFile, WhatProtectsAndIsNotSupportedStopsTheStart) {
  be("1");
  const std::string text = std::string("dataDir=DIR\nserver.1=a:1:2\nserver.2=b:1:2\n") + secure_port;
  for (const std::string line :
       {"ssl.crl=true", "ssl.ocsp=TRUE", "ssl.clientHostnameVerification=true", "ssl.authProvider=mine",
        "authProvider.x509=org.example.Mine", "ssl.context.supplier.class=org.example.Mine",
        "ssl.enabledProtocols=TLSv1.1", "ssl.ciphersuites=TLS_NONE", "ssl.keyStore.type=BCFKS",
        "quorum.auth.serverRequireSasl=true", "sessionRequireClientSASLAuth=true", "db.autocreate=false",
        "DigestAuthenticationProvider.digestAlg=CRC32"}) {
    EXPECT_THAT(error_of(text + line), HasSubstr("zoo.cfg:7: " + line.substr(0, line.find('=')) + ": "));
  }
  for (const char* lines :
       {"ssl.crl=false", "ssl.quorum.crl=true", "admin.forceHttps=true\nadmin.enableServer=false",
        "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider"})
    EXPECT_EQ(error_of(text + lines), "taken") << lines;
  const std::string between_servers =
      text + "sslQuorum=true\nssl.quorum.keyStore.location=k.pem\nssl.quorum.trustStore.location=t.pem\n";
  EXPECT_THAT(error_of(between_servers + "fips-mode=false"),
              HasSubstr("ssl.quorum.clientHostnameVerification"));
  EXPECT_EQ(error_of(between_servers + "fips-mode=false\nssl.quorum.clientHostnameVerification=false"),
            "taken");
  std::ofstream(folder / "initialize") << "";
  EXPECT_EQ(error_of(text + "db.autocreate=false"), "taken");
  EXPECT_THAT(error_of("dataDir=DIR/none\nclientPort=1\ndatadir.autocreate=false"),
              HasSubstr("does not exist"));
}

TEST_F(ZooCfgFile, AVersionOfTlsNeedsToBeEnabledAndToHaveACipher) {
  using tls::Version;
  const auto versions = [&](const std::string& lines) {
    const auto tls = with(secure_port + lines).keyspaces.at(0).tls.value();
    return std::pair(tls.lowest, tls.highest);
  };
  EXPECT_EQ(versions(""), std::pair(Version::tls12, Version::tls13));
  for (const char* lines :
       {"ssl.enabledProtocols=TLSv1.3", "ssl.protocol=TLSv1.3", "ssl.ciphersuites=TLS_AES_128_GCM_SHA256"})
    EXPECT_EQ(versions(lines), std::pair(Version::tls13, Version::tls13)) << lines;
  for (const char* lines : {"ssl.enabledProtocols=TLSv1.1,TLSv1.2", "ssl.protocol=TLSv1.2",
                            "ssl.ciphersuites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"})
    EXPECT_EQ(versions(lines), std::pair(Version::tls12, Version::tls12)) << lines;
  EXPECT_THAT(with(secure_port).warnings, IsEmpty());
}

TEST_F(ZooCfgFile, ValuesMeanWhatTheyMeanInZooKeeper) {
  EXPECT_TRUE(settings("skipACL=yes").skip_acl);
  for (const char* line : {"skipACL=true", "skipACL=YES"}) {
    EXPECT_FALSE(settings(line).skip_acl);
    EXPECT_THAT(with(line).warnings, ElementsAre(HasSubstr("access lists are checked")));
  }
  EXPECT_TRUE(settings("enforceQuota=True").enforce_quota);
  EXPECT_FALSE(settings("enforceQuota=yes").enforce_quota);
  for (const char* line : {"jute.maxbuffer=0x9fffff", "jute.maxbuffer=#9FFFFF", "jute.maxbuffer=047777777",
                           "jute.maxbuffer=+10485759"})
    EXPECT_EQ(settings(line).max_request_bytes, 0x9fffffU) << line;
  EXPECT_EQ(settings("jute.maxbuffer=10M").max_request_bytes, 0xfffffU);
  EXPECT_EQ(settings("jute.maxbuffer=0x7fffffff").max_request_bytes, largest_request_bytes);
  EXPECT_EQ(settings("maxClientCnxns=010").max_client_connections, 10U);
  EXPECT_EQ(settings("maxClientCnxns=-1").max_client_connections, 0U);
  EXPECT_EQ(settings("maxCnxns=5").max_connections, 5U);
  EXPECT_EQ(settings("").max_session_timeout, 60s);
  EXPECT_EQ(settings("maxSessionTimeout=2147483647").max_session_timeout, 2147483647ms);
  EXPECT_EQ(settings("DigestAuthenticationProvider.digestAlg=sha3-256").digest_algorithm, "SHA3-256");
  EXPECT_EQ(settings("DigestAuthenticationProvider.enabled=false").digest_algorithm, "");
  EXPECT_THAT(with("admin.serverPort=0").keyspaces.at(0).listen_metrics,
              ElementsAre(net::Address{"0.0.0.0", 0}));
  EXPECT_THAT(with("peerType=PARTICIPANT").warnings, IsEmpty());
  EXPECT_THAT(with("server.1=a:2:3;127.0.0.1:1").keyspaces.at(0).listen,
              ElementsAre(net::Address{"127.0.0.1", 1}));
}

TEST_F(ZooCfgFile, PropertiesAlsoComeFromJavasFlags) {
  java_flags("-Xmx1g -Dzookeeper.maxCnxns=1\t-Dzookeeper.skipACL=yes -Djute.maxbuffer=4096",
             " -Dzookeeper.maxCnxns=2 -Dfile.encoding=UTF-8 -Dzookeeper.snapCount=9");
  EXPECT_TRUE(settings("").skip_acl);
  EXPECT_EQ(settings("").max_connections, 2U);
  EXPECT_EQ(settings("maxCnxns=3").max_connections, 3U);
  EXPECT_EQ(settings("jute.maxbuffer=8192").max_request_bytes, 4096U);
  EXPECT_THAT(with("").notes, ElementsAre("zoo.cfg: without effect here: snapCount"));

  java_flags("", "-Dzookeeper.reconfigEnabled=true");
  EXPECT_FALSE(settings("").reconfig);
  EXPECT_THAT(with("").warnings,
              ElementsAre(HasSubstr("JVMFLAGS: reconfigEnabled: ZooKeeper reads it from")));
  java_flags("-Dzookeeper.sessionRequireClientSASLAuth=true", "");
  EXPECT_THAT(error_of("dataDir=DIR\nclientPort=1"),
              HasSubstr("SERVER_JVMFLAGS: sessionRequireClientSASLAuth: asks for"));
  java_flags("@options", "");
  EXPECT_THAT(error_of("dataDir=DIR\nclientPort=1"), HasSubstr("@options is not read"));
}

TEST(Properties, AreReadAsJavaReadsThem) {
  const auto all =
      parse_properties("\xef\xbb\xbf! note\na\\:b = c\\\n   d\\\\\ne:f\ng\nh = \\u00e9\\t.\ne = last");
  EXPECT_EQ(all.at("a:b").value, "cd\\");
  EXPECT_EQ(all.at("a:b").line, 2);
  EXPECT_EQ(all.at("e").value, "last");
  EXPECT_EQ(all.at("g").value, "");
  EXPECT_EQ(all.at("h").value, "\xc3\xa9\t.");
}

TEST(ZooCfg, IsToldFromOurOwnFiles) {
  EXPECT_FALSE(is_zoo_cfg("[node]\nid = 1\n[[keyspace]]\nlisten = \"a:1\"\n"));
  EXPECT_FALSE(is_zoo_cfg("tickTime = 5\n[[ keyspace ]]\n"));
  for (const char* text :
       {"server.1=[::1]:1:2\n", "[zookeeper]\ndataDir=/d\n", "initLimit=5\n", "admin.serverPort=1\n"})
    EXPECT_TRUE(is_zoo_cfg(text)) << text;
}

}  // namespace
}  // namespace quorate::server
