#include "runtime/meeting.h"

#include <utility>

namespace quorate::runtime {

void Meeting::join(Member& member) {
  const std::lock_guard lock(mutex_);
  members_.push_back(&member);
}

void Meeting::leave(Member& member) {
  const std::lock_guard lock(mutex_);
  if (member.hosts) close(member);
  std::erase(members_, &member);
  changed_.notify_all();
}

void Meeting::gather(Member& member) {
  if (member.hosts) return;
  std::unique_lock lock(mutex_);
  wanted_ = true;
  for (const Member* other : members_) {
    if (other != &member) other->wake();
  }
  ++waiting_;
  sides_waiting_ += member.home ? 0 : 1;
  changed_.notify_all();
  while (hosted_ || waiting_ + seated_ < members_.size() || (member.home && sides_waiting_ != 0)) {
    if (!member.home || hosted_ || !std::exchange(nudged_, false)) {
      changed_.wait(lock);
      continue;
    }
    --waiting_;  // so that nobody takes it for still
    lock.unlock();
    member.errands();
    lock.lock();
    if (member.hosts) return;  // an errand has gathered
    ++waiting_;
    changed_.notify_all();
  }
  --waiting_;
  sides_waiting_ -= member.home ? 0 : 1;
  wanted_ = hosted_ = member.hosts = true;
}

// All who sat do a piece of their work before the next meeting, so that nobody starves.
void Meeting::close(Member& member) {
  hosted_ = member.hosts = false;
  seated_ = 0;
  ++held_;
  wanted_ = waiting_ != 0;
  changed_.notify_all();
}

void Meeting::attend(Member& member) {
  std::unique_lock lock(mutex_);
  if (member.hosts) close(member);
  if (!wanted_) return;
  ++seated_;
  changed_.notify_all();
  changed_.wait(lock, [this, held = held_] { return held_ != held; });
  // The call for the next meeting may be spent, and this thread must not fall asleep before that one.
  if (wanted_) member.wake();
}

void Meeting::nudge() {
  const std::lock_guard lock(mutex_);
  nudged_ = true;
  changed_.notify_all();
}

}  // namespace quorate::runtime
