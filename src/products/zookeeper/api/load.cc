#include "zookeeper/api/load.h"

#include <algorithm>
#include <cmath>

namespace quorate::api::zookeeper {

bool Throttle::admits(bool new_session, Clock::time_point now) {
  if (tuning_.tokens != 0) {
    refill(now);
    const auto needed = new_session ? tuning_.new_session_weight : tuning_.renewed_session_weight;
    if (drops(now) || tokens_ < needed) return false;
    tokens_ -= needed;
  }
  deficits_.note(static_cast<double>(tuning_.tokens - tokens_));
  return true;
}

void Throttle::refill(Clock::time_point now) {
  if (now - filled_ <= tuning_.fill_time) return;
  const double fills = std::chrono::duration<double>(now - filled_) / tuning_.fill_time;
  const double earned = fills * static_cast<double>(tuning_.fill_count);
  tokens_ += static_cast<std::int64_t>(std::min(earned, static_cast<double>(tuning_.tokens - tokens_)));
  filled_ = now;
}

bool Throttle::drops(Clock::time_point now) {
  if (!tuning_.freeze_time) return false;
  if (now - adjusted_ > *tuning_.freeze_time) {
    const auto few = std::llround(static_cast<double>(tuning_.tokens) * tuning_.decrease_ratio);
    if (tokens_ == 0) {
      drop_ = std::min(drop_ + tuning_.drop_increase, 1.0);
    } else if (tuning_.tokens - tokens_ <= few) {
      drop_ = std::max(drop_ - tuning_.drop_decrease, 0.0);
    }
    adjusted_ = now;
  }
  return std::uniform_real_distribution<double>()(dice_) < drop_;
}

Held Outstanding::hold(std::size_t bytes, bool sync) {
  const std::size_t large = bytes > tuning_.large_request ? bytes : 0;
  if (large_bytes_ + large > tuning_.large_bytes) {
    ++rejected_;
    return nullptr;
  }
  ++requests_;
  syncs_ += sync ? 1 : 0;
  large_bytes_ += large;
  return {this, Answered{large, sync}};
}

void Answered::operator()(Outstanding* all) const {
  --all->requests_;
  all->syncs_ -= sync ? 1 : 0;
  all->large_bytes_ -= large_bytes;
}

}  // namespace quorate::api::zookeeper
