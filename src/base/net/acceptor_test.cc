#include "net/acceptor.h"

#include <gmock/gmock.h>

namespace quorate::net {
namespace {

using boost::asio::ip::tcp;

bool answers(boost::asio::io_context& context, const char* host, std::uint16_t port) {
  tcp::socket socket(context);
  boost::system::error_code error;
  socket.connect({boost::asio::ip::make_address(host), port}, error);
  return !error;
}

bool has_ipv6(boost::asio::io_context& context) {
  tcp::acceptor probe(context);
  boost::system::error_code error;
  probe.open(tcp::v6(), error);
  if (!error) probe.bind({boost::asio::ip::address_v6::loopback(), 0}, error);
  return !error;
}

TEST(Acceptor, AWildcardOfEitherFamilyMeansBoth) {
  boost::asio::io_context context;
  for (const char* wildcard : {"0.0.0.0", "::"}) {
    const auto acceptor = open_acceptor(context, wildcard, 0);
    ASSERT_TRUE(acceptor) << acceptor.error();
    const auto port = acceptor->local_endpoint().port();
    EXPECT_TRUE(answers(context, "127.0.0.1", port)) << wildcard;
    EXPECT_TRUE(answers(context, "::1", port) || !has_ipv6(context)) << wildcard;
  }
}

TEST(Acceptor, WhoCameByIpv4IsNamedSo) {
  const auto named = [](const char* host) {
    return to_string(tcp::endpoint(boost::asio::ip::make_address(host), 5));
  };
  EXPECT_EQ(named("::ffff:1.2.3.4"), "1.2.3.4:5");
  EXPECT_EQ(named("1.2.3.4"), "1.2.3.4:5");
  EXPECT_EQ(named("::1"), "[::1]:5");
}

TEST(Acceptor, AnAddressIsThatAddressAlone) {
  boost::asio::io_context context;
  const auto acceptor = open_acceptor(context, "127.0.0.1", 0);
  ASSERT_TRUE(acceptor) << acceptor.error();
  const auto port = acceptor->local_endpoint().port();
  EXPECT_TRUE(answers(context, "127.0.0.1", port));
  EXPECT_FALSE(answers(context, "::1", port));
}

TEST(Acceptor, WhatIsTakenIsTold) {
  boost::asio::io_context context;
  for (const char* host : {"127.0.0.1", "0.0.0.0"}) {
    const auto first = open_acceptor(context, host, 0);
    ASSERT_TRUE(first) << first.error();
    const auto port = first->local_endpoint().port();
    const auto second = open_acceptor(context, host, port);
    ASSERT_FALSE(second);
    EXPECT_THAT(second.error(), testing::HasSubstr(std::string(host) + ":" + std::to_string(port)));
  }
}

}  // namespace
}  // namespace quorate::net
