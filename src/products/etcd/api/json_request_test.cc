#include "etcd/api/json_request.h"

#include <random>

#include <gmock/gmock.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include "api/proto/rpc.pb.h"

namespace quorate::api::etcd {
namespace {

namespace pb = etcdserverpb;
using ::testing::HasSubstr;

template <class Request>
Request request_of(std::string_view json) {
  Request request;
  const auto read = read_json(json, request);
  EXPECT_TRUE(read) << json << ": " << read.error();
  return request;
}

template <class Request>
std::string problem_of(std::string_view json) {
  Request request;
  const auto read = read_json(json, request);
  return read ? "none" : read.error();
}

TEST(JsonRequest, FieldsHaveTwoNames) {
  const auto txn = request_of<pb::TxnRequest>(
      R"({"compare":[{"key":"YQ==","target":"CREATE","result":"LESS","createRevision":"5"}],
          "success":[{"requestPut":{"key":"YQ==","prevKv":true}},{"request_range":{"key":"Yg==","range_end":"Yw=="}}]})");
  EXPECT_EQ(txn.compare(0).key(), "a");
  EXPECT_EQ(txn.compare(0).target(), pb::Compare::CREATE);
  EXPECT_EQ(txn.compare(0).result(), pb::Compare::LESS);
  EXPECT_EQ(txn.compare(0).create_revision(), 5);
  EXPECT_TRUE(txn.success(0).request_put().prev_kv());
  EXPECT_EQ(txn.success(1).request_range().range_end(), "c");
  EXPECT_EQ(request_of<pb::LeaseGrantRequest>(R"({"ID":7,"TTL":"60"})").id(), 7);
  EXPECT_EQ(request_of<pb::MemberAddRequest>(R"({"peerURLs":["http://a:1","http://b:1"]})").peerurls_size(),
            2);
}

TEST(JsonRequest, AMistypedNameOfAnEnumIsNoDefault) {
  EXPECT_EQ(problem_of<pb::TxnRequest>(R"({"compare":[{"key":"YQ==","result":"LES"}]})"),
            R"(compare.result: "LES" is none of EQUAL, GREATER, LESS, NOT_EQUAL)");
  EXPECT_THAT(problem_of<pb::RangeRequest>(R"({"sort_order":"ascend"})"), HasSubstr("NONE, ASCEND, DESCEND"));
  EXPECT_THAT(problem_of<pb::RangeRequest>(R"({"sort_order":9})"), HasSubstr("is none of"));
  EXPECT_THAT(problem_of<pb::RangeRequest>(R"({"sort_order":true})"), HasSubstr("sort_order"));
  EXPECT_THAT(problem_of<pb::WatchCreateRequest>(R"({"filters":["NOPUT","NODEL"]})"), HasSubstr("filters"));
  EXPECT_EQ(request_of<pb::RangeRequest>(R"({"sort_order":2})").sort_order(), pb::RangeRequest::DESCEND);
  EXPECT_EQ(request_of<pb::WatchCreateRequest>(R"({"filters":["NODELETE",0]})").filters(0),
            pb::WatchCreateRequest::NODELETE);
}

TEST(JsonRequest, IntegersAreNumbersOrStrings) {
  const auto limit = [](const std::string& value) {
    return request_of<pb::RangeRequest>("{\"limit\":" + value + "}").limit();
  };
  EXPECT_EQ(limit("9223372036854775807"), INT64_MAX);
  EXPECT_EQ(limit("\"-9223372036854775808\""), INT64_MIN);
  EXPECT_EQ(limit("1e3"), 1000);
  EXPECT_EQ(limit("\"2.0\""), 2);
  EXPECT_EQ(limit("null"), 0);
  for (const char* wrong :
       {"1.5", "\"\"", "\"5x\"", "\" 5\"", "9223372036854775808", "1e300", "true", "[1]", "{}", "\"0x10\""}) {
    EXPECT_THAT(problem_of<pb::RangeRequest>("{\"limit\":" + std::string(wrong) + "}"), HasSubstr("limit: "))
        << wrong;
  }
  EXPECT_EQ(request_of<pb::MemberRemoveRequest>(R"({"ID":"18446744073709551615"})").id(), UINT64_MAX);
  EXPECT_THAT(problem_of<pb::MemberRemoveRequest>(R"({"ID":-1})"), HasSubstr("ID: "));
}

TEST(JsonRequest, TruthIsNoString) {
  EXPECT_TRUE(request_of<pb::RangeRequest>(R"({"serializable":true})").serializable());
  for (const char* wrong : {"1", "\"true\"", "\"yes\"", "[]"}) {
    EXPECT_THAT(problem_of<pb::RangeRequest>("{\"serializable\":" + std::string(wrong) + "}"),
                HasSubstr("serializable"))
        << wrong;
  }
}

TEST(JsonRequest, Base64AsEncodersWriteIt) {
  const auto value = [](const std::string& text) {
    return request_of<pb::PutRequest>("{\"value\":\"" + text + "\"}").value();
  };
  EXPECT_EQ(value("YmFy"), "bar");
  EXPECT_EQ(value(R"(YmFy\n)"), "bar");
  EXPECT_EQ(value(R"(Ym\r\nFy\r\n)"), "bar");
  EXPECT_EQ(value(" YmE= "), "ba");
  EXPECT_EQ(value("YmE"), "ba");
  EXPECT_EQ(value("+/+/"), value("-_-_"));
  EXPECT_EQ(value(R"(\u0059mFy)"), "bar");
  for (const char* wrong : {"bar", "hello", "YmE==", "Ym=E", "a", "YmFy!", "=", "caf\u00e9"}) {
    EXPECT_THAT(problem_of<pb::PutRequest>("{\"value\":\"" + std::string(wrong) + "\"}"),
                HasSubstr("is not base64"))
        << wrong;
  }
  EXPECT_THAT(problem_of<pb::PutRequest>(R"({"value":7})"), HasSubstr("a string in base64"));
}

TEST(JsonRequest, UnknownFieldsAreSkippedWhateverTheyHold) {
  const auto put = request_of<pb::PutRequest>(
      R"({"a":{"key":"Yg==","b":[{"c":[]},null]},"x":"LES","key":"YQ==","y":[1,[2]],"z":null,"value":"Yg=="})");
  EXPECT_EQ(put.key(), "a");
  EXPECT_EQ(put.value(), "b");
}

TEST(JsonRequest, WhatContradictsItselfIsRefused) {
  EXPECT_EQ(problem_of<pb::PutRequest>(R"({"key":"YQ==","key":"Yg=="})"), "key: is there twice");
  EXPECT_THAT(problem_of<pb::PutRequest>(R"({"prev_kv":true,"prevKv":false})"), HasSubstr("twice"));
  EXPECT_THAT(problem_of<pb::TxnRequest>(R"({"success":[{"request_put":{},"request_range":{}}]})"),
              HasSubstr("success.request_range: conflicts with"));
  EXPECT_THAT(problem_of<pb::TxnRequest>(R"({"success":{"request_put":{}}})"), HasSubstr("must be a list"));
  EXPECT_THAT(problem_of<pb::TxnRequest>(R"({"success":[null]})"), HasSubstr("null"));
  EXPECT_THAT(problem_of<pb::TxnRequest>(R"({"success":[[]]})"), HasSubstr("a list"));
  EXPECT_THAT(problem_of<pb::TxnRequest>(R"({"success":["a"]})"), HasSubstr("an object is expected"));
}

TEST(JsonRequest, TextsAsPeopleBringThem) {
  EXPECT_EQ(request_of<pb::PutRequest>("\xEF\xBB\xBF{\"key\":\"YQ==\"}\r\n").key(), "a");
  EXPECT_EQ(request_of<pb::PutRequest>("").key(), "");
  EXPECT_EQ(request_of<pb::PutRequest>(" null ").key(), "");
  EXPECT_THAT(problem_of<pb::PutRequest>(std::string_view("\xFF\xFE{\0}\0", 6)), HasSubstr("UTF-16"));
  EXPECT_THAT(problem_of<pb::PutRequest>(std::string_view("{\0}\0", 4)), HasSubstr("UTF-16"));
  for (const char* wrong :
       {"[]", "7", "\"a\"", "{", "{\"key\":", "{} {}", "{'key':1}", "{\"key\":\"\xFF\"}", "nonsense"}) {
    EXPECT_NE(problem_of<pb::PutRequest>(wrong), "none") << wrong;
  }
  EXPECT_NE(problem_of<pb::TxnRequest>(std::string(100'000, '[')), "none");
  std::string deep;
  for (int i = 0; i < 200; ++i) deep += R"({"success":[{"request_txn":)";
  EXPECT_NE(problem_of<pb::TxnRequest>(deep), "none");
}

// What protobuf's own writer makes of a message is read as that message.
TEST(JsonRequest, ReadsWhatProtobufWrites) {
  std::mt19937_64 random(1);
  const auto bytes = [&random] {
    std::string text(random() % 9, '\0');
    for (char& c : text) c = static_cast<char>(random());
    return text;
  };
  for (int round = 0; round < 2000; ++round) {
    pb::TxnRequest txn;
    for (auto i = random() % 4; i > 0; --i) {
      auto& compare = *txn.add_compare();
      compare.set_key(bytes());
      compare.set_result(static_cast<pb::Compare::CompareResult>(random() % 4));
      random() % 2 == 0 ? compare.set_value(bytes()) : compare.set_lease(static_cast<std::int64_t>(random()));
      auto& put = *txn.add_success()->mutable_request_put();
      put.set_value(bytes());
      put.set_lease(static_cast<std::int64_t>(random()));
      put.set_ignore_lease(random() % 2 == 0);
      *txn.add_failure()->mutable_request_txn()->add_success()->mutable_request_put() = put;
    }
    google::protobuf::util::JsonPrintOptions options;
    options.preserve_proto_field_names = random() % 2 == 0;
    options.always_print_primitive_fields = random() % 2 == 0;
    options.add_whitespace = random() % 2 == 0;
    std::string json;
    ASSERT_TRUE(google::protobuf::util::MessageToJsonString(txn, &json, options).ok());
    pb::TxnRequest read;
    const auto done = read_json(json, read);
    ASSERT_TRUE(done) << json << ": " << done.error();
    ASSERT_TRUE(google::protobuf::util::MessageDifferencer::Equals(read, txn)) << json;
  }
}

}  // namespace
}  // namespace quorate::api::etcd
