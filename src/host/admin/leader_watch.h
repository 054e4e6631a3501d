// Follows whether a replica has a leader, and notices when it has been cut off from the others for so long
// that its clients had better go to another node.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include <boost/asio/steady_timer.hpp>

#include "admin/hooks.h"
#include "server/service.h"

namespace quorate::admin {

class LeaderWatch {
 public:
  using Clock = std::chrono::steady_clock;

  // It takes the keyspace's on_leader_changed() until stop(). Both arguments outlive it.
  LeaderWatch(const server::Premises& premises, const Hooks& hooks);
  ~LeaderWatch() { stop(); }
  LeaderWatch(const LeaderWatch&) = delete;
  LeaderWatch& operator=(const LeaderWatch&) = delete;

  void stop();

  [[nodiscard]] std::uint64_t changes() const { return changes_; }
  [[nodiscard]] std::optional<Clock::time_point> leaderless_since() const { return leaderless_since_; }
  // True after some seconds without a leader. Hooks::cut_off is called each time that this becomes true.
  [[nodiscard]] bool cut_off() const { return cut_off_; }

 private:
  void look();
  [[nodiscard]] bool reaches_byzantine_quorum() const;

  const server::Premises& premises_;
  const Hooks& hooks_;
  boost::asio::steady_timer timer_;
  std::uint64_t changes_ = 0;
  std::optional<Clock::time_point> leaderless_since_;
  bool cut_off_ = false;
  bool timer_runs_ = false;
  std::shared_ptr<bool> running_;  // null without a log, and after stop()
};

}  // namespace quorate::admin
