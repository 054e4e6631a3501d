#include "zookeeper/config/zoo_logins.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "config/section.h"
#include "zookeeper/config/jaas.h"

namespace quorate::server {
namespace {

using api::zookeeper::sasl::Method;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

constexpr std::string_view jaas_as_kept =
    "\xef\xbb\xbf/* Users;\r\n see the wiki */\r\n"
    "Server {\r\n"
    "  org.apache.zookeeper.server.auth.DigestLoginModule REQUIRED // user_old=\"x\"\r\n"
    "  user_kafka = \"a//b; \\\"c\\\" \\\\ \\101\\344\" \"user_b@c\"=plain\r\n"
    "  user_super=\"${secret}${/}${{x}}${\";\r\n"
    "};\r\n"
    "\"Two\"{a.B optional; c.D sufficient debug=true;};";

TEST(Jaas, ReadsAFileAsPeopleKeepIt) {
  const auto sections = parse_jaas(jaas_as_kept, {{"secret", "s3"}}).value();
  const JaasModule& module = sections.at("Server").at(0);
  EXPECT_EQ(module.line, 4);
  EXPECT_THAT(module.options, ElementsAre(Pair("user_b@c", "plain"), Pair("user_kafka", "a//b; \"c\" \\ Aä"),
                                          Pair("user_super", "s3/${{x}}${")));
  EXPECT_EQ(sections.at("Two").at(1).name, "c.D");
}

TEST(Jaas, NamesTheLineOfAMistake) {
  EXPECT_THAT(parse_jaas("S {\n a.B required\n user_a=\"x\"\n};").error(),
              HasSubstr("4: an option, or the ;"));
  EXPECT_THAT(parse_jaas("S {\n a.B required user_a='x';};").error(),
              HasSubstr("2: a value in double quotes"));
  EXPECT_THAT(parse_jaas("S { a.B required user_a=\"x\n\";};").error(), HasSubstr("1: the line ends within"));
  EXPECT_THAT(parse_jaas("S { a.B user_a=\"x\";};").error(), HasSubstr("1: required, requisite"));
  EXPECT_THAT(parse_jaas("S { a.B required;}").error(), HasSubstr("1: ; is expected"));
  EXPECT_THAT(parse_jaas("S {};\nS {};").error(), HasSubstr("2: a section of this name"));
  EXPECT_THAT(parse_jaas(jaas_as_kept).error(), HasSubstr("6: a value holds ${NAME}"));
}

TEST(Jaas, ADamagedFileIsReadOrRefusedWithoutAWordOfIt) {
  std::mt19937 random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string text(jaas_as_kept.substr(0, round % 3 == 0 ? random() % 200 + 1 : std::string::npos));
    for (int n = 0; n < 2; ++n) text[random() % text.size()] = "\"\\/*{};=$\n7\0"[random() % 12];
    const auto sections = parse_jaas(text, {{"secret", "s3"}});
    if (sections) continue;
    ASSERT_GE(std::stoi(sections.error()), 1);
    for (const char* word : {"kafka", "plain", "secret", "s3", "\n"})
      ASSERT_FALSE(sections.error().contains(word)) << sections.error();
  }
}

class ZooLogins : public ::testing::Test {
 protected:
  ~ZooLogins() override { std::filesystem::remove(file_); }

  Zookeeper read(const std::string& jaas, const std::string& lines = "") {
    std::ofstream(file_) << jaas;
    ZooProperties properties("java.security.auth.login.config=file:" + file_ + "\n" + lines, "zoo.cfg");
    Zookeeper zookeeper;
    read_zoo_logins(properties, zookeeper);
    warnings_ = properties.warnings();
    return zookeeper;
  }
  std::string refusal(const std::string& jaas, const std::string& lines = "") {
    try {
      read(jaas, lines);
    } catch (const Wrong& wrong) {
      return wrong.words;
    }
    return "taken";
  }

  const std::string file_ = ::testing::TempDir() + "jaas-" + std::to_string(getpid());
  const std::string users_ =
      R"(Server { a.PlainLoginModule required user_a="1"; b.C required user_super="2"; };)";
  std::vector<std::string> warnings_;
};

TEST_F(ZooLogins, TakesUsersOrAKeytabFromTheServersSection) {
  const auto sasl =
      read(users_, "SASLAuthenticationProvider.superPassword=3\nsuperUser=a\nsuperUser.2=b").sasl;
  EXPECT_EQ(sasl.method, Method::digest_md5);
  EXPECT_THAT(sasl.passwords, ElementsAre(Pair("a", "1"), Pair("super", "3")));
  EXPECT_THAT(sasl.super_users, ElementsAre("a", "b"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("user_super has only the rights of its own name")));

  const std::string both =
      users_ +
      R"(Zk { com.sun.Krb5LoginModule required useKeyTab=true keyTab="FILE:/k" principal="z/h@R"; };)";
  const auto kerberos = read(both,
                             "sasl.serverconfig=Zk\nkerberos.removeHostFromPrincipal=true\nkerberos."
                             "removeRealmFromPrincipal=TRUE")
                            .sasl;
  EXPECT_EQ(kerberos.method, Method::kerberos);
  EXPECT_EQ(kerberos.keytab + " " + kerberos.principal, "/k z/h@R");
  EXPECT_TRUE(kerberos.remove_host && !kerberos.remove_realm);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("removeRealmFromPrincipal: \"TRUE\" is false")));

  EXPECT_EQ(read(users_, "sasl.serverconfig=Other").sasl.method, Method::none);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("has no section Other")));
}

TEST_F(ZooLogins, DemandsOnlyWhatAClientCanDo) {
  EXPECT_THAT(read(users_, "enforce.auth.schemes=digest").required_schemes, ElementsAre());
  const std::string enforced = "enforce.auth.enabled=true\nenforce.auth.schemes=";
  EXPECT_THAT(read("", enforced + "x509 , digest").required_schemes, ElementsAre("digest", "x509"));
  EXPECT_THAT(read(users_, enforced + "ip\nsessionRequireClientSASLAuth=true").required_schemes,
              ElementsAre("sasl"));
  EXPECT_THAT(refusal("", enforced + "sasl"), HasSubstr("enforce.auth.schemes: asks for SASL"));
  EXPECT_THAT(refusal("", enforced + "mine"), HasSubstr("no client can log in by mine"));
  EXPECT_THAT(refusal("", enforced), HasSubstr("enforce.auth.schemes: is not set"));
  EXPECT_THAT(refusal("Server {"), HasSubstr(file_ + ":1: the class of a login module"));
  EXPECT_THAT(refusal("Server { a.Krb5LoginModule required useTicketCache=true; };"),
              HasSubstr("useKeyTab=true"));
  EXPECT_THAT(refusal("", "audit.enable=true\naudit.impl.class=my.Own"),
              HasSubstr("audit.impl.class: is not"));
}

}  // namespace
}  // namespace quorate::server
