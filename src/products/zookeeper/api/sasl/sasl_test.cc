#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "zookeeper/api/sasl/digest_md5.h"
#include "zookeeper/api/sasl/kerberos.h"
#include "zookeeper/api/sasl/names.h"

namespace quorate::api::zookeeper::sasl {
namespace {

using ::testing::HasSubstr;

// The name that the server has learnt, or why it has not.
std::string log_in(const std::string& user, const std::string& password) {
  const auto server = open_digest_md5({{"ann", "secret"}, {"b@c", "pä\"ss"}, {"none", ""}}).value()->begin();
  const auto client = digest_md5_client(user, password);
  Step told = Progress{.token = ""};
  while (told && !told->user) {
    const Step asked = client->step(told->token.value_or(""));
    if (!asked) return "client: " + asked.error();
    told = server->step(asked->token.value_or(""));
  }
  if (!told) return "refused: " + told.error();
  EXPECT_EQ(client->step(told->token.value_or("")).value().user, user);
  return told->user.value_or("");
}

TEST(DigestMd5, ProvesANameByItsPassword) {
  EXPECT_EQ(log_in("ann", "secret"), "ann");
  EXPECT_EQ(log_in("b@c", "pä\"ss"), "b@c");
  EXPECT_THAT(log_in("ann", "Secret"), HasSubstr("refused: the password is wrong"));
  EXPECT_THAT(log_in("ann", "pä\"ss"), HasSubstr("refused: the password is wrong"));
  EXPECT_THAT(log_in("Ann", "secret"), HasSubstr("refused: the JAAS file has no such user"));
  EXPECT_THAT(log_in("none", ""), HasSubstr("refused"));
}

TEST(DigestMd5, AnAnswerFitsOnlyItsOwnChallenge) {
  const auto mechanism = open_digest_md5({{"ann", "secret"}}).value();
  const auto first = mechanism->begin();
  const auto second = mechanism->begin();
  const auto client = digest_md5_client("ann", "secret");
  ASSERT_TRUE(client->step("") && second->step(""));
  const std::string answer =
      client->step(first->step("").value().token.value_or("")).value().token.value_or("");
  EXPECT_FALSE(second->step(answer));
  EXPECT_FALSE(mechanism->begin()->step(answer).value().user);
  EXPECT_EQ(first->step(answer).value().user, "ann");
}

TEST(DigestMd5, ADirectiveThatComesTwiceIsRefused) {
  const auto mechanism = open_digest_md5({{"a,b=c,b=d", "secret"}}).value();
  for (const std::string front : {"", R"(USERNAME="other",)"}) {
    const auto server = mechanism->begin();
    const auto client = digest_md5_client("a,b=c,b=d", "secret");
    ASSERT_TRUE(client->step(""));
    const auto answer = client->step(server->step("").value().token.value_or("")).value().token.value_or("");
    EXPECT_EQ(server->step(front + answer).has_value(), front.empty());
  }
}

TEST(Kerberos, NamesAKeytabThatIsMissing) {
  EXPECT_THAT(open_kerberos("zookeeper/zk1@EXAMPLE.COM", "/none/zk.keytab").error(),
              HasSubstr("no key of zookeeper/zk1@EXAMPLE.COM in /none/zk.keytab"));
}

std::string named(const std::string& principal, const std::string& rules, bool remove = true) {
  const auto naming =
      make_naming({.name_rules = rules, .remove_host = remove, .remove_realm = remove}, "HERE");
  return naming ? (*naming)(principal) : naming.error();
}

TEST(Names, LoseHostAndRealmOnlyWhereARuleApplies) {
  EXPECT_EQ(named("kafka/k1@HERE", "DEFAULT", false), "kafka/k1@HERE");
  EXPECT_EQ(named("kafka/k1@HERE", "DEFAULT"), "kafka");
  EXPECT_EQ(named("kafka/k1@THERE", "DEFAULT"), "kafka/k1@THERE");
  EXPECT_EQ(named("a/b", "DEFAULT"), "a/b");
  EXPECT_EQ(named("a@b@HERE", "DEFAULT"), "a@b@HERE");
}

TEST(Names, FollowTheFirstRuleThatApplies) {
  const std::string rules = R"(RULE:[2:$1@$0]([nd]n@A\.B)s/.*/hdfs/ RULE:[1:$1@$0](.*@A\.B)s/@.*//)"
                            R"(RULE:[2:$2;$1](.*;root)s/(.)o/$1u/g RULE:[2:$1@$0](x@.*) DEFAULT )";
  EXPECT_EQ(named("nn/h@A.B", rules), "hdfs");
  EXPECT_EQ(named("nn/h@A.B", rules, false), "hdfs/h@A.B");
  EXPECT_EQ(named("nnn/h@A.B", rules), "nnn/h@A.B");
  EXPECT_EQ(named("ann@A.B", rules), "ann");
  EXPECT_EQ(named("root/host@C", rules), "hust;ruot");
  EXPECT_EQ(named("x/h@HERE", rules), "x/h@HERE");  // the rule leaves an @
  EXPECT_EQ(named("y/h@HERE", rules), "y");
}

TEST(Names, RulesThatCouldMeanSomethingElseAreRefused) {
  for (const char* rule :
       {"default", "RULE:[1:$2]", "RULE:[1:$]", "RULE:[1:$10]", "RULE:[1:$1]([)", R"(RULE:[1:$1](\Qa\E))",
        "RULE:[1:$1]([a-z&&b])", "RULE:[1:$1](a*+)", "RULE:[1:$1]s/a/$&/", "RULE:[1:$1]/L"})
    EXPECT_THAT(named("a@HERE", std::string("DEFAULT ") + rule), HasSubstr("auth_to_local: rule ")) << rule;
}

TEST(Names, AnyRulesGiveANameOrARefusal) {
  constexpr const char* pieces[] = {"RULE:[1:", "RULE:[2:", "$", "$1", "$2", "0", "]", "]", "(",      ")",
                                    ".*",       "s/",       "/", "g",  "\\", "@", "[", " ", "DEFAULT"};
  std::mt19937 random(1);
  for (int round = 0; round < 3000; ++round) {
    std::string rules = pieces[random() % 2];
    for (auto n = random() % 8; n > 0; --n) rules += pieces[random() % std::size(pieces)];
    EXPECT_THAT(named(round % 2 == 0 ? "a/b@HERE" : "a@HERE", rules, false),
                ::testing::AnyOf(::testing::EndsWith("@HERE"), HasSubstr("auth_to_local: rule ")));
  }
}

}  // namespace
}  // namespace quorate::api::zookeeper::sasl
