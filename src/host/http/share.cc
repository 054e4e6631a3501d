#include "http/share.h"

#include <utility>

namespace quorate::http {
namespace {

// Long enough for the reactor to find nothing ready, which ends its turn. That turn's work mostly takes
// longer.
constexpr auto between_slices = std::chrono::microseconds(50);

}  // namespace

void Share::take(std::move_only_function<void()> work) {
  if (waiting_.empty() && Clock::now() - last_end_ >= between_slices) spent_ = {};
  if (waiting_.empty() && spent_ < slice_) return spend(work);
  waiting_.push_back(std::move(work));
  if (waiting_.size() == 1) resume_later();
}

void Share::spend(std::move_only_function<void()>& work) {
  const Clock::time_point begun = Clock::now();
  work();
  last_end_ = Clock::now();
  spent_ += last_end_ - begun;
}

void Share::resume_later() {
  timer_.expires_after(between_slices);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](const boost::system::error_code& cancelled) {
    if (cancelled || alive.expired()) return;
    for (spent_ = {}; !waiting_.empty() && spent_ < slice_; waiting_.pop_front()) spend(waiting_.front());
    if (!waiting_.empty()) resume_later();
  });
}

}  // namespace quorate::http
