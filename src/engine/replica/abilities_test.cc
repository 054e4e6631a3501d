// Each protocol does what its descriptor says it can.
#include "registry/registry.h"
#include "replica/test_cluster.h"

namespace quorate::replica::testing {
namespace {

struct Led : Replicas {
  explicit Led(const Descriptor& protocol)
      : Replicas(3, [&protocol](Config& config) {
          config.protocols = {protocol};
          config.protocol = protocol.name;
        }) {
    pass(1s);
  }
  Machine& leader() { return (*this)[(*this)[0].replica->status().leader.value - 1]; }
  NodeId follower() { return NodeId(leader().replica->status().self.value % 3 + 1); }
  auto noted() {
    return [this](const auto& outcome) { done = outcome.has_value(); };
  }
  bool done = false;
};

TEST(Abilities, ALeaseReadNeedsNoMessage) {
  for (const Descriptor& protocol : registry::all()) {
    Led cluster(protocol);
    Machine& leader = cluster.leader();
    cluster.pass(10ms, false);
    cluster.passes = [](NodeId, NodeId, Bytes&) { return false; };
    leader.replica->read(leader.env, replicated_log::ReadMode::lease, cluster.noted());
    cluster.pass(10ms, false);
    EXPECT_EQ(cluster.done, protocol.can.lease_reads) << protocol.name;
  }
}

TEST(Abilities, TheLeaderHandsOver) {
  for (const Descriptor& protocol : registry::all()) {
    Led cluster(protocol);
    cluster.leader().replica->transfer(cluster.leader().env, cluster.follower(), cluster.noted());
    cluster.pass(1s);
    EXPECT_EQ(cluster.done, protocol.can.transfer) << protocol.name;
  }
}

TEST(Abilities, AMemberIsRemoved) {
  for (const Descriptor& protocol : registry::all()) {
    Led cluster(protocol);
    auto members = cluster.membership().members;
    std::erase_if(members, [leaves = cluster.follower()](const Member& each) { return each.id == leaves; });
    cluster.leader().replica->reconfigure(cluster.leader().env, members, cluster.noted());
    cluster.pass(1s);
    EXPECT_EQ(cluster.done, protocol.can.membership) << protocol.name;
  }
}

}  // namespace
}  // namespace quorate::replica::testing
