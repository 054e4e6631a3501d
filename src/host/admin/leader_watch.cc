#include "admin/leader_watch.h"

#include <algorithm>
#include <utility>

namespace quorate::admin {

LeaderWatch::LeaderWatch(const server::Premises& premises, const Hooks& hooks)
    : premises_(premises), hooks_(hooks), timer_(premises.io) {
  if (premises_.log == nullptr) return;
  running_ = std::make_shared<bool>();
  premises_.log->on_leader_changed([this] {
    ++changes_;
    if (!premises_.log->leader().none() && !premises_.log->byzantine()) cut_off_ = false;
    look();
    if (hooks_.leader_changed) hooks_.leader_changed();
  });
  look();
}

void LeaderWatch::stop() {
  if (!std::exchange(running_, nullptr)) return;
  premises_.log->on_leader_changed(nullptr);
  timer_.cancel();
}

// A Byzantine protocol names the leader of its view whether or not that leader can commit anything.
bool LeaderWatch::reaches_byzantine_quorum() const {
  std::size_t voters = 0;
  std::size_t reached = 0;
  const auto status = premises_.log->status();
  for (const Member& member : status.membership.members) {
    if (member.role != Role::voter) continue;
    ++voters;
    if (member.id == status.self || premises_.node.is_linked(member.id)) ++reached;
  }
  return voters == 0 || reached >= voters - (voters - 1) / 3;
}

// No timer runs while a crash-tolerant keyspace has its leader, because a node may hold thousands of them.
void LeaderWatch::look() {
  const bool byzantine = premises_.log->byzantine();
  const bool led = !premises_.log->leader().none();
  if (led && !byzantine) {
    leaderless_since_.reset();
    return;
  }
  if (!led && !leaderless_since_) leaderless_since_ = Clock::now();
  if (std::exchange(timer_runs_, true)) return;
  timer_.expires_after(std::chrono::milliseconds(500));
  timer_.async_wait([this, running = std::weak_ptr(running_)](boost::system::error_code cancelled) {
    if (cancelled || running.expired()) return;
    timer_runs_ = false;
    if (!premises_.log->leader().none() && (!premises_.log->byzantine() || reaches_byzantine_quorum())) {
      leaderless_since_.reset();
    } else if (!leaderless_since_) {
      leaderless_since_ = Clock::now();
    }
    // An ordinary election must not send clients away.
    const Duration limit = std::max<Duration>(3s, 5 * premises_.config.election_timeout);
    const bool before = cut_off_;
    cut_off_ = leaderless_since_ && Clock::now() - *leaderless_since_ >= limit;
    if (cut_off_ && !before && hooks_.cut_off) hooks_.cut_off();
    look();
  });
}

}  // namespace quorate::admin
