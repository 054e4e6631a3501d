// What etcd serves is served here, in bounded memory: by portions, or by making the client wait.
#include <random>

#include <google/protobuf/util/json_util.h>

#include "etcd/api/json_portions.h"
#include "etcd/api/testing/api_server.h"
#include "etcd/model/portions.h"
#include "http/testing/log.h"

namespace quorate::api::etcd::testing {
namespace {

using http::testing::Log;
using models::etcd::Portions;
using models::etcd::Result;
using ::testing::HasSubstr;

std::string json_of(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  EXPECT_TRUE(google::protobuf::util::MessageToJsonString(message, &json, options).ok());
  return json;
}

// The model's whole answer is the reference, for requests made at random.
class InPortions : public ApiTest {
 protected:
  std::int64_t below(std::int64_t n) {
    return static_cast<std::int64_t>(random_() % static_cast<unsigned>(n));
  }
  std::string key() { return "k" + std::to_string(10 + below(30)); }
  std::string end() { return below(4) == 0 ? "" : below(3) == 0 ? std::string(1, '\0') : key(); }
  std::string value() { return std::string(static_cast<std::size_t>(below(200)), "abc"[below(3)]); }
  std::int64_t revision() { return below(4) == 0 ? 1 + below(server.node.model().revision()) : 0; }

  pb::RangeRequest some_range() {
    pb::RangeRequest range;
    range.set_key(key());
    range.set_range_end(end());
    range.set_revision(revision());
    range.set_limit(below(2) * below(8));
    range.set_sort_order(static_cast<pb::RangeRequest::SortOrder>(below(2) * below(3)));
    range.set_sort_target(static_cast<pb::RangeRequest::SortTarget>(below(2) * below(5)));
    range.set_keys_only(below(5) == 0);
    range.set_count_only(below(9) == 0);
    range.set_min_mod_revision(revision());
    range.set_max_create_revision(revision());
    return range;
  }
  pb::TxnRequest some_txn(bool writes, int depth = 0) {
    pb::TxnRequest txn;
    auto& compare = *txn.add_compare();
    compare.set_key(key());
    compare.set_result(pb::Compare::GREATER);
    for (auto n = below(10); n > 0; --n) {
      auto& op = below(2) == 0 ? *txn.add_success() : *txn.add_failure();
      const auto kind = below(writes ? 8 : 4);
      if (kind == 0 && depth < 2) {
        *op.mutable_request_txn() = some_txn(writes, depth + 1);
      } else if (kind < 4) {
        *op.mutable_request_range() = some_range();
      } else if (kind < 7) {
        op.mutable_request_put()->set_key(key());
        op.mutable_request_put()->set_value(value());
        op.mutable_request_put()->set_prev_kv(below(2) == 0);
      } else {
        op.mutable_request_delete_range()->set_key(key());
        op.mutable_request_delete_range()->set_range_end(below(2) == 0 ? key() : "");
        op.mutable_request_delete_range()->set_prev_kv(below(4) != 0);
      }
    }
    return txn;
  }

  Result apply(models::etcd::Op op, const google::protobuf::MessageLite& request) {
    std::optional<Result> result;
    server.node.propose(models::etcd::command(op, request.SerializeAsString()),
                        [&](const replica::Outcome<Bytes>& outcome) { result = decode(outcome).value(); });
    server.io.restart();
    while (!result) server.io.run_one();
    return *result;
  }
  void put_some() {
    pb::PutRequest request;
    request.set_key(key());
    request.set_value(value());
    apply(models::etcd::Op::put, request);
  }
  models::etcd::Moment moment() {
    return {server.node.engine().snapshot(), server.node.model().revision(), 0, below(2) == 0};
  }

  template <class Response>
  void expect_same(Portions& portions, const Result& whole) {
    while (!portions.measure(SIZE_MAX)) {
    }
    if (portions.obstacle() == Portions::Obstacle::written_twice) return;
    ASSERT_EQ(portions.obstacle(), Portions::Obstacle::none);
    ASSERT_EQ(portions.size(), whole.body.size());
    std::string body;
    std::string json;
    JsonPortions converter(*Response::descriptor(), portions.size());
    while (!portions.done()) {
      const auto most = static_cast<std::size_t>(1 + below(300));
      const std::string portion = portions.next(static_cast<std::size_t>(1 + below(300)), most);
      ASSERT_LE(portion.size(), most);
      if (below(3) == 0) portions.close_cursor();
      body += portion;
      json += converter.convert(portion);
    }
    ASSERT_EQ(body, whole.body.view());
    Response response;
    ASSERT_TRUE(response.ParseFromString(body));
    if (body.empty()) return;
    ASSERT_EQ(json, json_of(response));
    ++compared;
  }
  int compared = 0;

 private:
  std::mt19937 random_{1};
};

TEST_F(InPortions, AReadIsWhatItIsWhole) {
  for (int i = 0; i < 500 && !HasFailure(); ++i) {
    put_some();
    const auto range = some_range();
    Portions of_range(moment(), range);
    expect_same<pb::RangeResponse>(of_range, server.node.model().range(range));
    const auto txn = some_txn(false);
    Portions of_txn(moment(), txn);
    expect_same<pb::TxnResponse>(of_txn, server.node.model().read_txn(txn));
  }
  EXPECT_GT(compared, 600);
}

TEST_F(InPortions, TheAnswerOfAWriteIsReadFromHistory) {
  for (int i = 0; i < 1'000 && !HasFailure(); ++i) {
    const auto txn = some_txn(true);
    const Result result = apply(models::etcd::Op::txn, txn);
    put_some();  // later than the answer
    if (result.error != models::etcd::Error::none) continue;
    Portions portions(moment(), txn, result);
    expect_same<pb::TxnResponse>(portions, result);
  }
  EXPECT_GT(compared, 500);
}

// 4 MB of records, and room for a quarter of them.
class LargeAnswers : public ApiTest {
 protected:
  static constexpr std::size_t room = 1'000'000;
  static constexpr int keys = 20;

  LargeAnswers() : ApiTest(Settings{.max_unread_bytes = room, .max_sort_bytes = 10'000}) {
    for (int i = 0; i < keys; ++i) put("k" + std::to_string(10 + i), std::string(200'000, 'v'));
    all.set_key("k");
    all.set_range_end("l");
  }
  template <class Response>
  Response end(Http2Client& of, std::int32_t id) {
    Response response;
    EXPECT_EQ(of.finished(id).grpc_status(), "0") << of.response(id).grpc_message();
    EXPECT_TRUE(response.ParseFromString(of.response(id).messages().at(0)));
    return response;
  }
  std::size_t unread() { return server.api.handler().backlog->bytes; }

  pb::RangeRequest all;
};

TEST_F(LargeAnswers, AreAllServedInLittleMemory) {
  std::vector<std::int32_t> calls(8);
  for (auto& id : calls) id = client.call("/etcdserverpb.KV/Range", all.SerializeAsString());
  std::size_t peak = 0;
  EXPECT_TRUE(client.until([&] {
    peak = std::max(peak, unread());
    return std::ranges::all_of(calls, [&](auto id) { return client.response(id).closed; });
  }));
  EXPECT_LT(peak, 2 * room);
  for (const auto id : calls) EXPECT_EQ(end<pb::RangeResponse>(client, id).kvs_size(), keys);
}

TEST_F(LargeAnswers, DoNotWaitForClientsThatDoNotRead) {
  Http2Client deaf(server.io, server.listener.port(), 0);
  std::vector<std::int32_t> calls(30);
  for (auto& id : calls) id = deaf.call("/etcdserverpb.KV/Range", all.SerializeAsString());
  EXPECT_TRUE(deaf.until([&] { return !deaf.response(calls.back()).status.empty() && unread() > room; }));
  all.set_limit(keys - 1);
  const auto page = call<pb::RangeResponse>("etcdserverpb.KV/Range", all);
  EXPECT_EQ(page.kvs_size(), keys - 1);
  EXPECT_EQ(page.count(), keys);
  EXPECT_TRUE(page.more());
  EXPECT_LT(unread(), 2 * room + calls.size() * 100'000);
}

TEST_F(LargeAnswers, OfThousandsThatAreNotReadAreBoundedTogether) {
  Http2Client deaf(server.io, server.listener.port(), 0);
  all.clear_range_end();
  all.set_key("k10");
  const Log log;
  for (int i = 0; i < 1'000; ++i) deaf.call("/etcdserverpb.KV/Range", all.SerializeAsString());
  EXPECT_TRUE(deaf.until([&] { return log.text().contains(limit::crowded.what) && unread() > 2 * room; }));
  EXPECT_EQ(get("none").count(), 0);
  int turns = 0;
  deaf.until([&] { return ++turns > 300; });
  EXPECT_LT(unread(), 30 * room);  // a portion for each would be 64 times
}

TEST_F(LargeAnswers, AreOfOneMomentWhateverHappensMeanwhile) {
  Http2Client slow(server.io, server.listener.port());
  const auto id = slow.call("/etcdserverpb.KV/Range", all.SerializeAsString());
  EXPECT_TRUE(slow.until([&] { return !slow.response(id).status.empty(); }));
  pb::CompactionRequest compact;
  compact.set_revision(del("k29").header().revision());
  call<pb::CompactionResponse>("etcdserverpb.KV/Compact", compact);
  server.node.tick(1s);
  const auto range = end<pb::RangeResponse>(slow, id);
  EXPECT_EQ(range.kvs_size(), keys);
  EXPECT_EQ(range.header().revision(), compact.revision() - 1);
}

TEST_F(LargeAnswers, AreGivenAsJson) {
  const std::string expected = json_of(call<pb::RangeResponse>("etcdserverpb.KV/Range", all));
  const auto id = client.open("POST", "/v3/kv/range", {});
  client.send(id, json_of(all));
  client.half_close(id);
  EXPECT_TRUE(client.finished(id).body == expected);
}

TEST_F(LargeAnswers, AreOneMessageOfAWebSocket) {
  const std::string expected = json_of(call<pb::RangeResponse>("etcdserverpb.KV/Range", all));
  RawClient socket(server.io, server.listener.port());
  const std::string request = json_of(all);
  socket.write(
      "GET /v3/kv/range HTTP/1.1\r\nhost: t\r\nupgrade: websocket\r\nconnection: upgrade\r\n"
      "sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n" +
      std::string{'\x81', static_cast<char>(0x80U | request.size()), 0, 0, 0, 0} + request);
  ASSERT_TRUE(socket.until([&] { return socket.received().ends_with("\x88\x02\x03\xe8"); }));
  std::string_view frames = socket.received();
  frames.remove_prefix(frames.find("\r\n\r\n") + 4);
  std::string message;
  for (bool last = false; !last;) {
    EXPECT_EQ(frames.at(0) & 0x0F, message.empty() ? 1 : 0);  // text, then continuations
    last = (frames.at(0) & 0x80) != 0;
    const std::size_t more = frames[1] == 127 ? 8 : frames[1] == 126 ? 2 : 0;
    std::size_t size = 0;
    for (const char c : more == 0 ? frames.substr(1, 1) : frames.substr(2, more))
      size = size << 8U | static_cast<unsigned char>(c);
    message += frames.substr(2 + more, size);
    frames.remove_prefix(2 + more + size);
  }
  EXPECT_TRUE(message == expected);
}

TEST_F(LargeAnswers, AreSortedWithinTheMemoryForThat) {
  const Log log;
  all.set_sort_order(pb::RangeRequest::DESCEND);
  std::vector<std::int32_t> calls(5);  // more than are sorted at once
  for (auto& id : calls) id = client.call("/etcdserverpb.KV/Range", all.SerializeAsString());
  for (const auto id : calls) EXPECT_EQ(end<pb::RangeResponse>(client, id).kvs(0).key(), "k29");
  all.set_sort_target(pb::RangeRequest::VALUE);
  EXPECT_THAT(failure("etcdserverpb.KV/Range", all), HasSubstr("8: quorate: sorting"));
  EXPECT_THAT(log.text(), HasSubstr(limit::sorting.what));
}

TEST_F(LargeAnswers, OfAWriteAreGivenThoughThereIsNoRoom) {
  pb::DeleteRangeRequest request;
  request.set_key("k");
  request.set_range_end("l");
  request.set_prev_kv(true);
  server.api.handler().backlog->limit = 0;
  pb::PutRequest put;
  put.set_key("k10");
  put.set_prev_kv(true);
  EXPECT_EQ(call<pb::PutResponse>("etcdserverpb.KV/Put", put).prev_kv().value().size(), 200'000U);
  const auto deleted = call<pb::DeleteRangeResponse>("etcdserverpb.KV/DeleteRange", request);
  EXPECT_EQ(deleted.deleted(), keys);
  EXPECT_EQ(deleted.prev_kvs_size(), keys);
  call<pb::LeaseLeasesResponse>("etcdserverpb.Lease/LeaseLeases", pb::LeaseLeasesRequest());
}

// The model keeps 64 MiB of a result.
TEST_F(LargeAnswers, OfATransactionAreGivenThoughTheModelDropsThem) {
  pb::TxnRequest txn;
  for (int i = 0; i < 18; ++i) *txn.add_success()->mutable_request_range() = all;
  auto& deletion = *txn.add_success()->mutable_request_delete_range();
  deletion.set_key("k15");
  deletion.set_range_end("l");
  deletion.set_prev_kv(true);
  *txn.add_success()->mutable_request_range() = all;
  const auto response = call<pb::TxnResponse>("etcdserverpb.KV/Txn", txn);
  ASSERT_EQ(response.responses_size(), 20);
  EXPECT_EQ(response.responses(17).response_range().kvs_size(), keys);
  EXPECT_EQ(response.responses(18).response_delete_range().deleted(), 15);
  EXPECT_EQ(response.responses(18).response_delete_range().prev_kvs_size(), 15);
  EXPECT_EQ(response.responses(19).response_range().kvs_size(), 5);
}

class Bursts : public ApiTest {
 protected:
  static constexpr std::size_t burst = 20'000;

  Bursts() : ApiTest(Settings{.max_keep_alives = 100}) {
    pb::LeaseGrantRequest grant;
    grant.set_id(1);
    grant.set_ttl(600);
    call<pb::LeaseGrantResponse>("etcdserverpb.Lease/LeaseGrant", grant);
  }
  static std::string many(const std::string& one, std::size_t times = burst) {
    std::string all;
    while (times-- > 0) all += one;
    return all;
  }
  static std::size_t count(const std::string& text, std::string_view part) {
    std::size_t n = 0;
    for (auto at = text.find(part); at != text.npos; at = text.find(part, at + 1)) ++n;
    return n;
  }
  const std::string renewal = Http2Client::frame("\x08\x01");
};

TEST_F(Bursts, OfKeepAlivesAreAllAnswered) {
  const auto id = client.open_call("/etcdserverpb.Lease/LeaseKeepAlive");
  client.send(id, many(renewal));
  client.half_close(id);
  EXPECT_EQ(client.finished(id).grpc_status(), "0");
  EXPECT_EQ(client.response(id).messages().size(), burst);
}

TEST_F(Bursts, OfKeepAlivesWaitForAClientThatDoesNotRead) {
  Http2Client deaf(server.io, server.listener.port(), 0);
  const auto id = deaf.open_call("/etcdserverpb.Lease/LeaseKeepAlive");
  deaf.send(id, many(renewal, 500'000));
  const auto& handler = server.api.handler();
  EXPECT_TRUE(deaf.until([&] { return handler.backlog->bytes > 256U << 10U; }));
  int turns = 0;
  deaf.until([&] { return ++turns > 200; });
  EXPECT_FALSE(deaf.response(id).closed);
  EXPECT_LT(handler.backlog->bytes, 300'000U);
  EXPECT_LT(handler.traffic.received, 2'000'000U);  // of 3.5 MB
}

TEST_F(Bursts, OfKeepAlivesAreAllAnsweredAsJson) {
  RawClient raw(server.io, server.listener.port());
  const std::string body = many(R"({"ID":"1"})");
  raw.write("POST /v3/lease/keepalive HTTP/1.1\r\nhost: t\r\nconnection: close\r\ncontent-length: " +
            std::to_string(body.size()) + "\r\n\r\n" + body);
  EXPECT_TRUE(raw.until_closed());
  EXPECT_EQ(count(raw.received(), R"("TTL":"600")"), burst);
}

TEST_F(Bursts, OfKeepAlivesAreAllAnsweredOverAWebSocket) {
  RawClient socket(server.io, server.listener.port());
  socket.write(
      "GET /v3/lease/keepalive HTTP/1.1\r\nhost: t\r\nupgrade: websocket\r\nconnection: upgrade\r\n"
      "sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
  for (std::size_t sent = 2'000; sent <= 6'000; sent += 2'000) {  // it reads on after each pause
    socket.write(many(std::string("\x81\x8A\0\0\0\0", 6) + R"({"ID":"1"})", 2'000));
    ASSERT_TRUE(socket.until([&] { return count(socket.received(), R"("TTL":"600")") == sent; }));
  }
}

TEST_F(Bursts, AWatchOutlivesARequestBehindLargeEvents) {
  for (int i = 0; i < 9; ++i) put("k" + std::to_string(i), std::string(1'000'000, 'v'));
  const auto id = client.open_call("/etcdserverpb.Watch/Watch");
  pb::WatchRequest request;
  request.mutable_create_request()->set_key("k");
  request.mutable_create_request()->set_range_end("l");
  request.mutable_create_request()->set_prev_kv(true);
  client.send_message(id, request.SerializeAsString());
  ASSERT_TRUE(client.until_messages(id, 1));
  pb::DeleteRangeRequest all;
  all.set_key("k");
  all.set_range_end("l");
  client.call("/etcdserverpb.KV/DeleteRange", all.SerializeAsString());
  ASSERT_TRUE(client.until([&] { return server.api.handler().backlog->bytes > 7'000'000; }));
  request.mutable_progress_request();
  client.send_message(id, request.SerializeAsString());
  EXPECT_EQ(stream<pb::WatchResponse>(id, 3).at(2).watch_id(), -1);
}

}  // namespace
}  // namespace quorate::api::etcd::testing
