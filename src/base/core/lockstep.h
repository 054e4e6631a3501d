// Replicas of a log among liars that take their steps together. A message arrives one step after it was sent,
// and disks take no time. Nothing happens by chance, so a run can be counted or scripted.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/byzantine_log.h"

namespace quorate::byzantine_log {

class Lockstep {
 public:
  struct Script {
    // Sees each message when it is sent, and may change it. False: it is lost.
    std::function<bool(NodeId from, Send<Bytes>& send)> carries = {};
    std::function<void(NodeId at, const Event& event)> happened = {};
  };

  explicit Lockstep(Script script) : script_(std::move(script)) {}

  // Starts the next replica. Their ids count from 1.
  void add(std::unique_ptr<Protocol> replica) {
    nodes_.push_back({std::move(replica), {}});
    Env env{now_, rng_};
    nodes_.back().protocol->start(env);
    settle(NodeId(nodes_.size()));
  }
  void stop(NodeId node) { nodes_[node.value - 1].protocol.reset(); }

  void input(NodeId node, Protocol::In in) {
    const auto& protocol = nodes_[node.value - 1].protocol;
    if (protocol == nullptr) return;
    Env env{now_, rng_};
    protocol->step(env, std::move(in));
    settle(node);
  }
  void propose(NodeId node, std::string_view command) {
    input(node, Ask<Request>{Propose{1, {Bytes::copy(command)}}});
  }

  void step() {
    ++steps_;
    for (auto& [from, send] : std::exchange(sent_, {}))
      input(send.to, Receive<Bytes>{from, std::move(send.message)});
  }
  // Steps until nothing is on its way.
  void run() {
    for (steps_ = 0; !sent_.empty();) step();
  }
  // Fires every replica's timer after `heartbeat`, and runs.
  void tick(Duration heartbeat) {
    now_ += heartbeat;
    for (std::size_t i = 0; i < nodes_.size(); ++i) input(NodeId(i + 1), TimerFired{nodes_[i].timer});
    run();
  }

  [[nodiscard]] std::uint64_t steps() const { return steps_; }  // since run() began
  [[nodiscard]] const Protocol& replica(NodeId node) const { return *nodes_[node.value - 1].protocol; }

 private:
  struct Node {
    std::unique_ptr<Protocol> protocol;
    TimerId timer;
  };

  void settle(NodeId id) {
    Node& node = nodes_[id.value - 1];
    Ticket written;
    for (auto& effect : node.protocol->take()) {
      if (auto* send = std::get_if<Send<Bytes>>(&effect)) {
        if (script_.carries(id, *send)) sent_.emplace_back(id, std::move(*send));
      } else if (const auto* persist = std::get_if<Persist>(&effect)) {
        written = persist->ticket;
      } else if (const auto* set = std::get_if<SetTimer>(&effect)) {
        node.timer = set->id;
      } else if (const auto* emit = std::get_if<Emit<Event>>(&effect)) {
        if (script_.happened) script_.happened(id, emit->event);
      }
    }
    if (!written.none()) input(id, Persisted{written});
  }

  Script script_;
  std::vector<Node> nodes_;
  std::vector<std::pair<NodeId, Send<Bytes>>> sent_;
  Instant now_{1h};
  Rng rng_{1};
  std::uint64_t steps_ = 0;
};

}  // namespace quorate::byzantine_log
