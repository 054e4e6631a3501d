#include "consul/service/consul_config.h"

#include <gmock/gmock.h>

#include "config/keyspace_text.h"

namespace quorate::server {
namespace {

// A server's keyspace, as a node at `host` gets it from the pool.
Keyspace told_to_agent(const std::string& listen, const std::string& consul, const std::string& host) {
  Config server;
  server.keyspaces = {
      read_keyspace_table("name = 'mesh'\nmodel = 'consul'\nlisten = '" + listen + "'\n[consul]\n" + consul,
                          {"raft"}, {"consul"})
          .value()};
  Config agent;
  agent.pool.host = host;
  agent.pool.services = {"all.d", "mesh=own.d", "other=foreign.d", "./a=b"};
  return keyspace_of({"mesh", "consul", "raft", 8500, text_of(server.keyspaces[0], server)}, agent, {"raft"},
                     {"consul"})
      .value();
}

std::string ports_of_agent(const std::string& listen, const std::string& dns, const std::string& host) {
  const Keyspace keyspace = told_to_agent(listen, "listen_dns = '" + dns + "'", host);
  std::string all;
  for (const auto& addresses : {keyspace.listen, dns_addresses(keyspace)}) {
    for (const net::Address& address : addresses) all += net::to_string(address) + " ";
  }
  return all;
}

TEST(ConsulAgent, ListensAtLoopbackAndNoWiderThanTheServer) {
  EXPECT_EQ(ports_of_agent("10.0.0.1:8500", "0.0.0.0:8600", "10.0.0.9"),
            "10.0.0.9:8500 127.0.0.1:8500 10.0.0.9:8600 127.0.0.1:8600 ");
  EXPECT_EQ(ports_of_agent("10.0.0.1:8500", "127.0.0.1:8600", "10.0.0.9"),
            "10.0.0.9:8500 127.0.0.1:8500 127.0.0.1:8600 ");
  EXPECT_EQ(ports_of_agent("127.0.0.1:8500", "127.0.0.1:8600", "10.0.0.9"), "127.0.0.1:8500 127.0.0.1:8600 ");
  EXPECT_EQ(ports_of_agent("127.0.0.1:8500", "127.0.0.1:8600", "127.0.1.1"),
            "127.0.1.1:8500 127.0.1.1:8600 ");
}

TEST(ConsulAgent, HasItsOwnFilesAndTheServersTargets) {
  const Keyspace keyspace = told_to_agent(
      "10.0.0.1:8500", "services = 'server.d'\nadvertise = '10.0.0.1'\nchecks.targets = ['10.0.0.0/8']",
      "10.0.0.9");
  EXPECT_THAT(keyspace.consul->services, testing::ElementsAre("all.d", "own.d", "./a=b"));
  EXPECT_THAT(keyspace.consul->check_targets, testing::ElementsAre("10.0.0.0/8"));
}

}  // namespace
}  // namespace quorate::server
