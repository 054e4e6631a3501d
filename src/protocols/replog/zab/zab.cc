#include "replog/zab/zab.h"

#include <algorithm>

#include "core/alternatives.h"
#include "core/codec.h"

namespace quorate::zab {

namespace {

// An epoch this far ahead was never reached by elections; to accept it would use up the number space.
constexpr std::uint64_t max_epoch_jump = std::uint64_t{1} << 32U;
constexpr Epoch max_epoch{std::uint64_t{1} << 62U};
constexpr std::size_t max_committed_batch = 1024;

}  // namespace

void Zab::start(Env& env, Out& out) {
  Context c{env, out};
  if (!fault_.empty()) return halt(c, fault_);
  voters_ = membership().voters();
  if (remember_initial_)
    (void)c.out.persist({PutRecord{initial_key, codec::encode(configs_.front().membership)}});
  c.out.emit(replicated_log::MembershipChanged{membership(), configs_.back().index,
                                               configs_.back().index <= commit_});
  if (lost_) c.out.emit(replicated_log::Rejoining{});
  // Answers to what was sent before a restart must not match what is sent after it.
  forwarded_.request = env.rng.next() >> 1U;
  const NodeId first = settings_.first_leader;
  if (first == settings_.self && may_lead(env.now)) return lead(c);
  if (!first.none() && membership().find(settings_.self) != nullptr) return follow(c, first);
  // Who sent back a ping promised its leader an election time-out. Memory of when is gone.
  const bool promised = !accepted_.epoch.none() && accepted_.leader != settings_.self;
  if (promised && first.none()) bound_until_ = env.now + settings_.election_timeout;
  look(c);
}

void Zab::step(Env& env, In&& input, Out& out) {
  if (!fault_.empty()) return;
  Context c{env, out};
  if (auto* received = std::get_if<Receive<Message>>(&input)) {
    receive(c, received->from, std::move(received->message));
  } else if (auto* timer = std::get_if<TimerFired>(&input)) {
    fired(c, timer->id);
  } else if (auto* durable = std::get_if<Persisted>(&input)) {
    persisted(c, durable->upto);
  } else {
    with_alternative(std::get<Ask<Request>>(input).request, [&](auto& request) { ask(c, request); });
  }
  if (fault_.empty()) flush(c);
}

void Zab::receive(Context& c, NodeId from, Message&& message) {
  if (from.none() || from == settings_.self) return;
  with_alternative(message, [&](auto& m) {
    if constexpr (requires { m.epoch; }) {
      if (!plausible(m.epoch)) return;
    }
    on(c, from, m);
  });
}

bool Zab::plausible(Epoch epoch) const {
  return epoch < max_epoch && (epoch <= accepted_.epoch || epoch - accepted_.epoch <= max_epoch_jump);
}

void Zab::fired(Context& c, TimerId timer) {
  if (timer == election_timer) return election_due(c);
  if (timer == tick_timer && state_ == ServerState::leading) return tick(c);
  if (timer == read_timer) return read_due(c);
  if (timer == Excuse::timer) excuse_.told(c.env.now);
}

// A leader counts its own promise, and its own copy of what it proposes, only here.
void Zab::persisted(Context& c, Ticket upto) {
  if (upto > c.out.last_ticket()) return;
  settled_ = std::max(settled_, upto);
  while (!unsettled_.empty() && unsettled_.front().ticket <= settled_) {
    durable_ = std::max(durable_, unsettled_.front().last);
    unsettled_.pop_front();
  }
  regain(c);
  if (restoring_ && restoring_->ticket <= settled_) finish_restore(c);
  if (state_ == ServerState::leading) {
    conclude_discovery(c);
    advance(c);
  }
  emit_committed(c);
}

// Makes what this step changed durable as one atomic write. The ticket covers it and all before it: whatever
// tells of the history or of an epoch waits for it.
Ticket Zab::flush(Context& c) {
  if (!accepted_dirty_ && !current_dirty_ && staged_.empty()) return c.out.last_ticket();
  std::vector<Write> writes = std::exchange(staged_, {});
  if (accepted_dirty_) writes.insert(writes.begin(), PutRecord{accepted_epoch_key, codec::encode(accepted_)});
  if (current_dirty_)  // behind the history that it speaks of
    writes.emplace_back(PutRecord{current_epoch_key, codec::encode(CurrentEpoch{current_epoch_})});
  const Ticket ticket = c.out.persist(std::move(writes));
  if (std::exchange(accepted_dirty_, false)) accepted_ticket_ = ticket;
  if (std::exchange(current_dirty_, false)) current_ticket_ = ticket;
  unsettled_.push_back({ticket, history_.last().index, c.env.now});
  return ticket;
}

void Zab::set_leader(Context& c, NodeId leader, Epoch epoch) {
  const bool other = leader != leader_;
  leader_ = leader;
  if (other) fail_reads(c);
  if (!other && (leader.none() || announced_.second == epoch)) return;
  announced_ = {leader, epoch};
  c.out.emit(replicated_log::LeaderChanged{leader, epoch});
}

void Zab::set_commit(Context& c, Index index) {
  if (index <= commit_) return;
  commit_ = index;
  emit_committed(c);
}

// The host's state never runs ahead of the node's own log, which keeps recovery simple.
void Zab::emit_committed(Context& c) {
  if (restoring_) return;
  const Index upto = std::min(commit_, durable_);
  while (applied_ < upto) {
    const Index first = applied_.next();
    auto entries =
        history_.behind(applied_, std::min(upto, applied_ + max_committed_batch), settings_.max_batch_bytes);
    applied_ = entries.back().index;
    c.out.emit(replicated_log::Committed{std::move(entries)});
    // Of one that is superseded already the host must not hear again: it would take it for a step back.
    const Config& now = configs_.back();
    if (now.index < first || now.index > applied_) continue;
    c.out.emit(replicated_log::MembershipChanged{now.membership, now.index, true});
  }
}

void Zab::refuse(Context& c, std::uint64_t id, Refusal reason) const {
  c.out.emit(replicated_log::Refused{id, reason, leader_ == settings_.self ? NodeId() : leader_});
}

void Zab::halt(Context& c, std::string reason) {
  fault_ = std::move(reason);
  c.out.emit(replicated_log::Halt{fault_});
}

bool Zab::disk_stalled(Instant now) const {
  if (unsettled_.empty() || excuse_.covers(unsettled_.front().since, now)) return false;
  return now - unsettled_.front().since > 3 * settings_.election_timeout;
}

std::vector<Write> begin_with(const SnapshotMeta& state) { return {SnapshotTaken{state}}; }

std::unique_ptr<replicated_log::Protocol> make_zab(const replicated_log::Settings& settings,
                                                   Recovered recovered) {
  return make_zab_with({}, settings, std::move(recovered));
}
std::unique_ptr<replicated_log::Protocol> make_zab_with(const Options& options,
                                                        const replicated_log::Settings& settings,
                                                        Recovered recovered) {
  return std::make_unique<Erased<Zab>>(std::in_place, settings, std::move(recovered), options);
}

}  // namespace quorate::zab
