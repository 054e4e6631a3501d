// For tests: one node by itself, which is handed messages and shows what it does.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "core/codec.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/records.h"
#include "replog/testing/log_world.h"
#include "replog/testing/lone_node.h"

namespace quorate::multi_paxos {

namespace rl = replicated_log;
constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};

inline Entry value(std::uint64_t epoch, std::uint64_t slot, const std::string& text) {
  return {Epoch(epoch), Index(slot), EntryKind::payload, Bytes::copy(text)};
}
inline Ballot ballot(std::uint64_t round, NodeId proposer) { return {Epoch(round), proposer}; }

class TestNode : public test::LoneNode<MultiPaxos> {
 public:
  explicit TestNode(NodeId self, const std::vector<std::uint64_t>& voters = {1, 2, 3}, Options options = {},
                    Recovered found = {})
      : LoneNode(std::move(found), rl::Settings{.self = self, .initial = test::membership_of(voters)},
                 options) {}

  // Until it asks for promises.
  void campaign() {
    now += 1s;
    fire(MultiPaxos::election_timer);  // late: it stood still, and waits once more
    now += 400ms;
    fire(MultiPaxos::election_timer);
  }
};

struct World : test::LogWorld {
  explicit World(std::uint64_t seed, test::Faults faults = {},
                 Membership members = test::membership_of({1, 2, 3}), std::size_t keep = 4096,
                 Options options = {})
      : LogWorld(
            seed, faults, std::move(members), keep, [options](const rl::Settings& settings, Recovered found) {
              return std::make_unique<Erased<MultiPaxos>>(std::in_place, settings, options, std::move(found));
            }) {}

  const MultiPaxos& at(NodeId id) {
    return dynamic_cast<Erased<MultiPaxos>&>(cluster.protocol(id)).protocol();
  }
  NodeId lead() {  // starts them, and tells who leads
    start();
    EXPECT_TRUE(cluster.run_until([&] { return !leader().none(); }, 5s));
    return leader();
  }
  NodeId leader() {
    for (const auto& [id, node] : nodes) {
      if (cluster.alive(id) && at(id).leader() == id) return id;
    }
    return {};
  }
};

template <class M>
bool is(const Bytes& message) {
  const auto decoded = codec::decode<Message>(message);
  return decoded && std::holds_alternative<M>(*decoded);
}

}  // namespace quorate::multi_paxos
