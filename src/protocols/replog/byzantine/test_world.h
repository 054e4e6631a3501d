// For tests: replicas of a protocol on a simulated network, disk and clock, some of which are traitors. Only
// the honest ones are judged: they agree on every slot, execute nothing that nobody asked for, and nothing
// twice.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "agreement/paxos/test_cluster.h"
#include "core/alternatives.h"
#include "core/byzantine_log.h"
#include "core/codec.h"
#include "replog/byzantine/test_keys.h"
#include "replog/byzantine/test_traitor.h"

namespace quorate::byzantine {

namespace rl = byzantine_log;

struct TraitorsWorld {
  // The last `lying` of `all` nodes are traitors.
  TraitorsWorld(const Subject& subject, std::uint64_t seed, std::uint64_t all, std::uint64_t lying,
                test::Faults faults)
      : cluster(
            seed, faults, [this](NodeId id, Recovered recovered) { return make(id, std::move(recovered)); },
            [this](NodeId id, const rl::Event& event) {
              with_alternative(event, [&](const auto& e) { on(id, e); });
            }) {
    for (std::uint64_t i = 1; i <= all; ++i) {
      members.members.push_back({NodeId(i), Role::voter, {}});
      (i > all - lying ? plot.traitors : honest).emplace_back(i);
    }
    plot.subject = subject;
    plot.sides.resize(all + 1);
    plot.draw_sides(cluster.rng());
  }

  struct Node {  // an honest one's host
    Index applied;
    std::vector<std::string> state;                  // payloads in order: the whole state
    std::map<Index, std::vector<std::string>> kept;  // at checkpoints
    std::vector<std::uint64_t> reads;
    std::map<std::uint64_t, Index> read_floor;
    NodeId leader;
    int restored = 0;
  };

  [[nodiscard]] bool lies(NodeId id) const { return std::ranges::binary_search(plot.traitors, id); }

  std::unique_ptr<rl::Protocol> make(NodeId id, Recovered recovered) {
    rl::Settings settings;
    settings.self = id;
    settings.initial = members;
    settings.keep_entries = 4;
    settings.domain = Bytes::literal("test");
    settings.options = plot.subject.options;
    settings.keys = std::make_shared<TestKeys>(lies(id) ? plot.traitors : std::vector{id});
    if (lies(id)) return std::make_unique<Traitor>(settings, plot);
    Node& node = nodes[id];
    node.applied = {};
    node.state.clear();
    node.kept.clear();
    node.reads.clear();
    node.read_floor.clear();
    if (recovered.snapshot) {
      node.applied = recovered.snapshot->index;
      node.state = *codec::decode<std::vector<std::string>>(recovered.snapshot->digest);
      node.kept[node.applied] = node.state;  // HotStuff needs this of a host; see README.md
    }
    return plot.subject.make(settings, std::move(recovered));
  }

  void fail(const std::string& what) {
    if (violation.empty()) violation = what;
  }

  void on(NodeId id, const rl::Committed& e) {
    if (lies(id)) return;
    Node& node = nodes[id];
    for (const Entry& entry : e.entries) {
      if (entry.index != node.applied.next())
        fail("node " + to_string(id) + " skips to " + to_string(entry.index));
      node.applied = entry.index;
      const auto [known, first] = chosen.try_emplace(entry.index, entry);
      if (known->second != entry) fail("a split at " + to_string(entry.index));
      if (entry.kind != EntryKind::payload) continue;
      const std::string payload = entry.payload.str();
      const bool of_traitor = payload.starts_with("traitor");  // who may ask for anything, again and again
      if (!of_traitor && !asked.contains(payload)) fail("invented: " + payload);
      if (!of_traitor && std::ranges::find(node.state, payload) != node.state.end())
        fail("executed twice: " + payload);
      node.state.push_back(payload);
      executed.insert(payload);
    }
    if (!e.checkpoint) return;
    node.kept[node.applied] = node.state;
    const rl::SnapshotAvailable told{{node.applied, {}, {}, codec::encode(node.state)}};
    cluster.at(cluster.rng().between(Duration(1ms), Duration(30ms)), [this, id, told] {
      if (cluster.alive(id) && nodes[id].kept.contains(told.meta.index)) cluster.ask(id, told);
    });
  }
  void on(NodeId id, const rl::ReadReady& e) {
    if (lies(id)) return;
    for (const auto read : e.ids) {
      nodes[id].reads.push_back(read);
      if (e.index < nodes[id].read_floor[read]) fail("a stale read at node " + to_string(id));
    }
  }
  void on(NodeId id, const rl::SendSnapshot& e) {
    SnapshotMeta meta{e.index, {}, {}, {}};
    bool there = true;
    if (lies(id)) {  // any state, under the right name
      meta.digest = codec::encode(std::vector<std::string>{"h forged"});
    } else if (const auto kept = nodes[id].kept.find(e.index); kept != nodes[id].kept.end()) {
      meta.digest = codec::encode(kept->second);
    } else {
      there = false;
    }
    cluster.at(10ms, [this, id, e, meta, there] {
      if (there) cluster.ask(e.to, rl::SnapshotReceived{id, e.epoch, meta});
      cluster.ask(id, rl::SnapshotDelivered{e.to, e.index, there});
    });
  }
  void on(NodeId id, const rl::Restore& e) {
    Node& node = nodes[id];
    node.applied = e.meta.index;
    const auto state = codec::decode<std::vector<std::string>>(e.meta.digest);
    node.state = state ? *state : std::vector<std::string>();
    node.kept[node.applied] = node.state;
    ++node.restored;
    for (const std::string& payload : node.state) {
      if (!asked.contains(payload) && !payload.starts_with("traitor")) fail("a forged state: " + payload);
    }
  }
  void on(NodeId id, const rl::LeaderChanged& e) { nodes[id].leader = e.leader; }
  void on(NodeId id, const rl::Halt& e) { fail("node " + to_string(id) + " halts: " + e.reason); }
  template <class E>
  void on(NodeId /*id*/, const E& /*event*/) {}

  void start() {
    for (const Member& member : members.members) cluster.start(member.id);
  }
  void propose(NodeId at) {
    const std::string payload = (lies(at) ? "traitor " : "h ") + std::to_string(++number);
    if (!lies(at) && cluster.alive(at)) asked[payload] = at;
    cluster.ask(at, rl::Propose{number, {Bytes::copy(payload)}});
  }
  void read(NodeId at) {
    if (!cluster.alive(at)) return;
    nodes[at].read_floor[++number] = chosen.empty() ? Index() : chosen.rbegin()->first;
    cluster.ask(at, rl::ReadBarrier{number, rl::ReadMode::quorum});
  }
  void crash(NodeId id) {  // what it asked for may be lost with it
    cluster.crash(id);
    for (const auto& [payload, at] : asked) {
      if (at == id && !executed.contains(payload)) doubtful.insert(payload);
    }
  }
  [[nodiscard]] bool all_served() {
    return std::ranges::all_of(asked,
                               [&](const auto& each) {
                                 return executed.contains(each.first) || doubtful.contains(each.first);
                               }) &&
           std::ranges::all_of(honest, [&](NodeId id) {
             const Node& node = nodes[id];
             return cluster.alive(id) && node.applied == chosen.rbegin()->first &&
                    node.reads.size() == node.read_floor.size();
           });
  }
  void cut_between_sides() {
    for (const NodeId a : honest) {
      for (const NodeId b : honest) {
        if (plot.sides[a.value] != plot.sides[b.value]) cluster.cut.insert({a, b});
      }
    }
  }
  [[nodiscard]] std::string describe() {
    std::string out;
    for (const Member& member : members.members) {
      if (cluster.alive(member.id)) out += cluster.protocol(member.id).describe() + "\n";
    }
    return out;
  }

  Plot plot;
  Membership members;
  std::vector<NodeId> honest;
  std::map<NodeId, Node> nodes;
  std::map<Index, Entry> chosen;
  std::map<std::string, NodeId> asked;
  std::set<std::string> executed, doubtful;
  std::uint64_t number = 0;
  std::string violation;
  test::Cluster<rl::Request, rl::Event> cluster;
};

}  // namespace quorate::byzantine
