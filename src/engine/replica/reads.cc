#include "replica/reads.h"

#include <algorithm>
#include <utility>

namespace quorate::replica {

namespace rl = replicated_log;

void Reads::read(const Env& env, rl::ReadMode mode, ReadDone done) {
  if (common_.halted) return done(std::unexpected(Failure::stopping));
  auto& queue = unread_[mode == rl::ReadMode::lease ? 1 : 0];
  if (queue.size() + in_barriers_ + ready_.size() >= common_.config.max_pending) {
    return done(std::unexpected(Failure::overloaded));
  }
  queue.push_back(std::move(done));
  common_.arm_tick(env);
}

void Reads::read_from(const Env& env, Index index, ReadDone done) {
  if (common_.halted) return done(std::unexpected(Failure::stopping));
  if (in_barriers_ + ready_.size() >= common_.config.max_pending)
    return done(std::unexpected(Failure::overloaded));
  ready_.emplace(index, Ready{std::move(done), env.now + common_.config.request_timeout, false});
  serve();
  if (!ready_.empty()) common_.arm_tick(env);
}

void Reads::pump(Env& env) {
  if (leader_awaited_ && !common_.leader.none()) {
    leader_awaited_ = false;
    expire(env);
  }
  for (const auto mode : {rl::ReadMode::quorum, rl::ReadMode::lease}) {
    auto& queue = unread_[mode == rl::ReadMode::lease ? 1 : 0];
    if (queue.empty()) continue;
    issue_barrier(env, {mode, std::exchange(queue, {}), env.now + common_.config.request_timeout});
  }
}

void Reads::issue_barrier(Env& env, Group group) {
  const std::uint64_t id = common_.new_id();
  const auto mode = group.mode;
  group.refused = false;
  in_barriers_ += group.waiters.size();
  barriers_.emplace(id, std::move(group));
  runner_.tell(env, rl::ReadBarrier{id, mode});
}

void Reads::confirmed(const rl::ReadReady& ready) {
  for (const std::uint64_t id : ready.ids) {
    auto barrier = barriers_.extract(id);
    if (!barrier) continue;
    in_barriers_ -= barrier.mapped().waiters.size();
    for (auto& done : barrier.mapped().waiters) {
      ready_.emplace(ready.index, Ready{std::move(done), barrier.mapped().deadline});
    }
  }
  serve();
}

bool Reads::refused(std::uint64_t id) {
  const auto barrier = barriers_.find(id);
  if (barrier == barriers_.end()) return false;
  barrier->second.refused = true;
  return true;
}

// Not while a command is half done: what it changes is committed, so reads confirmed since wait for it
// anyhow.
void Reads::serve() {
  if (!common_.state.settled() || common_.generation_is_over()) return;
  const Index applied = common_.state.applied().index;
  while (!ready_.empty() && ready_.begin()->first <= applied) {
    auto done = std::move(ready_.begin()->second.done);
    ready_.erase(ready_.begin());
    done(applied);
  }
}

// A refused barrier is asked anew. The others are the protocol's business, which sees to it that each has an
// answer: to ask again would only add to what it has to do.
void Reads::expire(Env& env) {
  std::vector<Group> anew;
  for (auto it = barriers_.begin(); it != barriers_.end();) {
    Group& group = it->second;
    if (env.now >= group.deadline) {
      in_barriers_ -= group.waiters.size();
      auto waiters = std::move(group.waiters);
      it = barriers_.erase(it);
      for (auto& done : waiters) done(std::unexpected(Failure::no_leader));
    } else if (group.refused) {
      in_barriers_ -= group.waiters.size();
      anew.push_back(std::move(group));
      it = barriers_.erase(it);
    } else {
      ++it;
    }
  }
  for (auto& group : anew) issue_barrier(env, std::move(group));
  // A node that was removed may never come to apply what a read waits for.
  std::vector<ReadDone> late;
  for (auto it = ready_.begin(); it != ready_.end();) {
    if (env.now < it->second.deadline) {
      ++it;
      continue;
    }
    late.push_back(std::move(it->second.done));
    it = ready_.erase(it);
  }
  for (auto& done : late) done(std::unexpected(Failure::no_leader));
}

// A read that was confirmed for the end of the generation, or for what is void, says nothing of what the next
// one has done since. One confirmed for less was so before the next one began.
void Reads::ask_anew(const Env& env) {
  const Index applied = common_.state.applied().index;  // a received state may be later than the end
  const Index end = common_.state.generation().end_of(common_.lineage.now().number);
  Group anew{rl::ReadMode::quorum, {}, env.now + common_.config.request_timeout, true};
  for (auto& [index, read] : std::exchange(ready_, {})) {
    if (read.confirmed ? index < end : index <= applied) {
      read.done(applied);
    } else if (!read.confirmed) {
      ready_.emplace(index, std::move(read));
    } else {
      anew.deadline = std::min(anew.deadline, read.deadline);
      anew.waiters.push_back(std::move(read.done));
    }
  }
  for (auto& [id, group] : barriers_) group.refused = true;
  in_barriers_ += anew.waiters.size();
  if (!anew.waiters.empty()) barriers_.emplace(common_.new_id(), std::move(anew));
  leader_awaited_ = !barriers_.empty();
  if (leader_awaited_) common_.arm_tick(env);
}

bool Reads::idle() const {
  return barriers_.empty() && unread_[0].empty() && unread_[1].empty() && ready_.empty();
}

void Reads::close() {
  for (auto& queue : unread_) {
    for (auto& done : std::exchange(queue, {})) done(std::unexpected(Failure::stopping));
  }
  for (auto& [id, group] : std::exchange(barriers_, {})) {
    for (auto& done : group.waiters) done(std::unexpected(Failure::stopping));
  }
  for (auto& [index, read] : std::exchange(ready_, {})) read.done(std::unexpected(Failure::stopping));
}

}  // namespace quorate::replica
