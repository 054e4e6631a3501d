#include "config/any_port.h"

#include <gmock/gmock.h>

#include "etcd/config/etcd_flags.h"

namespace quorate::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(AnyPort, IsChosenAndAdvertised) {
  EtcdFlags flags;
  flags.listen_client_urls = "http://127.0.0.1:0,http://127.0.0.2:0,http://127.0.0.1:7";
  flags.advertise_client_urls = "http://127.0.0.2:0,http://name:7,unix://a:0";
  flags.listen_peer_urls = "http://0.0.0.0:0";
  flags.initial_advertise_peer_urls = "http://name:0";
  auto config = from_etcd_flags(flags).value();
  ASSERT_TRUE(choose_ports(config));
  const auto& keyspace = config.keyspaces.front();
  EXPECT_NE(keyspace.listen[0].port, 0);
  EXPECT_NE(keyspace.listen[0].port, keyspace.listen[1].port);
  EXPECT_THAT(keyspace.client_urls,
              ElementsAre(net::to_url(keyspace.listen[1]), "http://name:7", "unix://a:0"));
  EXPECT_THAT(config.peer_urls, ElementsAre("http://name:" + std::to_string(config.listen_peers[0].port)));
  EXPECT_EQ(config.members.at(config.id).peer_urls, config.peer_urls);
}

TEST(AnyPort, IsRefusedWhereNobodyCouldFindIt) {
  EtcdFlags flags;
  flags.advertise_client_urls = "http://name:0";
  auto config = from_etcd_flags(flags).value();
  EXPECT_THAT(choose_ports(config).error(), HasSubstr("can not advertise http://name:0"));
  flags.initial_cluster = "default=http://localhost:2380,other=http://name:0";
  EXPECT_THAT(from_etcd_flags(flags).error(), HasSubstr("no port between 1 and 65535"));
}

}  // namespace
}  // namespace quorate::server
