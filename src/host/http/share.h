// A listener's share of its reactor. Its clients are read for a slice of time. Then the rest of them wait
// while the reactor ends its turn, and serves the other keyspaces. So a crowd at one port starves nobody.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace quorate::http {

class Share {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr Clock::duration usual_slice = std::chrono::milliseconds(2);

  explicit Share(boost::asio::io_context& io, Clock::duration slice = usual_slice)
      : timer_(io), slice_(slice) {}

  void take(std::move_only_function<void()> work);  // now, or behind those that wait

 private:
  void spend(std::move_only_function<void()>& work);
  void resume_later();

  boost::asio::steady_timer timer_;
  Clock::duration slice_;
  Clock::duration spent_{};
  Clock::time_point last_end_;
  std::deque<std::move_only_function<void()>> waiting_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::http
