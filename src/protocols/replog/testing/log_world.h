// For tests of any replicated log: a few hosts over it, on the simulated network, disk and clock of
// test_cluster.h. They apply what is committed, check it against each other, and take and install snapshots.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "agreement/paxos/test_cluster.h"
#include "core/alternatives.h"
#include "core/codec.h"
#include "core/replicated_log.h"

namespace quorate::test {

namespace rl = replicated_log;
using LogCluster = Cluster<rl::Request, rl::Event>;

inline Membership membership_of(const std::vector<std::uint64_t>& ids) {
  Membership m;
  for (const auto id : ids) m.members.push_back({NodeId(id), Role::voter, {}});
  return m;
}

struct LogWorld {
  using Make = std::function<std::unique_ptr<rl::Protocol>(const rl::Settings&, Recovered)>;

  LogWorld(std::uint64_t seed, Faults faults, Membership members, std::size_t keep, Make make)
      : initial(std::move(members)),
        cluster(
            seed, faults,
            [this, keep, make = std::move(make)](NodeId id, Recovered recovered) {
              nodes[id].restart(recovered);
              rl::Settings settings{.self = id, .initial = joiner.contains(id) ? Membership() : initial};
              settings.keep_entries = keep;
              settings.max_batch_bytes = 256;
              return make(settings, std::move(recovered));
            },
            [this](NodeId id, const rl::Event& event) {
              with_alternative(event, [&](const auto& e) { on(id, e); });
            }) {}

  struct Node {
    Index applied;
    Epoch epoch;                     // of the entry there
    std::vector<std::string> state;  // payloads in order: the whole state
    Membership membership;           // as of the last entry applied
    NodeId leader;
    int leaders_told = 0;
    std::vector<rl::MembershipChanged> told;
    std::vector<rl::Refused> refused;
    std::vector<std::uint64_t> reads;
    std::map<std::uint64_t, std::size_t> read_floor;  // what was executed anywhere when the read was asked
    void restart(const Recovered& recovered) {
      state.clear();
      applied = {};
      epoch = {};
      reads.clear();
      read_floor.clear();
      leader = {};
      told.clear();
      if (recovered.snapshot) {
        applied = recovered.snapshot->index;
        epoch = recovered.snapshot->epoch;
        state = split(recovered.snapshot->digest);
        membership = recovered.snapshot->membership;
      }
    }
  };
  // A snapshot's digest carries the state itself: the tests' states are small.
  static std::vector<std::string> split(const Bytes& b) {
    return *codec::decode<std::vector<std::string>>(b);
  }

  void on(NodeId id, const rl::Committed& e) {
    auto& node = nodes[id];
    for (const auto& entry : e.entries) {
      if (entry.index <= node.applied) continue;
      EXPECT_EQ(entry.index, node.applied.next()) << "node " << id.value << " skips an index";
      node.applied = entry.index;
      node.epoch = entry.epoch;
      const auto [it, first] = chosen.try_emplace(entry.index, entry);
      EXPECT_EQ(it->second, entry) << "node " << id.value << " disagrees at " << entry.index.value;
      if (entry.kind == EntryKind::membership) node.membership = *codec::decode<Membership>(entry.payload);
      if (entry.kind != EntryKind::payload) continue;
      EXPECT_TRUE(asked.contains(entry.payload.str())) << "out of thin air: " << entry.payload.str();
      node.state.push_back(entry.payload.str());
      executed.insert(entry.payload.str());
    }
  }
  void on(NodeId id, const rl::ReadReady& e) {
    // Everything executed anywhere before the read was asked is at or below its index.
    for (const auto read : e.ids) {
      nodes[id].reads.push_back(read);
      EXPECT_GE(e.index.value, nodes[id].read_floor[read]) << "stale read at node " << id.value;
    }
  }
  void on(NodeId id, const rl::Refused& e) { nodes[id].refused.push_back(e); }
  void on(NodeId id, const rl::LeaderChanged& e) {
    nodes[id].leader = e.leader;
    ++nodes[id].leaders_told;
  }
  void on(NodeId id, const rl::MembershipChanged& e) { nodes[id].told.push_back(e); }
  void on(NodeId id, const rl::SendSnapshot& e) {
    auto& node = nodes[id];
    const rl::SnapshotReceived received{id, snapshot_epoch.value_or(e.epoch), meta(node)};
    ++snapshots;
    cluster.at(5ms, [this, id, received, to = e.to] {
      if (cluster.alive(to)) cluster.ask(to, received);
      cluster.ask(id, rl::SnapshotDelivered{to, received.meta.index, true});
    });
  }
  void on(NodeId id, const rl::Restore& e) {
    nodes[id].applied = e.meta.index;
    nodes[id].epoch = e.meta.epoch;
    nodes[id].state = split(e.meta.digest);
    nodes[id].membership = e.meta.membership;
  }
  void on(NodeId id, const rl::Rejoining& /*e*/) { ADD_FAILURE() << "node " << id.value << " rejoins"; }
  void on(NodeId id, const rl::Halt& e) { ADD_FAILURE() << "node " << id.value << " halts: " << e.reason; }

  static SnapshotMeta meta(const Node& node) {
    return {node.applied, node.epoch, node.membership, codec::encode(node.state)};
  }
  void start() {
    for (const auto& m : initial.members) {
      nodes[m.id].membership = initial;
      cluster.start(m.id);
    }
  }
  void propose(NodeId at, const std::string& text) {
    asked.insert(text);
    cluster.ask(at, rl::Propose{++request, {Bytes::copy(text)}});
  }
  std::uint64_t reconfigure(NodeId at, const std::vector<std::uint64_t>& voters,
                            const std::vector<std::uint64_t>& base = {}) {
    cluster.ask(at, rl::Reconfigure{++request, membership_of(voters).members, membership_of(base).members});
    return request;
  }
  void snapshot(NodeId at) {
    if (cluster.alive(at) && !nodes[at].applied.none())
      cluster.ask(at, rl::SnapshotAvailable{meta(nodes[at])});
  }
  // The membership in force at a node, as it told; none while a change waits.
  [[nodiscard]] std::vector<NodeId> in_force(NodeId at) {
    const auto& told = nodes[at].told;
    return told.empty() || !told.back().committed ? std::vector<NodeId>() : told.back().membership.voters();
  }
  void isolate(NodeId id, std::uint64_t nodes_there) {
    for (std::uint64_t i = 1; i <= nodes_there; ++i) {
      cluster.cut.insert({id, NodeId(i)});
      cluster.cut.insert({NodeId(i), id});
    }
  }
  void read(NodeId at) {
    nodes[at].read_floor[++request] = chosen.empty() ? 0 : chosen.rbegin()->first.value;
    cluster.ask(at, rl::ReadBarrier{request, rl::ReadMode::quorum});
  }
  // Each read that a node was asked for since its last start has had one answer, or refusal.
  [[nodiscard]] bool all_read() {
    return std::ranges::all_of(nodes, [&](const auto& node) {
      const auto& [id, state] = node;
      return std::ranges::all_of(state.read_floor, [&](const auto& read) {
        return std::ranges::count(state.reads, read.first) +
                   std::ranges::count(state.refused, read.first, &rl::Refused::id) ==
               1;
      });
    });
  }
  // As a client would: again and again, at one node after the other, until it is executed.
  void insist(const std::string& text, NodeId at) {
    if (executed.contains(text)) return;
    if (cluster.alive(at)) {
      const NodeId leader = nodes[at].leader;
      propose(leader.none() ? at : leader, text);
    }
    const auto after = nodes.upper_bound(at);
    const NodeId next = after == nodes.end() ? nodes.begin()->first : after->first;
    cluster.at(300ms, [this, text, next] { insist(text, next); });
  }
  bool settle(const std::vector<NodeId>& at, Duration limit = 30s) {
    return cluster.run_until([&] { return all_executed(at); }, limit);
  }
  [[nodiscard]] bool all_executed(const std::vector<NodeId>& ids) {
    return std::ranges::all_of(asked, [&](const auto& t) { return executed.contains(t); }) &&
           std::ranges::all_of(ids, [&](NodeId id) {
             return cluster.alive(id) && nodes[id].applied == chosen.rbegin()->first;
           });
  }

  Membership initial;
  std::set<NodeId> joiner;
  std::map<NodeId, Node> nodes;
  std::map<Index, Entry> chosen;  // as first executed anywhere
  std::set<std::string> asked;
  std::set<std::string> executed;
  std::uint64_t request = 0;
  int snapshots = 0;
  std::optional<Epoch> snapshot_epoch;  // replaces the sender's
  LogCluster cluster;
};

inline std::vector<NodeId> ids(std::uint64_t n) {
  std::vector<NodeId> all;
  for (std::uint64_t i = 1; i <= n; ++i) all.emplace_back(i);
  return all;
}

}  // namespace quorate::test
