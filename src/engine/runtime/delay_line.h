// Holds back what comes from one peer, as if that stood far away: for trials on one machine.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "core/time.h"

namespace quorate::runtime {

class DelayLine {
 public:
  DelayLine(boost::asio::io_context& context, Duration delay) : delay_(delay), timer_(context) {}

  void pass(std::move_only_function<void()> arrive) {
    held_.push_back({Clock::now() + delay_, std::move(arrive)});
    if (!std::exchange(waits_, true)) wait();
  }

 private:
  using Clock = std::chrono::steady_clock;
  struct Held {
    Clock::time_point due;
    std::move_only_function<void()> arrive;
  };

  void wait() {
    timer_.expires_at(held_.front().due);
    timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code /*error*/) {
      if (alive.expired()) return;
      while (!held_.empty() && held_.front().due <= Clock::now()) {
        auto arrive = std::move(held_.front().arrive);
        held_.pop_front();
        arrive();
      }
      waits_ = !held_.empty();
      if (waits_) wait();
    });
  }

  Duration delay_;
  boost::asio::steady_timer timer_;
  std::deque<Held> held_;
  bool waits_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::runtime
