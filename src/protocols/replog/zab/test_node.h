// For tests: one node by itself, which is handed messages and shows what it does; and a few together.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "core/codec.h"
#include "replog/testing/log_world.h"
#include "replog/testing/lone_node.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

namespace rl = replicated_log;
constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};

inline Entry txn(std::uint64_t epoch, std::uint64_t index, const std::string& text = "x") {
  return {Epoch(epoch), Index(index), EntryKind::payload, Bytes::copy(text)};
}
inline Zxid zxid(std::uint64_t epoch, std::uint64_t index) { return {Epoch(epoch), Index(index)}; }

// What a node finds of itself: entries of these epochs, and its records.
inline Recovered found(const std::vector<std::uint64_t>& epochs, std::uint64_t accepted, NodeId leader,
                       std::uint64_t current) {
  Recovered disk;
  std::uint64_t index = 0;
  for (const auto epoch : epochs) disk.log.push_back(txn(epoch, ++index));
  disk.records[accepted_epoch_key] = codec::encode(AcceptedEpoch{Epoch(accepted), leader, false});
  disk.records[current_epoch_key] = codec::encode(CurrentEpoch{Epoch(current)});
  disk.records[initial_key] = codec::encode(test::membership_of({1, 2, 3}));
  return disk;
}

class TestNode : public test::LoneNode<Zab> {
 public:
  explicit TestNode(NodeId self, Recovered disk_found = {},
                    const std::vector<std::uint64_t>& voters = {1, 2, 3})
      : LoneNode(std::move(disk_found), rl::Settings{.self = self, .initial = test::membership_of(voters)}),
        self_(self) {
    now += 160ms;  // it may have been bound to a leader before it started
    fire(Zab::election_timer);
    sync();
    forget();
  }

  // Follows this leader, which was elected.
  void follow(NodeId leader) {
    const Zxid better = zxid(node_.history().last().epoch.value + 1, 1);
    Notification says{ServerState::looking, leader, better.epoch, better, true, true, {}};
    receive(leader, says);
    says.state = ServerState::leading;
    says.stands = false;
    receive(leader, says);
    ASSERT_EQ(node_.state(), ServerState::following);
  }
  // The same, and the leader's history up to here is its own, as it is that of this epoch.
  void join(NodeId leader, std::uint64_t epoch) {
    follow(leader);
    receive(leader, LeaderInfo{Epoch(epoch), {}});
    receive(leader, Diff{Epoch(epoch), node_.history().last(), {}, {}});
    receive(leader, NewLeader{Epoch(epoch), zxid(epoch, node_.history().last().index.value)});
    sync();
    forget();
  }
  // Is elected by these, and begins an epoch, which is durable.
  void lead(const std::vector<NodeId>& with, std::uint64_t accepted = 0) {
    for (const NodeId id : with)
      receive(id, Notification{ServerState::looking, self_, {}, {}, false, true, {}});
    now += 20ms;
    fire(Zab::election_timer);
    ASSERT_EQ(node_.state(), ServerState::leading);
    for (const NodeId id : with) receive(id, FollowerInfo{Epoch(accepted), {}});
    sync();
  }
  // The same, and is in office: they have its history.
  void take_office(const std::vector<NodeId>& with) {
    lead(with);
    for (const NodeId id : with) promise(id, node_.history().last(), node_.current_epoch());
    sync();
    for (const NodeId id : with) acknowledge(id, node_.history().last().index.value);
    ASSERT_EQ(node_.leader(), self_);
    forget();
  }
  void promise(NodeId from, Zxid last, Epoch current) {
    receive(from, AckEpoch{epoch(), current, last, false, false, {}, {}, {}});
  }
  void acknowledge(NodeId from, std::uint64_t index, bool current = true) {
    receive(from, Ack{epoch(), Index(index), current, false});
  }
  [[nodiscard]] Epoch epoch() const { return node_.accepted_epoch().epoch; }

  // Whether what waits for this ticket waits for a write of this record.
  [[nodiscard]] bool waits_for(Ticket after, const char* key) const {
    return std::ranges::any_of(unsynced, [&](const Persist& persist) {
      const auto writes_it = [&](const Write& write) {
        const auto* put = std::get_if<PutRecord>(&write);
        return put != nullptr && put->key == key;
      };
      return persist.ticket <= after && std::ranges::any_of(persist.writes, writes_it);
    });
  }

 private:
  NodeId self_;
};

struct World : test::LogWorld {
  explicit World(std::uint64_t seed, test::Faults faults = {},
                 Membership members = test::membership_of({1, 2, 3}), std::size_t keep = 4096)
      : LogWorld(seed, faults, std::move(members), keep, [](const rl::Settings& settings, Recovered disk) {
          return make_zab(settings, std::move(disk));
        }) {}

  const Zab& at(NodeId id) { return dynamic_cast<Erased<Zab>&>(cluster.protocol(id)).protocol(); }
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

}  // namespace quorate::zab
