// What a pod tells the kubelet, Prometheus and the other pods. It has a thread of its own, so it answers
// also while the node reads a long log, or waits to be let in.
//
//   /livez    fails only if the node has answered once, and now does not
//   /readyz   fails with the reason
//   /volume   one word of Holding
//   /metrics  the node's own, and two gauges of the pod
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "pod/spec.h"

namespace quorate::cli::pod {

enum class Holding : std::uint8_t { unknown, empty, member, leaving };

class Board {
 public:
  // Throws Failure. It must stay until the process ends.
  void serve(const Spec& spec);

  void ready() { wait_for({}); }
  void wait_for(const std::string& why);  // logs what is new
  [[nodiscard]] std::string awaited() const;

  std::atomic<Holding> holding = Holding::unknown;
  std::atomic<bool> hangs = false;
  std::atomic<bool> tended = true;
  std::atomic<bool> has_replica = false;  // of the first keyspace; else its port shows another node's metrics

 private:
  mutable std::mutex mutex_;
  std::string awaited_ = "the pod starts";
};

// What the board of another process says. Nothing if none answers.
[[nodiscard]] std::optional<Holding> holding_at(const std::string& host, std::uint16_t port);

}  // namespace quorate::cli::pod
