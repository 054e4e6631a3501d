// Real sockets on loopback, as in peers_test.cc.
#include "net/connect.h"

#include <chrono>
#include <optional>

#include <boost/asio/ip/v6_only.hpp>
#include <gmock/gmock.h>

namespace quorate::net {
namespace {

using boost::asio::ip::address_v4;
using boost::asio::ip::address_v6;
using boost::asio::ip::tcp;
using boost::system::error_code;
using Result = std::expected<tcp::socket, std::string>;

struct ConnectTest : testing::Test {
  // Nobody listens at a port that is only bound, and nobody else can.
  tcp::acceptor bound(const boost::asio::ip::address& address, std::uint16_t port = 0) {
    const tcp::endpoint at(address, port);
    tcp::acceptor acceptor(context, at.protocol());
    if (address.is_v6()) acceptor.set_option(boost::asio::ip::v6_only(true));
    acceptor.bind(at);
    return acceptor;
  }
  tcp::acceptor listening(const boost::asio::ip::address& address) {
    auto acceptor = bound(address);
    acceptor.listen();
    return acceptor;
  }
  Connected keep() {
    return [this](Result reached) { result.emplace(std::move(reached)); };
  }
  std::string error() const { return result && !*result ? result->error() : "none"; }
  void wait() {
    const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (!result && context.run_one_until(limit) != 0) {
    }
  }

  boost::asio::io_context context;
  std::optional<Result> result;
};

TEST_F(ConnectTest, TheNextAddressIsTriedWhereOneRefuses) {
  const auto dead = bound(address_v4::loopback());
  const auto alive = listening(address_v4::loopback());
  Connecting::to_any(context, {dead.local_endpoint(), dead.local_endpoint(), alive.local_endpoint()}, keep());
  EXPECT_FALSE(result);
  wait();
  ASSERT_TRUE(result && *result) << error();
  EXPECT_EQ((*result)->remote_endpoint(), alive.local_endpoint());
}

// A host that is gone refuses nothing: it says nothing. A full queue of connections does the same.
TEST_F(ConnectTest, AnAddressThatIsSilentHoldsNobodyUp) {
  auto silent = bound(address_v4::loopback());
  silent.listen(0);
  std::list<tcp::socket> queue;
  for (int i = 0; i < 8; ++i) {
    queue.emplace_back(context).async_connect(silent.local_endpoint(), [](const error_code&) {});
  }
  const auto alive = listening(address_v4::loopback());
  Connecting::to_any(context, {silent.local_endpoint(), alive.local_endpoint()}, keep());
  wait();
  ASSERT_TRUE(result && *result) << error();
  EXPECT_EQ((*result)->remote_endpoint(), alive.local_endpoint());
}

TEST_F(ConnectTest, WhereAllRefuseTheReasonIsToldOnce) {
  const auto dead = bound(address_v4::loopback());
  Connecting::to_any(context, {dead.local_endpoint(), dead.local_endpoint()}, keep());
  wait();
  EXPECT_EQ(error(), "Connection refused");
}

// Whichever of its addresses the system names first, one of the two is not the first.
TEST_F(ConnectTest, LocalhostIsReachedAtEachOfItsAddresses) {
  tcp::resolver resolver(context);
  for (const auto& entry : resolver.resolve("localhost", "1")) {
    const auto alive = listening(entry.endpoint().address());
    result.reset();
    Connecting::to_host(context, "localhost", alive.local_endpoint().port(), keep());
    wait();
    ASSERT_TRUE(result && *result) << entry.endpoint() << ": " << error();
    EXPECT_EQ((*result)->remote_endpoint(), alive.local_endpoint());
  }
}

TEST_F(ConnectTest, NothingIsHeardOfWhatWasCancelled) {
  const auto alive = listening(address_v4::loopback());
  Connecting::to_any(context, {alive.local_endpoint()}, keep())->cancel();
  context.run_for(std::chrono::seconds(20));  // returns at once: nothing is left to do
  EXPECT_FALSE(result);
}

}  // namespace
}  // namespace quorate::net
