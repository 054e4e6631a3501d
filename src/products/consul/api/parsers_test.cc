// The readers of what clients write: filters, rules, and Go's values.
#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "consul/api/filter.h"
#include "consul/api/json_out.h"
#include "consul/api/rules.h"
#include "consul/api/text.h"
#include "core/rng.h"

namespace quorate::api::consul {
namespace {

constexpr std::string_view sample =
    R"({"Name":"","Port":0,"On":false,"Tags":[],"Meta":{"*":""},"Checks":[{"Status":""}]})";
constexpr std::string_view element =
    R"({"Name":"web-1","Port":80,"On":true,"Tags":["a"],"Meta":{"k-1":"v"},"Checks":[{"Status":"x"},{"Status":"y"}]})";

// Any text is taken or refused. Nothing else is thrown, and nothing crashes.
template <class Read>
void survives_damage(const std::string& whole, Read read) {
  Rng rng(1);
  for (int round = 0; round < 3000; ++round) {
    std::string text = whole;
    for (auto changes = rng.between(1, 3); changes != 0 && !text.empty(); --changes) {
      const std::size_t at = rng.below(text.size());
      const std::string other = rng.chance(0.2) ? std::string(1, static_cast<char>(rng.below(256)))
                                                : whole.substr(rng.below(whole.size()), rng.below(4));
      text.replace(at, rng.chance(0.1) ? text.npos : rng.below(4), other);
    }
    try {
      read(text);
    } catch (const Reply& refusal) {
      ASSERT_FALSE(refusal.body.empty()) << text;
    }
  }
}

TEST(ConsulFilter, Selects) {
  for (const char* yes :
       {R"(Name == "web-1")", "Port==80 and On == true", "a in Tags", "Tags not contains b", "`eb` in Name",
        R"(Meta["k-1"] == v)", "Meta.other != v", "Checks.Status == y and Checks.Status != y",
        "Port == 1 and Port == 2 or Tags is not empty", "not not Name matches `^w.*1$`"})
    EXPECT_TRUE(Filter(yes, sample).passes(element)) << yes;
  for (const char* no :
       {"Name == web", "Port != 80", "A in Tags", "other in Meta", "Meta is empty", "Checks.Status == z",
        "Port == 1 and (Port == 2 or Port == 80)", "not Port == 80 or On == false"})
    EXPECT_FALSE(Filter(no, sample).passes(element)) << no;
  for (const char* bad : {"Name", "Name ==", "name == a", "Port == x", "Tags == a", "1 in Port", "(Port == 1",
                          "Name == \"a", "Name matches `(`", "Port == 1 Port", "Meta.a.b == c"})
    EXPECT_THROW(Filter(bad, sample), Reply) << bad;
}

TEST(ConsulFilter, APatternIsOneOfGo) {
  const auto matches = [](const std::string& pattern, const std::string& name) {
    return Filter("Name matches `" + pattern + "`", sample).passes(R"({"Name":")" + name + "\"}");
  };
  EXPECT_TRUE(matches("^M.nchen$", "München"));
  EXPECT_TRUE(matches("(?i)^MÜNCHEN$", "München"));
  EXPECT_TRUE(matches(R"(^\p{Greek}+$)", "αβγ"));
  EXPECT_TRUE(matches("^(?P<first>a)(?<second>b)$", "ab"));
  EXPECT_TRUE(matches(R"(^\(?<a$)", "<a"));
  EXPECT_FALSE(matches("^..$", "ü"));
  for (const char* only_perl : {"a(?=b)", "(?<=a)b", R"((a)\1)"})
    EXPECT_THROW(matches(only_perl, "ab"), Reply) << only_perl;
}

TEST(ConsulFilter, APatternTakesBoundedSteps) {
  EXPECT_FALSE(
      Filter("Name matches `^(a*)*(a*)*b$`", sample).passes(R"({"Name":")" + std::string(500, 'a') + "\"}"));
}

TEST(ConsulFilter, SurvivesDamage) {
  survives_damage(
      R"(not (Meta["k-1"] == "v\n" or -1.5 not in Tags) and Checks.Status matches `^[x-z]+` and Tags is empty)",
      [](const std::string& text) { (void)Filter(text, sample).passes(element); });
}

TEST(ConsulRules, AreReadInBothForms) {
  const std::string hcl =
      "key_prefix \"a/\" { policy = \"list\" }\nkey_prefix \"b\" { policy = \"deny\" }\nacl = \"read\"";
  const std::string json =
      R"({"key_prefix":[{"a/":[{"policy":"list"}]},{"b":{"policy":"deny"}}],"acl":"read"})";
  for (const std::string& text : {hcl, json}) {
    const auto rules = parse_rules(text);
    ASSERT_EQ(rules.size(), 3U);
    EXPECT_TRUE(rules[1].prefix && rules[1].name == "b" && rules[1].access == model::Access::deny);
    survives_damage(text, [](const std::string& damaged) { (void)parse_rules(damaged); });
  }
  for (const char* bad :
       {R"(keys "a" { policy = "read" })", R"(node "a" { policy = "list" })", R"(key "a" {})"})
    EXPECT_THROW((void)parse_rules(bad), Reply) << bad;
}

TEST(ConsulText, ValuesComeBackAsTheyWent) {
  for (const char* text : {"1h0m0s", "1m30.5s", "10s", "1.5ms", "7ns"})
    EXPECT_EQ(duration_text(duration_in(text).value()), text);
  EXPECT_EQ(time_text(time_in("2030-01-02T03:04:05.25+01:00").value()), "2030-01-02T02:04:05.25Z");
  EXPECT_EQ(time_in("0001-01-01T00:00:00Z"), Duration());
  EXPECT_EQ(from_base64("a=b="), std::nullopt);
  survives_damage("é€😀 <\"\\\n/v1/kv/a%2Fb?x=1&y=%41+", [](const std::string& bytes) {
    ASSERT_EQ(from_base64(to_base64(bytes)), bytes);
    const std::string json = Json().value(model::Names{bytes}).take();
    ASSERT_EQ(boost::json::parse(json), boost::json::parse(indented(json)));
    (void)Request::of("GET", bytes);
  });
}

}  // namespace
}  // namespace quorate::api::consul
