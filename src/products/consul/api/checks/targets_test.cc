// Nothing is dialled here.
#include "consul/api/checks/targets.h"

#include <boost/asio/ip/address.hpp>
#include <gmock/gmock.h>

namespace quorate::api::checks {
namespace {

bool allowed(const std::vector<std::string>& list, const char* address) {
  return Targets::parse(list).value().allows(boost::asio::ip::make_address(address));
}

TEST(Targets, TheDefaultLeavesOutOnlyLinkLocalAddresses) {
  for (const char* each :
       {"127.0.0.1", "::1", "10.1.2.3", "169.253.255.255", "169.255.0.0", "fec0::1", "fe7f::1"})
    EXPECT_TRUE(allowed({}, each)) << each;
  for (const char* each : {"169.254.0.0", "169.254.255.255", "fe80::1", "febf::1", "fe80::1%1",
                           "::ffff:169.254.7.7", "64:ff9b::169.254.7.7"})
    EXPECT_FALSE(allowed({}, each)) << each;
}

TEST(Targets, AListAllowsOnlyItsNetworks) {
  const std::vector<std::string> list = {" 10.0.0.0/9 ", "127.0.0.1", "fd00::/8"};
  for (const char* each : {"10.127.255.255", "127.0.0.1", "::ffff:10.0.0.1", "fdff::1"})
    EXPECT_TRUE(allowed(list, each)) << each;
  for (const char* each : {"10.128.0.0", "127.0.0.2", "::1", "fc00::1"})
    EXPECT_FALSE(allowed(list, each)) << each;
  EXPECT_FALSE(allowed({"::/0"}, "10.0.0.1"));
  EXPECT_FALSE(allowed({"0.0.0.0/0"}, "fd00::1"));
}

TEST(Targets, OnlyALinkLocalEntryAllowsLinkLocalAddresses) {
  EXPECT_FALSE(allowed({"0.0.0.0/0", "169.0.0.0/8"}, "169.254.7.7"));
  EXPECT_FALSE(allowed({"::/0"}, "fe80::1"));
  EXPECT_TRUE(allowed({"169.254.7.0/24"}, "169.254.7.7"));
  EXPECT_FALSE(allowed({"169.254.7.0/24"}, "169.254.8.7"));
}

TEST(Targets, TheUnspecifiedAddressIsThisMachine) {
  EXPECT_FALSE(allowed({"0.0.0.0/2"}, "0.0.0.0"));
  EXPECT_TRUE(allowed({"127.0.0.1"}, "0.0.0.0"));
  EXPECT_TRUE(allowed({"::1"}, "::"));
}

TEST(Targets, AWrongEntryIsNamed) {
  for (const char* each : {"web.example", "10.0.0.0/33", "10.0.0.0/", "::/129", "10.0.0.0/8x", ""})
    EXPECT_THAT(Targets::parse({each}).error(),
                testing::StartsWith("'" + std::string(each) + "' is no address"));
}

}  // namespace
}  // namespace quorate::api::checks
