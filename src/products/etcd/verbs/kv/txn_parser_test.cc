#include "etcd/verbs/kv/txn_parser.h"

#include <sstream>

#include <gmock/gmock.h>

namespace quorate::cli {
namespace {

namespace pb = ::etcdserverpb;
using ::testing::HasSubstr;

std::expected<pb::TxnRequest, std::string> parse(const std::string& text) {
  std::istringstream in(text);
  return parse_txn(
      [&]() -> std::optional<std::string> {
        std::string line;
        if (!std::getline(in, line)) return std::nullopt;
        return line;
      },
      [](std::string_view) {});
}

TEST(TxnParser, ReadsTheThreeParts) {
  const auto txn =
      parse("mod(\"k\") > \"0\"\nvalue(\"k\") = \"v\"\n\nput k v\nget k --prefix\n\ndel a b\n\n");
  ASSERT_TRUE(txn.has_value()) << txn.error();
  EXPECT_EQ(txn->compare_size(), 2);
  ASSERT_EQ(txn->success_size(), 2);
  EXPECT_EQ(txn->success(0).request_put().value(), "v");
  EXPECT_EQ(txn->success(1).request_range().range_end(), "l");
  ASSERT_EQ(txn->failure_size(), 1);
  EXPECT_EQ(txn->failure(0).request_delete_range().range_end(), "b");
}

TEST(TxnParser, EmptyPartsAndAnEarlyEndAreFine) {
  EXPECT_EQ(parse("\n\n\n")->ByteSizeLong(), 0U);
  EXPECT_EQ(parse("\nput a b")->success_size(), 1);
}

// A command that failed in front of the pipe.
TEST(TxnParser, NothingAtAllIsNoTransaction) { EXPECT_THAT(parse("").error(), HasSubstr("nothing came in")); }

TEST(TxnParser, StoresValuesAsTyped) {
  const struct {
    const char* line;
    const char* value;
  } cases[] = {
      {R"(put k {"host":"10.0.0.1","ttl":60})", R"({"host":"10.0.0.1","ttl":60})"},
      {R"(put k '{"host": "10.0.0.1", "path": "C:\new"}')", R"({"host": "10.0.0.1", "path": "C:\new"})"},
      {R"(put k "{\"a\": \"b\"}")", R"({"a": "b"})"},
      {R"(put k ["a","b"])", R"(["a","b"])"},
      {R"(put k key="value")", R"(key="value")"},
      {R"(put k it's)", "it's"},
      {R"(put k ^\d+$)", R"(^\d+$)"},
      {R"(put k "")", ""},
      {R"(put k -- -5)", "-5"},
      {R"(put k -5)", "-5"},
      {"put k v\r", "v"},
  };
  for (const auto& one : cases) {
    const auto op = parse_operation(one.line);
    ASSERT_TRUE(op.has_value()) << op.error();
    EXPECT_EQ(op->request_put().value(), one.value) << one.line;
  }
}

TEST(TxnParser, RefusesValuesThatWouldLoseSomething) {
  for (const auto* line : {R"(put k {"a": "b c"})", R"(put k {"a": 1})", R"(put k 'it's')", R"(put k "a"b)",
                           R"(put k "C:\dir")", R"(put k "a""b")", "put k two words"}) {
    const auto op = parse_operation(line);
    ASSERT_FALSE(op.has_value()) << line;
    EXPECT_THAT(op.error(), HasSubstr("malformed operation: ")) << line;
  }
  EXPECT_THAT(parse_operation(R"(put k {"a": 1})").error(), HasSubstr("stands in '…'"));
}

TEST(TxnParser, ReadsWhatEditorsOfWindowsWrite) {
  const auto txn = parse("\xef\xbb\xbfmod(\"k\") > \"0\"\r\n\r\nput k v\r\n\r\n\r\n");
  ASSERT_TRUE(txn.has_value()) << txn.error();
  EXPECT_EQ(txn->compare(0).key(), "k");
  EXPECT_EQ(txn->success(0).request_put().value(), "v");
  EXPECT_EQ(parse("\xef\xbb\xbf\r\nput k v\r\n")->success_size(), 1);
  EXPECT_THAT(parse(std::string("\xff\xfep\0u\0", 6)).error(), HasSubstr("UTF-8"));
}

TEST(TxnParser, KnowsEveryTargetAndOperator) {
  const struct {
    const char* line;
    pb::Compare::CompareTarget target;
    pb::Compare::CompareResult result;
  } cases[] = {
      {"mod(\"k\") > \"1\"", pb::Compare::MOD, pb::Compare::GREATER},
      {"m(\"k\")<\"1\"", pb::Compare::MOD, pb::Compare::LESS},
      {"create(\"k\") = \"1\"", pb::Compare::CREATE, pb::Compare::EQUAL},
      {"c(\"k\") != \"1\"", pb::Compare::CREATE, pb::Compare::NOT_EQUAL},
      {"ver(\"k\") = \"1\"", pb::Compare::VERSION, pb::Compare::EQUAL},
      {"version(\"k\") = \"1\"", pb::Compare::VERSION, pb::Compare::EQUAL},
      {"val(\"k\") = \"1\"", pb::Compare::VALUE, pb::Compare::EQUAL},
      {"  value ( \"k\" ) = \"1\"  ", pb::Compare::VALUE, pb::Compare::EQUAL},
      {"lease(\"k\") = \"1f\"", pb::Compare::LEASE, pb::Compare::EQUAL},
  };
  for (const auto& one : cases) {
    const auto compare = parse_compare(one.line);
    ASSERT_TRUE(compare.has_value()) << compare.error();
    EXPECT_EQ(compare->target(), one.target) << one.line;
    EXPECT_EQ(compare->result(), one.result) << one.line;
    EXPECT_EQ(compare->key(), "k");
  }
  EXPECT_EQ(parse_compare("lease(\"k\") = \"1f\"")->lease(), 31);
  EXPECT_EQ(parse_compare("mod(\"k\") = \"-5\"")->mod_revision(), -5);
  EXPECT_EQ(parse_compare(R"(value("a\")b") = "c\nd")")->key(), "a\")b");
  EXPECT_EQ(parse_compare(R"(value("k") = '{"a":1}')")->value(), R"({"a":1})");
  EXPECT_EQ(parse_compare(R"(value(`k`) = `{"a":"\n"}`)")->value(), R"({"a":"\n"})");
  // A comparison with zero is set, not left out: absent and zero are the same on the wire, but not in
  // meaning.
  EXPECT_EQ(parse_compare("version(\"k\") = \"0\"")->target_union_case(), pb::Compare::kVersion);
}

TEST(TxnParser, SaysWhatIsWrong) {
  for (const auto* line :
       {"k", "mod(k) > \"0\"", "mod(\"k\") ~ \"0\"", "mod(\"k\") > 0", "mod(\"k\") > \"x\"",
        "mod(\"k\") > \"0\" x", "size(\"k\") > \"0\"", "mod(\"k\" > \"0\"", "lease(\"k\") = \"xyz\""}) {
    const auto compare = parse_compare(line);
    ASSERT_FALSE(compare.has_value()) << line;
    EXPECT_THAT(compare.error(), HasSubstr("malformed comparison: ")) << line;
  }
  EXPECT_THAT(parse("\nnonsense a\n").error(), HasSubstr("expecting get, put or del"));
  EXPECT_THAT(parse("\nput a\n").error(), HasSubstr("needs its value"));
  EXPECT_THAT(parse("\nput \"a\n").error(), HasSubstr("needs another"));
  EXPECT_THAT(parse_compare(R"(value("k") = {"a":1})").error(), HasSubstr("in quotes"));
  EXPECT_THAT(parse_compare(R"(value("k") = "{"a":1}")").error(), HasSubstr("behind the value"));
  EXPECT_THAT(parse("\nget a --nonsense\n").error(), HasSubstr("malformed operation"));
  EXPECT_THAT(parse("\nget a --prefix --from-key\n").error(), HasSubstr("choose one"));
}

}  // namespace
}  // namespace quorate::cli
