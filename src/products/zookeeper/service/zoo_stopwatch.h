// Times how changes come to this server: from its own log at the start, from a new leader, and then one by
// one. It reads the clock when it finds more committed and when a batch is applied, never for each request.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "server/service.h"
#include "zookeeper/api/port.h"
#include "zookeeper/service/zoo_proposals.h"

namespace quorate::server {

class ZooStopwatch final : private models::znode::Progress {
 public:
  ZooStopwatch(const Served& served, api::zookeeper::Port& port);
  ~ZooStopwatch() override;

  void leader_changed();  // also at the start

 private:
  using Clock = std::chrono::steady_clock;
  struct Commit {
    Index upto;
    std::int64_t seen = 0;  // milliseconds since 1970
  };

  void applying(Index entry, std::optional<std::int64_t> asked) override;
  void applied() override;
  void note_replay();
  void await_sync(Clock::time_point since);
  void synced(Clock::time_point since);
  void note_role();
  [[nodiscard]] std::int64_t committed_at(Index entry);

  const Served served_;
  api::zookeeper::Port& port_;
  models::znode::ZnodeModel& model_;
  ZooProposals proposals_;

  bool replaying_ = true;
  std::optional<Clock::time_point> batch_since_;  // of the replay
  Clock::duration replay_time_{};

  std::shared_ptr<bool> term_;  // lives as long as the leader stays
  boost::asio::steady_timer retry_;
  // Set once this server has caught up. As in ZooKeeper, the age of what it missed is no latency.
  std::optional<api::zookeeper::Role> role_;
  Index members_at_;  // that the role follows from

  std::vector<Commit> commits_;      // not yet applied in full
  std::vector<std::int64_t> asked_;  // when each request of the batch at hand was
};

}  // namespace quorate::server
