#include "observatory/meter.h"

#include <algorithm>

#include "runtime/clock.h"

namespace quorate::server {
namespace {

constexpr std::uint64_t looks_a_second = 128;
constexpr std::size_t longest_looked_at = 256U << 10U;
constexpr std::size_t most_elections = 64;

}  // namespace

Meter::Meter(node::Keyspace& keyspace) : keyspace_(keyspace) {
  if (!keyspace.leader().none()) leader_changed(keyspace.leader(), keyspace.epoch());
}

template <class Done>
void Meter::take_time(Done& done, bool& running, dashboard::Timing dashboard::Point::* timing) {
  if (std::exchange(running, true)) return;
  done = [this, &running, timing, begun = runtime::now(), done = std::move(done)](auto outcome) mutable {
    const Duration took = runtime::now() - begun;
    (point_.*timing).add({1, took, took});
    running = resting_ = false;
    done(std::move(outcome));
  };
}

void Meter::proposing(const Bytes& command, replica::Done& done) {
  ++point_.writes;
  take_time(done, times_write_, &dashboard::Point::writing);
  if (keys_of == nullptr || (skip_ != 0 && skip_-- != 0)) return;
  const auto weight = static_cast<double>(stride_);
  if (++looked_at_ % (2 * looks_a_second) == 0) stride_ *= 4;  // the load has risen within this second
  // At random, since clients write their keys in turn.
  if (stride_ > 1) skip_ = keyspace_.lane().io().env().rng.next() % (2 * stride_ - 1);
  if (command.size() > longest_looked_at) return;
  for (const std::string& key : keys_of(command)) {
    keys_.note(key, weight);
    ranges_.note(dashboard::range_of(key), weight);
  }
}

void Meter::reading(replica::ReadDone& done) {
  ++point_.reads;
  take_time(done, times_read_, &dashboard::Point::reading);
}

dashboard::Point Meter::take_point(Duration passed) {
  const double seconds = std::max(std::chrono::duration<double>(passed).count(), 0.001);
  const auto fade = [seconds](double& rate, std::uint64_t count) {
    rate += (static_cast<double>(count) / seconds - rate) * dashboard::fading;
    if (rate < 0.05) rate = 0;
  };
  fade(writes_, point_.writes);
  fade(reads_, point_.reads);
  keys_.fade(passed);
  ranges_.fade(passed);
  resting_ = writes_ + reads_ == 0 && keys_.hottest().empty() && ranges_.hottest().empty();
  stride_ = 1 + point_.writes / looks_a_second;
  skip_ = std::min(skip_, 2 * stride_ - 2);
  looked_at_ = 0;
  return std::exchange(point_, {});
}

void Meter::describe(dashboard::Replica& replica) const {
  replica.writes = writes_;
  replica.reads = reads_;
  replica.hot_keys = keys_.hottest();
  replica.hot_ranges = ranges_.hottest();
  const Instant since = runtime::now() - dashboard::lately;
  replica.elections =
      static_cast<std::uint32_t>(std::ranges::count_if(elected_, [since](Instant at) { return at > since; }));
}

// Where members may lie, the lead may go round as a matter of course.
void Meter::leader_changed(NodeId leader, Epoch epoch) {
  for (auto& [id, recorder] : recorders_) recorder.leader_changed(leader, epoch);
  if (std::exchange(leader_, leader) == leader) return;
  if (untold_.size() < most_elections) untold_.push_back({wall_time(), leader, epoch});
  if (leader.none() || keyspace_.byzantine()) return;
  // A new protocol begins with an election, which is no sign of trouble.
  if (std::exchange(generation_, keyspace_.generation().number) != keyspace_.generation().number) return;
  if (elected_.size() == most_elections) elected_.erase(elected_.begin());
  elected_.push_back(runtime::now());
}

bool Meter::begin_tape(std::uint64_t id) {
  if (recorders_.size() >= dashboard::most_recordings ||
      !recorders_.try_emplace(id, keyspace_, keys_of).second)
    return false;
  return records = true;
}

std::optional<dashboard::Tape> Meter::end_tape(std::uint64_t id) {
  auto recorder = recorders_.extract(id);
  records = records && !recorders_.empty();
  return recorder ? std::optional(recorder.mapped().finish()) : std::nullopt;
}

void Meter::sent(NodeId to, const Bytes& frame) {
  for (auto& [id, recorder] : recorders_) recorder.message(dashboard::Take::Kind::sent, to, frame);
}
void Meter::received(NodeId from, const Bytes& frame) {
  for (auto& [id, recorder] : recorders_) recorder.message(dashboard::Take::Kind::received, from, frame);
}
void Meter::persisting(Ticket ticket, const std::vector<Write>& writes) {
  for (auto& [id, recorder] : recorders_) recorder.persisting(ticket, writes);
}
void Meter::persisted(Ticket upto) {
  for (auto& [id, recorder] : recorders_) recorder.persisted(upto);
}
void Meter::stepped() {
  for (auto& [id, recorder] : recorders_) recorder.stepped();
}

}  // namespace quorate::server
