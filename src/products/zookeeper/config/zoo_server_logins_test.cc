#include "zookeeper/config/zoo_server_logins.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <unistd.h>

#include "config/section.h"
#include "net/login.h"

namespace quorate::server {
namespace {

struct ServerLogins : testing::Test {
  ServerLogins() { config.listen_peers = {{"a", 1}}; }
  ~ServerLogins() override { std::filesystem::remove(file); }

  static std::string sections(
      const std::string& accepts, const std::string& dials,
      const std::string& module = "org.apache.zookeeper.server.auth.DigestLoginModule") {
    return "QuorumServer { " + module + " required " + accepts + "; }; QuorumLearner { " + module +
           " required " + dials + "; };";
  }
  // The error, or else the first warning.
  std::string said(const std::string& jaas, const std::string& lines) {
    std::ofstream(file) << jaas;
    ZooProperties properties("java.security.auth.login.config=" + file + "\n" + lines, "zoo.cfg");
    try {
      read_server_logins(properties, config);
    } catch (const Wrong& wrong) {
      return "error " + wrong.words;
    }
    EXPECT_THAT(properties.left(), testing::ElementsAre("java.security.auth.login.config"));
    return properties.warnings().empty() ? "" : "warning " + properties.warnings().front();
  }

  const std::string enable = "quorum.auth.enableSasl=true\n";
  const std::string send = "quorum.auth.learnerRequireSasl=true\n";
  const std::string demand = "quorum.auth.serverRequireSasl=true\n";
  const std::string sound = sections(R"(user_a="1" user_b="2")", R"(username="a" password="1")");
  const std::string file = testing::TempDir() + "server-logins-" + std::to_string(getpid());
  Config config;
};

TEST_F(ServerLogins, EachKeyAddsItsPart) {
  EXPECT_EQ(said(sound, ""), "");
  EXPECT_FALSE(config.peer_secrets);
  ASSERT_EQ(said(sound, enable), "");
  EXPECT_EQ(config.peer_secrets->passwords.at("b"), "2");
  EXPECT_EQ(config.peer_secrets->name, "");
  ASSERT_EQ(said(sound, enable + send), "");
  EXPECT_EQ(config.peer_secrets->name + config.peer_secrets->password, "a1");
  EXPECT_FALSE(config.peer_secrets->required);
  ASSERT_EQ(said(sound, enable + send + demand), "");
  EXPECT_TRUE(config.peer_secrets->required);
}

TEST_F(ServerLogins, WhatCanNotBeHonouredStopsTheStart) {
  using testing::ContainsRegex;
  EXPECT_THAT(said(sound, enable + demand), ContainsRegex("^error.*needs quorum.auth.learnerRequireSasl"));
  EXPECT_THAT(said(sound, send), ContainsRegex("^error.*needs quorum.auth.enableSasl"));
  EXPECT_THAT(said(sound, enable + "quorum.auth.server.saslLoginContext=Mine"),
              ContainsRegex("^error.*section Mine"));
  EXPECT_THAT(said(sections("", R"(username="a" password="1")"), enable), ContainsRegex("^error.*user_NAME"));
  EXPECT_THAT(said(sections(R"(user_a="1")", R"(username="a")"), enable + send),
              ContainsRegex("^error.*a password"));
  EXPECT_THAT(said(sections(R"(user_a="1" user_x="")", R"(username="a" password="1")"), enable),
              ContainsRegex("^error.*empty password for user_x"));
}

TEST_F(ServerLogins, CertificatesStandInForKerberosButNotForAPassword) {
  const std::string kerberos = sections("", "", "com.sun.security.auth.module.Krb5LoginModule");
  config.peer_tls = tls::Settings();
  config.peer_tls->verify = false;
  EXPECT_THAT(said(kerberos, enable + send + demand), testing::StartsWith("error"));
  config.peer_tls->verify = true;
  EXPECT_THAT(said(kerberos, enable + send + demand), testing::StartsWith("warning"));
  ASSERT_EQ(said(sound, enable + send + demand), "");
  EXPECT_TRUE(config.peer_secrets->required);
}

}  // namespace
}  // namespace quorate::server
