// Hinted hand-off. A row of a range that this member does not hold goes to those that do, and is erased when
// all of them have it. A member that has given up a range empties it the same way.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "redis/ring/coordinator.h"

namespace quorate::eventual {

class Handoff {
 public:
  Handoff(Site& site, const Peers& peers, Coordinator& coordinator)
      : site_(&site), peers_(&peers), coordinator_(&coordinator) {}

  void follow_charter() { deliveries_.clear(), ranges_ = {}; }
  void tend();
  void on(NodeId from, const Stored& stored);

  [[nodiscard]] bool has_delivered_all();  // that was here when this term began
  [[nodiscard]] std::size_t ranges_with_hints() const;

 private:
  struct Hint {
    std::string key;
    Bytes row;
    Nodes silent;
  };
  struct Delivery {  // of one range
    std::size_t range = 0;
    std::uint64_t term = 0;
    Nodes to;
    Instant begun;
    std::string from;  // the next key
    std::vector<Hint> hints{};
    std::size_t open = 0;
    Instant deadline{};
  };
  struct Delivered {
    std::uint64_t term = 0;  // in which the range was empty, or a delivery to all holders began
    Nodes to{};
    Instant again_at{};  // to the same
  };

  [[nodiscard]] bool has_hints(std::size_t range) const;
  void begin_more();
  void go_on(Delivery delivery);

  Site* site_;
  const Peers* peers_;
  Coordinator* coordinator_;
  std::map<std::uint64_t, Delivery> deliveries_;  // by the id of their messages
  std::array<Delivered, range_count> ranges_{};
  std::size_t next_range_ = 0;
  std::size_t left_ = 0;  // ranges to look at before the next tend()
};

}  // namespace quorate::eventual
