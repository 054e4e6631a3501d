#include "sim/arena/costs.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/lockstep.h"
#include "sim/arena/keys.h"
#include "sim/arena/run.h"

namespace quorate::sim::arena {
namespace {

namespace rl = byzantine_log;

class CountedKeys final : public Keyring {
 public:
  CountedKeys(std::shared_ptr<const Keyring> keys, Costs& costs) : keys_(std::move(keys)), costs_(&costs) {}
  std::vector<NodeId> held() const override { return keys_->held(); }
  Bytes sign(NodeId as, std::string_view text) const override {
    ++costs_->signatures;
    return keys_->sign(as, text);
  }
  bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    ++costs_->verifications;
    return keys_->verify(by, text, signature);
  }

 private:
  std::shared_ptr<const Keyring> keys_;
  Costs* costs_;
};

class Meter {
 public:
  Meter(const Standalone& protocol, std::uint32_t nodes)
      : faults_(most_faulty(protocol, nodes)),
        client_(nodes),
        cluster_({[this](NodeId from, const Send<Bytes>& send) {
                    count(cluster_.replica(from).explain(send.message));
                    return true;
                  },
                  [this](NodeId /*at*/, const rl::Event& event) { happened(event); }}) {
    const Keys keys(1, std::vector<bool>(nodes));
    rl::Settings settings;
    for (std::uint32_t i = 0; i < nodes; ++i)
      settings.initial.members.push_back({NodeId(i + 1), Role::voter, {}});
    for (std::uint32_t i = 0; i < nodes; ++i) {
      settings.self = NodeId(i + 1);
      settings.keys = std::make_shared<CountedKeys>(keys.of(i), costs_);
      cluster_.add(std::get<rl::Factory>(protocol.make)(settings, {}));
    }
  }

  rl::Lockstep& cluster() { return cluster_; }
  void command() { cluster_.propose(client_, "command"); }
  // The costs since they were last taken, once nothing is on its way.
  Costs take() {
    cluster_.run();
    return std::exchange(costs_, {});
  }
  Costs wait(int heartbeats) {
    for (int i = 0; i < heartbeats; ++i) cluster_.tick(rl::Settings().heartbeat);
    return take();
  }

 private:
  // The papers count neither the client's requests nor status messages.
  void count(const std::string& message) {
    constexpr std::string_view before = "{\"type\":\"";
    const std::string kind = message.substr(before.size(), message.find('"', before.size()) - before.size());
    if (kind == "Request" || kind == "Status") return;
    ++costs_.messages;
    ++costs_.of_kind[kind];
  }

  void happened(const rl::Event& event) {
    const auto* committed = std::get_if<rl::Committed>(&event);
    if (committed == nullptr) return;
    answers_ +=
        static_cast<std::size_t>(std::ranges::count(committed->entries, EntryKind::payload, &Entry::kind));
    if (answers_ > faults_ && costs_.delays == 0)
      costs_.delays = cluster_.steps() + 1;  // and the answer's own
  }

  std::size_t faults_;
  NodeId client_;  // the last node, which leads none of the first views
  rl::Lockstep cluster_;
  std::size_t answers_ = 0;
  Costs costs_;
};

}  // namespace

Costs costs_of_a_command(const Standalone& protocol, std::uint32_t nodes) {
  Meter meter(protocol, nodes);
  meter.command();
  return meter.take();
}

Costs costs_under_load(const Standalone& protocol, std::uint32_t nodes, std::uint32_t commands,
                       std::uint32_t per_step) {
  Meter meter(protocol, nodes);
  for (std::uint32_t i = 1; i <= commands; ++i) {
    meter.command();
    if (i % per_step == 0) meter.cluster().step();
  }
  return meter.take();
}

Costs costs_of_idling(const Standalone& protocol, std::uint32_t nodes) {
  constexpr int heartbeats = 100;
  Meter meter(protocol, nodes);
  meter.cluster().stop(NodeId(2));
  meter.command();
  meter.wait(heartbeats);
  return meter.wait(heartbeats);
}

// Only the heartbeat counts in which the replicas give up the first leader.
Costs costs_of_a_new_leader(const Standalone& protocol, std::uint32_t nodes) {
  Meter meter(protocol, nodes);
  meter.cluster().stop(NodeId(1));
  meter.command();
  Costs costs = meter.take();
  while (costs.delays == 0) costs = meter.wait(1);
  return costs;
}

}  // namespace quorate::sim::arena
