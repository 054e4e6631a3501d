// What makes a client wait, and what the log says of it.
#include <gmock/gmock.h>

#include "http/testing/client.h"
#include "http/testing/echo.h"
#include "http/testing/log.h"

namespace quorate::http::testing {
namespace {

using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(Allowance, GrantsInTheOrderOfAsking) {
  Allowance memory(10);
  std::vector<int> granted;
  std::array<Allowance::Share, 5> shares;
  const auto ask = [&](std::size_t i, std::size_t bytes) {
    return shares[i].ask(memory, bytes, [&granted, i] { granted.push_back(static_cast<int>(i)); });
  };
  EXPECT_TRUE(ask(0, 8));
  EXPECT_FALSE(ask(1, 5));
  EXPECT_FALSE(ask(2, 1));  // would fit, but the larger one would never get its turn
  EXPECT_FALSE(ask(3, 9));
  EXPECT_FALSE(ask(4, 50));
  shares[0].keep(4);
  EXPECT_THAT(granted, ElementsAre(1, 2));
  shares[3].release();  // gives up
  for (std::size_t i = 0; i < 3; ++i) shares[i].release();
  EXPECT_THAT(granted, ElementsAre(1, 2, 4));  // more than there is: alone
  EXPECT_EQ(memory.used(), 50U);
}

TEST(Strikes, AreToldOnceAMinuteForEachLimit) {
  Strikes strikes;
  const Strikes::Instant start;
  EXPECT_TRUE(strikes.due(limit::calls, start));
  EXPECT_EQ(strikes.line(limit::calls, "h:1", false), "client h:1: " + std::string(limit::calls.what));
  EXPECT_FALSE(strikes.due(limit::calls, start + std::chrono::seconds(59)));
  EXPECT_TRUE(strikes.due(limit::head, start));
  EXPECT_TRUE(strikes.due(limit::calls, start + std::chrono::seconds(60)));
  EXPECT_THAT(strikes.line(limit::calls, "h:1", true), HasSubstr("keyspace.limits.calls (2 times"));
}

TEST(Waiting, ACallIsServedBehindThousandsOfOpenOnes) {
  EchoServer server;
  Http2Client client(server.io, server.port());
  for (int i = 0; i < 5'000; ++i) client.open_call("/t/Chat");
  EXPECT_EQ(client.unary("/t/Echo", "x").grpc_status(), "0");
}

TEST(Waiting, CallsOfAllConnectionsAreBounded) {
  const Log log;
  EchoServer server(Limits{.max_calls = 2, .configurable = true});
  Http2Client one(server.io, server.port());
  Http2Client two(server.io, server.port());
  const auto first = one.open_call("/t/Chat");
  one.open_call("/t/Chat");
  ASSERT_TRUE(one.until([&] { return server.echo.begun == 2; }));
  EXPECT_EQ(two.unary("/t/Echo", "x").error, static_cast<std::uint32_t>(NGHTTP2_REFUSED_STREAM));
  EXPECT_THAT(log.text(), ContainsRegex("client 127.0.0.1:[0-9]+: .*keyspace.limits.calls"));
  one.half_close(first);
  one.finished(first);
  EXPECT_EQ(two.unary("/t/Echo", "x").grpc_status(), "0");
}

TEST(Waiting, TooManyCancellationsAreLogged) {
  const Log log;
  EchoServer server(Limits{.reset_burst = 5, .reset_rate = 1, .configurable = true});
  Http2Client client(server.io, server.port());
  std::vector<std::int32_t> streams(100);
  for (auto& stream : streams) stream = client.open_call("/t/Chat");
  ASSERT_TRUE(client.until([&] { return server.echo.begun == 100; }));
  for (const auto stream : streams) client.reset(stream);
  EXPECT_TRUE(client.until([&] { return client.goaways() != 0; }));
  EXPECT_THAT(log.text(), HasSubstr("keyspace.limits.cancels_per_second"));
}

TEST(Waiting, CallsWaitUntilEarlierAnswersAreRead) {
  EchoServer server(Limits{.max_queued_output = 100'000});
  Http2Client client(server.io, server.port(), 1'000);  // takes its time
  const auto big = client.call("/t/Big", "1000000");
  ASSERT_TRUE(client.until([&] { return !client.response(big).status.empty(); }));
  const std::string text(200'000, 't');  // more than may be sent ahead
  const auto behind = client.call("/t/Echo", text);
  ASSERT_TRUE(client.until([&] { return server.echo.begun == 2; }));
  EXPECT_GT(client.response(big).body.size(), 850'000U);
  EXPECT_THAT(client.finished(behind).messages(), ElementsAre(text));
}

TEST(Waiting, LargeRequestsTakeTurns) {
  EchoServer server;
  server.echo.max_partial = 4'000'000;  // a fifth of what is sent
  server.echo.uploads.limit = server.echo.requests.limit = 2'000'000;
  Http2Client client(server.io, server.port());
  std::vector<std::int32_t> calls(20);
  for (auto& call : calls) call = client.call("/t/Hold", std::string(1'000'000, 'r'));
  for (std::size_t answered = 0; answered < calls.size(); answered += 2) {
    ASSERT_TRUE(client.until([&] { return server.echo.held.size() >= 2; }));
    EXPECT_EQ(client.unary("/t/Echo", "small").grpc_status(), "0");
    EXPECT_EQ(server.echo.held.size(), 2U);
    for (const auto& call : std::exchange(server.echo.held, {})) call->reply({}, {});
  }
  for (const auto call : calls) EXPECT_EQ(client.finished(call).grpc_status(), "0");
  EXPECT_EQ(server.echo.partial + server.echo.uploads.used() + server.echo.requests.used(), 0U);
}

TEST(Waiting, AFrozenClientHoldsUpNoOtherUpload) {
  EchoServer server(Limits{.connection_window = 1'000'000});
  server.echo.uploads.limit = 2'000'000;
  Http2Client frozen(server.io, server.port());
  const std::string request(500'000, 's');
  for (int i = 0; i < 10; ++i)
    frozen.send(frozen.open_call("/t/Echo"), Http2Client::frame(request).substr(0, 100));
  ASSERT_TRUE(frozen.until([&] { return server.echo.partial == 950; }));
  Http2Client other(server.io, server.port());
  EXPECT_EQ(other.unary("/t/Echo", request).grpc_status(), "0");
}

TEST(Waiting, AnEndlessCallKeepsNoShareOfRequests) {
  EchoServer server;
  Http2Client deaf(server.io, server.port(), 0);
  deaf.call("/t/Flood", std::string(5'000, 'r'));
  ASSERT_TRUE(deaf.until([&] { return server.echo.flooded != 0; }));
  EXPECT_EQ(server.echo.requests.used(), 0U);
}

TEST(Waiting, AStalledUploadHoldsUpNoOrdinaryRequest) {
  EchoServer server;
  server.echo.uploads.limit = server.echo.requests.limit = 1'000'000;
  Http2Client client(server.io, server.port());
  client.send(client.open_call("/t/Echo"), Http2Client::frame(std::string(1'000'000, 's')).substr(0, 100));
  EXPECT_EQ(client.unary("/t/Echo", std::string(50'000, 'o')).grpc_status(), "0");
}

}  // namespace
}  // namespace quorate::http::testing
