// The network between the machines: how long a frame takes, whether it arrives, and how often.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/regions.h"
#include "core/rng.h"
#include "sim/kernel/clock.h"

namespace quorate::sim {

inline constexpr std::uint32_t most_nodes = 24;  // that the judges of a keyspace can tell apart

class Network {
 public:
  struct Conditions {
    Duration latency = 500us;          // at least
    Duration jitter = 1ms;             // mean of what comes on top
    Duration bound = Duration::max();  // at most, but for a slow frame or a straggler
    bool in_order = true;              // links keep order; otherwise each frame goes its own way
    double loss = 0;
    double duplication = 0;
    double reordering = 0;  // the chance that a frame may be overtaken on a link that keeps order
    double scatter = 0;     // the chance that a frame takes any time up to the bound
    double corruption = 0;
    double slow = 0;  // the chance that a frame takes up to `slowness` longer
    Duration slowness = 300ms;
    // The chance that a frame comes up to `straggle` later, when its sender has long given up. Others pass
    // it.
    double stragglers = 0;
    Duration straggle = 3s;
  };

  Network(Rng rng, Conditions usual) : usual_(usual), now_(usual), rng_(rng) {}

  [[nodiscard]] Conditions& conditions() { return now_; }
  [[nodiscard]] const Conditions& usual() const { return usual_; }
  void adopt_as_usual() { usual_ = now_; }  // what heal() goes back to
  void heal();

  // Cuts nest: a link carries frames while nothing cuts it.
  void cut(std::uint32_t from, std::uint32_t to) { ++link(from, to).cuts; }
  void mend(std::uint32_t from, std::uint32_t to) { --link(from, to).cuts; }
  // A wall cuts each link for which it says so. It costs the same among three machines and among thousands.
  using Wall = std::function<bool(std::uint32_t from, std::uint32_t to)>;
  void build(std::uint64_t name, Wall wall) { walls_[name] = std::move(wall); }
  void pull_down(std::uint64_t name) { walls_.erase(name); }
  [[nodiscard]] bool carries(std::uint32_t from, std::uint32_t to) const;
  // In effect among so many machines: from, to.
  [[nodiscard]] std::vector<std::pair<std::uint32_t, std::uint32_t>> cuts(std::uint32_t machines) const;
  void clog(std::uint32_t from, std::uint32_t to, Moment until) { link(from, to).clogged = until; }

  // What one direction of a link adds to the conditions of all. It stays when the network heals.
  struct Way {
    Duration latency{};
    double loss = 0;
    std::uint64_t bytes_a_second = 0;  // frames wait for each other; 0: any number
  };
  void lay(std::uint32_t from, std::uint32_t to, Way way) { ways_[key(from, to)].way = way; }
  void lay(std::span<const Region> regions);  // the links among machines that stand there, by their slots

  // What becomes of a frame sent now.
  struct Fate {
    std::array<Moment, 2> arrivals{};
    std::uint32_t count = 0;
    bool corrupt = false;
    [[nodiscard]] std::string json() const;  // the arrivals, for traces
  };
  Fate send(Moment now, std::uint32_t from, std::uint32_t to, std::size_t bytes = 0);
  [[nodiscard]] Rng& rng() { return rng_; }

 private:
  struct Link {
    int cuts = 0;
    Moment clogged{};
    Moment last{};  // arrival of the newest frame that keeps order
  };
  struct Laid {
    Way way;
    Moment busy{};  // with the frames so far, until then
  };
  static std::uint64_t key(std::uint32_t from, std::uint32_t to) { return std::uint64_t{from} << 32U | to; }
  Link& link(std::uint32_t from, std::uint32_t to) { return links_[key(from, to)]; }
  Moment arrival(Moment now, std::uint32_t from, std::uint32_t to);

  Conditions usual_;
  Conditions now_;
  Rng rng_;
  std::unordered_map<std::uint64_t, Link> links_;  // those that were used
  std::map<std::uint64_t, Wall> walls_;
  std::map<std::uint64_t, Laid> ways_;
};

}  // namespace quorate::sim
