#include "etcd/config/etcd_yaml.h"

#include <gmock/gmock.h>

namespace quorate::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

auto flags(const std::string& text) {
  return flags_of_yaml(text, "etcd.conf.yml", [](const std::string& flag) {
    return flag != "--nonsense" && flag != "--peer-nonsense";
  });
}

TEST(EtcdYaml, KeysAreFlags) {
  EXPECT_THAT(flags("# a comment\nname: 'n 1'\nsnapshot-count: 10000\nstrict-reconfig-check: false\n"
                    "wal-dir:\ncors:\nlog-outputs: [stderr, /var/log/etcd]\n")
                  .value(),
              ElementsAre("--name=n 1", "--snapshot-count=10000", "--strict-reconfig-check=false",
                          "--log-outputs=stderr,/var/log/etcd"));
  EXPECT_THAT(flags("").value(), ElementsAre());
}

TEST(EtcdYaml, CertificatesStandInTwoTables) {
  EXPECT_THAT(flags("client-transport-security:\n  cert-file: c.pem\n  client-cert-auth: true\n"
                    "peer-transport-security:\n  trusted-ca-file: ca.pem\n  auto-tls: false\n")
                  .value(),
              ElementsAre("--cert-file=c.pem", "--client-cert-auth=true", "--peer-trusted-ca-file=ca.pem",
                          "--peer-auto-tls=false"));
  EXPECT_THAT(flags("client-transport-security:\npeer-transport-security:\n").value(), ElementsAre());
}

TEST(EtcdYaml, KeysOfTablesThatAreNamedOtherwise) {
  EXPECT_THAT(
      flags("client-transport-security: {allowed-cn: [a, b], allowed-hostname: [c], client-cert-file: d}\n"
            "peer-transport-security: {allowed-cn: [a], skip-client-san-verification: true}\n"
            "socket-options: {reuse-port: true}\ndiscovery-config: {token: t}\n")
          .value(),
      ElementsAre("--client-cert-allowed-cn=a,b", "--client-cert-allowed-hostname=c", "--client-cert-file=d",
                  "--peer-cert-allowed-cn=a", "--peer-skip-client-san-verification=true",
                  "--socket-reuse-port=true", "--discovery-token=t"));
}

TEST(EtcdYaml, SettingsKnowWhereTheyStand) {
  const auto settings =
      settings_of_yaml("name: a\n\nname:  b \n", "c.yml", [](const auto&) { return true; }).value();
  EXPECT_THAT(settings,
              ElementsAre(Setting{"--name", "a", "c.yml:1: name"}, Setting{"--name", "b", "c.yml:3: name"}));
}

TEST(EtcdYaml, MistakesNameFileLineAndKey) {
  EXPECT_THAT(flags("name: a\nnonsense: 1\n").error(), StartsWith("etcd.conf.yml:2: nonsense: unknown key"));
  EXPECT_THAT(flags("peer-transport-security:\n  nonsense: 1\n").error(),
              StartsWith("etcd.conf.yml:2: peer-transport-security.nonsense: unknown key"));
  EXPECT_THAT(flags("name: {a: 1}\n").error(), HasSubstr(":1: name: must be a word"));
  EXPECT_THAT(flags("name: [[a]]\n").error(), HasSubstr("must be a list of words"));
  EXPECT_THAT(flags("client-transport-security: yes\n").error(), HasSubstr("must be a table"));
  EXPECT_THAT(flags("- a\n- b\n").error(), HasSubstr("must be a table of etcd's settings"));
  EXPECT_THAT(flags("name: a\n\tb: c\n").error(),
              StartsWith("etcd.conf.yml:2: not valid YAML: the line begins with a tab"));
  EXPECT_THAT(flags("name: a\nclient-transport-security:\n\tauto-tls: true\n").error(),
              StartsWith("etcd.conf.yml:3: not valid YAML: the line begins with a tab"));
  EXPECT_THAT(flags("name: a\ncors: b: c\n").error(), HasSubstr("needs quotes"));
  EXPECT_THAT(flags("? [a]\n: b\n").error(), HasSubstr("a key must be a word"));
  EXPECT_THAT(read_etcd_yaml("nowhere.yml", [](const auto&) { return true; }).error(),
              HasSubstr("nowhere.yml can not be read"));
}

}  // namespace
}  // namespace quorate::server
