// The bounds of all clients of a port together: how fast they may connect, and how much may wait for answers.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>

#include "zookeeper/api/counts.h"
#include "zookeeper/api/tuning.h"

namespace quorate::api::zookeeper {

// A bucket of tokens. While it stays empty, a growing share of the clients is dropped at random (BLUE).
class Throttle {
 public:
  using Clock = std::chrono::steady_clock;

  explicit Throttle(const ThrottleTuning& tuning) : tuning_(tuning), tokens_(tuning.tokens) {}

  [[nodiscard]] bool admits(bool new_session, Clock::time_point now = Clock::now());
  [[nodiscard]] double drop_probability() const { return drop_; }
  [[nodiscard]] const Summary& deficits() const { return deficits_; }  // tokens missing, at each admission

 private:
  void refill(Clock::time_point now);
  [[nodiscard]] bool drops(Clock::time_point now);

  ThrottleTuning tuning_;
  std::int64_t tokens_;
  Clock::time_point filled_;
  Clock::time_point adjusted_;
  double drop_ = 0;
  std::minstd_rand dice_;
  Summary deficits_;
};

class Outstanding;
struct Answered {
  std::size_t large_bytes = 0;
  bool sync = false;
  void operator()(Outstanding* all) const;
};
using Held = std::unique_ptr<Outstanding, Answered>;  // a request counts as long as this lives

class Outstanding {
 public:
  explicit Outstanding(const Tuning& tuning) : tuning_(tuning) {}
  Outstanding(const Outstanding&) = delete;
  Outstanding& operator=(const Outstanding&) = delete;

  [[nodiscard]] Held hold(std::size_t bytes, bool sync);  // null: too many large requests wait
  // Clients that wait for an answer are not heard meanwhile.
  [[nodiscard]] bool too_many() const { return requests_ > tuning_.outstanding; }
  [[nodiscard]] std::size_t syncs() const { return syncs_; }
  [[nodiscard]] std::uint64_t rejected() const { return rejected_; }

 private:
  friend struct Answered;

  const Tuning& tuning_;
  std::size_t requests_ = 0;
  std::size_t syncs_ = 0;
  std::size_t large_bytes_ = 0;
  std::uint64_t rejected_ = 0;
};

}  // namespace quorate::api::zookeeper
