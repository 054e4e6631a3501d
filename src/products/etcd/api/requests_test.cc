// Fields and metadata whose effect shows only at a node in a certain state. tests/e2e/request_fields_test.py
// accounts for all fields.
#include "etcd/api/testing/api_server.h"
#include "etcd/model/store.h"

namespace quorate::api::etcd::testing {
namespace {

class Requests : public ApiTest {
 protected:
  // "status body" of a call through the JSON gateway.
  std::string post(const std::string& path, const std::string& json,
                   const Http2Client::Headers& fields = {}) {
    const auto stream = client.open("POST", path, fields);
    client.send(stream, json);
    client.half_close(stream);
    const auto& response = client.finished(stream);
    return response.status + " " + response.body;
  }
};

using ::testing::HasSubstr;
using ::testing::StartsWith;

TEST_F(Requests, OnlyLinearizableReadsNeedOtherMembers) {
  server.node.failure = replica::Failure::timed_out;
  EXPECT_THAT(post("/v3/kv/range", R"({"key":"aw=="})"), StartsWith("503"));
  EXPECT_THAT(post("/v3/kv/range", R"({"key":"aw==","serializable":true})"), StartsWith("200"));
  EXPECT_THAT(post("/v3/cluster/member/list", "{}"), StartsWith("200"));
  EXPECT_THAT(post("/v3/cluster/member/list", R"({"linearizable":true})"), StartsWith("503"));
}

TEST_F(Requests, APhysicalCompactionHasRemovedTheRows) {
  pb::TxnRequest txn;
  for (int i = 0; i < 100; ++i) txn.add_success()->mutable_request_put()->set_key(std::to_string(i));
  for (int i = 0; i < 60; ++i) call<pb::TxnResponse>("etcdserverpb.KV/Txn", txn);
  const auto bytes = [this] { return server.node.model().statistics().bytes; };
  const auto before = bytes();
  pb::CompactionRequest request;
  request.set_revision(10);
  call<pb::CompactionResponse>("etcdserverpb.KV/Compact", request);
  EXPECT_EQ(bytes(), before);
  request.set_revision(61);
  request.set_physical(true);
  EXPECT_EQ(call<pb::CompactionResponse>("etcdserverpb.KV/Compact", request).header().revision(), 61);
  EXPECT_LT(bytes(), before / 20);
  EXPECT_EQ(models::etcd::load_state(server.node.engine()).log_time, Duration::zero());
  EXPECT_THAT(failure("etcdserverpb.KV/Compact", request), HasSubstr("has been compacted"));
}

TEST_F(Requests, APhysicalCompactionShortensNoLease) {
  pb::LeaseGrantRequest grant;
  grant.set_ttl(600);
  call<pb::LeaseGrantResponse>("etcdserverpb.Lease/LeaseGrant", grant);
  server.node.tick(1s);
  pb::TxnRequest txn;
  for (int i = 0; i < 100; ++i) txn.add_success()->mutable_request_put()->set_key(std::to_string(i));
  for (int i = 0; i < 60; ++i) call<pb::TxnResponse>("etcdserverpb.KV/Txn", txn);
  grant.set_ttl(1);  // a second after the last tick
  put("leased", "v", call<pb::LeaseGrantResponse>("etcdserverpb.Lease/LeaseGrant", grant).id());
  pb::CompactionRequest request;
  request.set_revision(61);
  request.set_physical(true);
  call<pb::CompactionResponse>("etcdserverpb.KV/Compact", request);
  server.node.tick(1s);
  EXPECT_EQ(get("leased").count(), 1);
  server.node.tick(1s);
  EXPECT_EQ(get("leased").count(), 0);
}

TEST_F(Requests, UnknownAlarmsAreRefused) {
  pb::AlarmRequest request;
  request.set_action(static_cast<pb::AlarmRequest::AlarmAction>(3));
  EXPECT_EQ(failure("etcdserverpb.Maintenance/Alarm", request), "3: quorate: 3 is not a known action");
  request.set_action(pb::AlarmRequest::ACTIVATE);
  request.set_alarm(static_cast<pb::AlarmType>(3));
  EXPECT_EQ(failure("etcdserverpb.Maintenance/Alarm", request), "3: quorate: 3 is not a known alarm");
}

TEST_F(Requests, TheGatewayTakesMetadata) {
  const std::string range = R"({"key":"aw==","serializable":true})";
  server.node.set_leader(NodeId());
  EXPECT_THAT(post("/v3/kv/range", range), StartsWith("200"));
  EXPECT_THAT(post("/v3/kv/range", range, {{"grpc-metadata-hasleader", "true"}}), HasSubstr("no leader"));
  EXPECT_THAT(post("/v3/kv/range", range, {{"grpc-metadata-client-api-version", "\xc3\xa9"}}),
              HasSubstr("invalid client api version"));
}

TEST_F(Requests, ALearnerServesLikeAFollower) {
  server.node.learner = true;
  put("k", "v");
  EXPECT_EQ(get("k").count(), 1);
}

class JoiningLearner : public Requests {
 protected:
  JoiningLearner() { server.node.join_as_learner(NodeId(4)); }
};

TEST_F(JoiningLearner, SendsEachClientAwayWithItsOwnCode) {
  pb::RangeRequest request;  // as a put, too
  request.set_key("k");
  const std::string text = ": etcdserver: rpc not supported for learner";
  for (const char* method : {"etcdserverpb.KV/Put", "etcdserverpb.Watch/Watch"}) {
    EXPECT_EQ(failure(method, request), "14" + text);
    for (const auto& [version, code] : {std::pair("3.4", "14"), {"3.5", "14"}, {"3.6", "9"}, {"3.10", "9"}})
      EXPECT_EQ(failure(method, request, {{"client-api-version", version}}), code + text) << version;
  }
  request.set_serializable(true);
  call<pb::RangeResponse>("etcdserverpb.KV/Range", request);
  call<pb::StatusResponse>("etcdserverpb.Maintenance/Status", pb::StatusRequest());
  server.node.publish(NodeId(4), {"four", {}, {}});
  put("k", "v");
}

TEST_F(JoiningLearner, SendsOnlyGoClientsAwayBeforeItKnowsItsRole) {
  server.node.learner = false;
  pb::PutRequest request;
  request.set_key("k");
  EXPECT_THAT(failure("etcdserverpb.KV/Put", request, {{"client-api-version", "3.7"}}), StartsWith("9: "));
  put("k", "v");
}

}  // namespace
}  // namespace quorate::api::etcd::testing
