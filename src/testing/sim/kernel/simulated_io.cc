#include "sim/kernel/simulated_io.h"

#include <fmt/format.h>

#include "sim/kernel/draw.h"
#include "sim/kernel/kernel.h"

namespace quorate::sim {

Env SimulatedIo::env() { return {machine_->alarms().now(), machine_->rng()}; }

void SimulatedIo::set_timer(KeyspaceId group, TimerId id, Instant at) {
  machine_->alarms().set(group, id, at);
}
void SimulatedIo::cancel_timer(KeyspaceId group, TimerId id) { machine_->alarms().cancel(group, id); }

// Links.

void SimulatedIo::send(NodeId to, KeyspaceId group, Bytes frame) {
  if (!machine_->dead()) machine_->tenant(group)->sends_on(group, to, std::move(frame));
}

void SimulatedIo::announce(KeyspaceId channel, const Bytes& word) {
  if (machine_->dead()) return;
  Kernel& kernel = machine_->kernel();
  for (const auto& peer : kernel.machines) {
    if (peer.get() == machine_ || !peer->up()) continue;
    kernel.deliver(kernel.network.send(kernel.now, machine_->slot(), peer->slot()),
                   {EventKind::deliver, peer->slot(), 0, machine_->id().value, word, channel});
  }
}

// Each key is known from the beginning, so a node that learns one has taken a wrong one.
void SimulatedIo::keep_key(NodeId member, const std::string& key) {
  machine_->kernel().verdict.fail("keys", fmt::format("node {} takes \"{}\" for the key of node {}",
                                                      machine_->id().value, key, member.value));
}

// The log: one sync at a time, for all groups.

void SimulatedIo::append(KeyspaceId group, Ticket ticket, std::vector<Write> writes) {
  if (machine_->dead()) return;
  machine_->tenant(group)->appends(ticket, writes);
  machine_->drive().append(group, std::move(writes));
  appended_[group] = ticket;
  if (!syncing_) want_sync();
}

void SimulatedIo::want_sync() {
  syncing_ = true;
  const auto wait = machine_->drive().until_sync(machine_->rng());
  if (wait) machine_->schedule(*wait, {.kind = EventKind::sync});
  syncs_at_end_of_turn_ = !wait;
}

void SimulatedIo::end_turn() {
  if (std::exchange(syncs_at_end_of_turn_, false)) sync();
}

void SimulatedIo::sync() {
  const auto lasts = machine_->drive().sync(machine_->rng());
  if (!lasts) return machine_->halt(lasts.error());
  written_ = std::exchange(appended_, {});
  machine_->schedule(*lasts, {.kind = EventKind::persisted, .number = written_.begin()->second.value});
}

void SimulatedIo::persisted() {
  machine_->drive().synced();
  syncing_ = false;
  const auto durable = std::exchange(written_, {});
  if (!appended_.empty()) want_sync();
  for (const auto& [group, upto] : durable) {
    if (!machine_->up()) return;
    machine_->tenant(group)->durable(upto);
    machine_->node().persisted(group, upto);
  }
}

storage::Wal::Stats SimulatedIo::log_stats() const { return machine_->drive().log_stats(); }

// States.

void SimulatedIo::flush(KeyspaceId group, Index upto, storage::Engine& state, Flushed done) {
  flushes_[{group, upto}] = {state.begin_flush(), std::move(done)};
  machine_->schedule(machine_->drive().flush_step(machine_->rng()),
                     {.kind = EventKind::flush, .number = upto.value, .group = group});
}

void SimulatedIo::flush(KeyspaceId group, Index upto) {
  const auto due = flushes_.find({group, upto});
  if (due == flushes_.end() || !due->second.job) return;  // of a state that was replaced
  const auto result = machine_->drive().flush(std::exchange(due->second.job, nullptr), machine_->rng());
  if (result.durable) machine_->tenant(group)->state_durable(upto);
  if (!result.told) return flushes_.extract(due).mapped().done(result.told);
  machine_->schedule(machine_->drive().flush_step(machine_->rng()),
                     {.kind = EventKind::flushed, .number = upto.value, .group = group});
}

void SimulatedIo::flushed(KeyspaceId group, Index upto) {
  const auto due = flushes_.find({group, upto});
  if (due != flushes_.end() && !due->second.job) flushes_.extract(due).mapped().done({});
}

void SimulatedIo::end_flush(KeyspaceId group) {
  std::erase_if(flushes_, [group](const auto& each) { return each.first.first == group && each.second.job; });
  machine_->tenant(group)->flush_ended();
}

void SimulatedIo::work(KeyspaceId group, Work job, Work done) {
  job();
  jobs_[++last_job_] = std::move(done);
  machine_->schedule(around(machine_->rng(), 100us),
                     {.kind = EventKind::worked, .number = last_job_, .group = group});
}

void SimulatedIo::worked(std::uint64_t number) { jobs_.extract(number).mapped()(); }

}  // namespace quorate::sim
