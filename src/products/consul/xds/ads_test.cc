#include "consul/xds/ads.h"

#include <gmock/gmock.h>
#include <google/protobuf/unknown_field_set.h>

#include "consul/model/test_support.h"
#include "consul/xds/messages.h"
#include "http/listener.h"
#include "http/testing/client.h"

namespace quorate::api::xds {
namespace {

namespace consul = models::consul;
using http::testing::Http2Client;
using testing::HasSubstr;

const std::string kService = "/envoy.service.discovery.v3.AggregatedDiscoveryService/";
const std::string kSecret = "22222222-2222-2222-2222-222222222222";
const std::string kAccessor = "44444444-4444-4444-4444-444444444444";

std::string message_of(const std::vector<std::pair<int, std::string>>& fields) {
  google::protobuf::UnknownFieldSet set;
  for (const auto& [number, bytes] : fields) set.AddLengthDelimited(number, bytes);
  std::string message;
  set.SerializeToString(&message);
  return message;
}

std::string node_with(const std::string& key, const std::string& text) {
  return message_of({{3, message_of({{1, message_of({{1, key}, {2, message_of({{3, text}})}})}})}});
}

std::string asking_for_web(const std::string& node = "") {
  return message_of({{2, node}, {3, "web"}, {4, std::string(url_of(Type::endpoints))}});
}

struct Stream : testing::Test {
  Stream() {
    place("10.0.0.1");
    EXPECT_TRUE(listener.listen("127.0.0.1", 0));
    client.emplace(io, listener.port());
  }
  void place(const std::string& address, const std::string& id = "w") {
    state.run(
        consul::Register{{.name = "n", .address = "10.0.0.1"}, consul::Service{id, "web", {}, address, 80}});
  }
  std::int32_t open(const std::string& request, Http2Client::Headers headers = {}) {
    const auto stream = client->open_call(kService + "StreamAggregatedResources", std::move(headers));
    client->send_message(stream, request);
    return stream;
  }
  std::string ending(std::int32_t stream) {
    const auto& response = client->finished(stream);
    return response.grpc_status() + " " + response.grpc_message();
  }
  Settings settings() {
    return {.caller = [this](std::string_view token) {
      return acls ? std::optional(consul::Caller{std::string(token)}) : std::nullopt;
    }};
  }

  bool acls = false;
  boost::asio::io_context io{1};
  consul::TestModel state;
  Ads ads{io, state.model, settings()};
  http::Listener listener{io, ads};
  std::optional<Http2Client> client;
};

TEST_F(Stream, EveryClientHearsOfAChangeAndLeavesNothingBehind) {
  std::vector<std::int32_t> streams(600);
  for (auto& stream : streams) stream = open(asking_for_web());
  for (const auto stream : streams) ASSERT_TRUE(client->until_messages(stream, 1));
  client->send_message(streams[0], asking_for_web() + message_of({{6, message_of({{2, "a NACK\n"}})}}));
  client->send_message(streams[0], message_of({{4, "type.googleapis.com/envoy.service.runtime.v3.Runtime"}}));
  place("10.0.0.2");
  for (const auto stream : streams) {
    ASSERT_TRUE(client->until_messages(stream, 2));
    ASSERT_THAT(client->response(stream).messages()[1], HasSubstr("10.0.0.2"));
  }
  client.reset();
  while (ads.streams() != 0) io.run_one();
  EXPECT_EQ(state.model.watches(), 0);
}

TEST_F(Stream, AClientThatDoesNotReadGetsTheNewestStateLater) {
  for (int i = 0; i < 250; ++i)
    place("fd00:1111:2222:3333:4444:5555:6666:" + std::to_string(1000 + i), std::to_string(i));
  const auto stream = open(asking_for_web());
  ASSERT_TRUE(client->until_messages(stream, 1));
  for (int i = 0; i < 200; ++i) {  // 3 MB of responses, for a window of 1 MiB
    place("10.0.1." + std::to_string(i));
    io.poll();
  }
  EXPECT_TRUE(client->until([&] { return client->response(stream).body.contains("10.0.1.199"); }));
  EXPECT_LT(client->response(stream).messages().size(), 150);
}

TEST_F(Stream, ItEndsWithItsToken) {
  acls = true;
  EXPECT_EQ(ending(open(asking_for_web(), {{"x-consul-token", kSecret}})), "7 ACL not found");
  state.run(consul::SetToken{
      {.accessor = kAccessor, .secret = kSecret, .policies = {std::string(consul::management_policy)}}});
  const std::array streams = {open(asking_for_web(), {{"x-consul-token", kSecret}}),
                              open(asking_for_web(), {{"authorization", "Bearer " + kSecret}}),
                              open(asking_for_web(node_with("token", kSecret))), open(asking_for_web())};
  for (const auto stream : streams) {
    ASSERT_TRUE(client->until_messages(stream, 1));
    EXPECT_EQ(client->response(stream).body.contains("10.0.0.1"), stream != streams.back());
  }
  state.run(consul::Remove{consul::Remove::What::token, kAccessor});
  EXPECT_EQ(ending(streams[0]), "7 ACL not found");
}

TEST_F(Stream, WhatIsNotServedIsSaid) {
  EXPECT_EQ(ending(open("\xff")), "3 the message is no DiscoveryRequest");
  EXPECT_THAT(ending(open(asking_for_web(node_with("listeners", "web")))),
              HasSubstr("3 the listeners are no map"));
  EXPECT_THAT(ending(client->call(kService + "DeltaAggregatedResources", "")),
              HasSubstr("12 only the aggregated"));
  const auto stream = open(asking_for_web());
  ASSERT_TRUE(client->until_messages(stream, 1));
  state.run(consul::Deregister{"n"});
  EXPECT_EQ(ending(open(asking_for_web())), "14 this node has not got the catalog yet");
  ads.shutdown();
  EXPECT_EQ(ending(stream), "14 this node is shutting down");
}

}  // namespace
}  // namespace quorate::api::xds
