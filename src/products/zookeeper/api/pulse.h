// Sessions live in the log's time: whoever hears from one tells it there. Many are told of in one command.
//
// A session that was heard from is told of within a sixth of its time-out. It learns the same way whether
// this server still reaches the others: if not, its clients must go elsewhere before their sessions expire
// there.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "zookeeper/api/backend.h"

namespace quorate::api::zookeeper {

class Pulses;

class Pulse {  // of one session
 public:
  using Clock = std::chrono::steady_clock;

  Pulse(Pulses& all, std::int64_t session, Clock::duration timeout);
  ~Pulse();
  Pulse(const Pulse&) = delete;
  Pulse& operator=(const Pulse&) = delete;

  void heard();
  [[nodiscard]] std::int64_t session() const { return session_; }
  [[nodiscard]] Clock::duration timeout() const { return timeout_; }

 private:
  friend class Pulses;
  static constexpr std::size_t nowhere = SIZE_MAX;

  Pulses& all_;
  std::int64_t session_;
  Clock::duration timeout_;
  Clock::time_point told_;
  std::size_t place_ = nowhere;  // among those heard
};

class Pulses {
 public:
  using Clock = Pulse::Clock;

  // `shortest`: of all time-outs.
  Pulses(boost::asio::io_context& io, Backend& backend, Clock::duration shortest);
  ~Pulses();
  Pulses(const Pulses&) = delete;
  Pulses& operator=(const Pulses&) = delete;

  // Nothing has come through to the log for so long that a session of this time-out should go elsewhere.
  [[nodiscard]] bool cut_off(Clock::duration timeout) const {
    return asking_since_ && Clock::now() - *asking_since_ > timeout / 3;
  }

 private:
  friend class Pulse;
  void add(Pulse& pulse);
  void remove(Pulse& pulse);
  void arm();
  void sweep();
  void tell();

  Backend& backend_;
  boost::asio::steady_timer timer_;
  Clock::duration interval_;
  bool armed_ = false;
  std::vector<Pulse*> heard_;
  std::vector<std::int64_t> due_;                  // to be told of
  bool telling_ = false;                           // one command at a time
  std::optional<Clock::time_point> asking_since_;  // the oldest that did not come through
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::api::zookeeper
