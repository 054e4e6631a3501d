// Shares the reactor among the requests of one port, and between them and the rest of the node. A job does a
// slice of work, as much as the pace allows, and then the next one has its turn.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "models/pace.h"

namespace quorate::api::ethereum {

class Turns {
 public:
  using Job = std::move_only_function<bool()>;  // true: it is done

  explicit Turns(boost::asio::io_context& io) : timer_(io) {}
  ~Turns() { *alive_ = false; }
  Turns(const Turns&) = delete;
  Turns& operator=(const Turns&) = delete;

  [[nodiscard]] models::Pace& pace() { return pace_; }
  // Heavy jobs hold much memory. Only a few of them are under way, and they never hold up the light ones.
  void add(bool heavy, Job job);

 private:
  void work();
  void slice(std::deque<Job>& queue, std::size_t under_way);

  boost::asio::steady_timer timer_;
  models::Pace pace_;
  std::deque<Job> light_;
  std::deque<Job> heavy_;
  bool due_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::api::ethereum
