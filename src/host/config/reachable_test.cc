#include "config/reachable.h"

#include <gmock/gmock.h>

#include "etcd/config/etcd_flags.h"

namespace quorate::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(Reachable, ClientsAreToldNoWildcard) {
  EtcdFlags flags;
  flags.listen_client_urls = "http://0.0.0.0:2379,http://[::]:2379,http://127.0.0.1:2381";
  auto config = from_etcd_flags(flags).value();
  advertise_reachable(config, "10.1.2.3");
  EXPECT_THAT(config.keyspaces[0].client_urls, ElementsAre("http://10.1.2.3:2379", "http://127.0.0.1:2381"));
  EXPECT_THAT(config.notes, ElementsAre(HasSubstr("--advertise-client-urls names another")));
  EXPECT_EQ(config.keyspaces[0].listen.size(), 3U) << "where it listens stays";
}

TEST(Reachable, NorAreOtherMembersOfOneThatBeginsAlone) {
  EtcdFlags flags;
  flags.initial_advertise_peer_urls = "http://0.0.0.0:2380";
  auto config = from_etcd_flags(flags).value();
  const auto id = config.id;
  advertise_reachable(config, "fd00::1");
  EXPECT_EQ(config.id, id);
  EXPECT_THAT(config.peer_urls, ElementsAre("http://[fd00::1]:2380"));
  EXPECT_THAT(config.members.at(id).peer_urls, ElementsAre("http://[fd00::1]:2380"));
  EXPECT_THAT(config.warnings, ElementsAre());
}

// All must begin with the same list: it can not be mended at one of them.
TEST(Reachable, AListOfMembersStaysAsItIs) {
  EtcdFlags flags;
  flags.initial_cluster = "default=http://0.0.0.0:2380,b=http://10.0.0.2:2380";
  flags.initial_advertise_peer_urls = "http://0.0.0.0:2380";
  auto config = from_etcd_flags(flags).value();
  const auto members = config.members;
  advertise_reachable(config, "10.1.2.3");
  EXPECT_EQ(config.members, members);
  EXPECT_THAT(config.warnings, ElementsAre(HasSubstr("default can not be reached at http://0.0.0.0:2380")));
}

TEST(Reachable, TheMachineHasAnAddress) {
  const auto own = own_address();
  EXPECT_FALSE(is_wildcard(own));
  EXPECT_TRUE(net::parse_address(net::to_string({.host = own, .port = 1}))) << own;
}

}  // namespace
}  // namespace quorate::server
