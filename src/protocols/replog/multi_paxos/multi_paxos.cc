#include "replog/multi_paxos/multi_paxos.h"

#include <algorithm>
#include <functional>

#include "core/alternatives.h"
#include "core/codec.h"
#include "replog/multi_paxos/configuration.h"
#include "replog/multi_paxos/records.h"
#include "replog/multi_paxos/sound.h"

namespace quorate::multi_paxos {

namespace {

constexpr std::size_t max_committed_batch = 1024;

// The highest round that a message tells of.
template <class M>
Epoch round_in(const M& message) {
  Epoch highest;
  if constexpr (requires { message.ballot; }) highest = message.ballot.round;
  if constexpr (requires { message.promised; }) highest = std::max(highest, message.promised.round);
  if constexpr (requires { std::max(highest, message.round); }) highest = std::max(highest, message.round);
  return highest;
}

}  // namespace

const char* to_string(Phase phase) {
  switch (phase) {
    case Phase::follower: return "follower";
    case Phase::polling: return "polling";
    case Phase::preparing: return "preparing";
    case Phase::leading: return "leading";
  }
  return "?";
}

MultiPaxos::MultiPaxos(const replicated_log::Settings& settings, Options options, Recovered recovered)
    : settings_(settings), options_(options), acceptor_(options.max_ahead_bytes) {
  configurations_.push_back({Index(), settings.initial});
  if (auto it = recovered.records.find(initial_key); it != recovered.records.end()) {
    if (auto initial = codec::decode<Membership>(it->second))
      configurations_.front().membership = std::move(*initial);
  } else {
    remember_initial_ = !recovered.snapshot;
  }
  lost_ = recovered.records.contains(lost_key);
  if (const auto it = recovered.records.find(quorum_key); it != recovered.records.end())
    smallest_quorum_ = codec::decode<std::uint64_t>(it->second).value_or(1);  // 1 is always safe
  if (auto wrong = acceptor_.recover(recovered)) {
    fault_ = std::move(*wrong);
    return;
  }
  if (sound(settings.known_epoch, acceptor_.highest_round())) acceptor_.heard_of(settings.known_epoch);
  if (acceptor_.highest_round() >= max_round)
    fault_ = "the recovered round " + to_string(acceptor_.highest_round()) + " is none that proposers reach";
  if (recovered.snapshot) {
    configurations_.front() = {recovered.snapshot->index, recovered.snapshot->membership};
    cut_ = configured_ = executed_ = recovered.snapshot->index;
  }
}

void MultiPaxos::start(Env& env, Out& out) {
  Context c{env, out};
  if (!fault_.empty()) return halt(c, fault_);
  if (remember_initial_) {
    promise_ticket_ =
        c.out.persist({PutRecord{initial_key, codec::encode(configurations_.front().membership)}});
  }
  use_configuration();
  c.out.emit(replicated_log::MembershipChanged{membership(), configurations_.back().index, true});
  decided_more(c);
  if (!fault_.empty()) return;
  announce(c);
  if (lost_) c.out.emit(replicated_log::Rejoining{});
  // Answers to requests sent before a restart must not match one sent after it.
  forwarded_.request = env.rng.next() >> 1U;
  draw_patience(c);
  // An answered heartbeat promised its leader that others are refused for a while. Memory of it is gone. Who
  // promised itself last has answered no other since.
  const Ballot& promised = acceptor_.promised();
  const bool free = promised.none() || promised.node == settings_.self;
  if (!free) bound_until_ = env.now + settings_.election_timeout;
  earlier_.until = bound_until_;  // that leader need not be the one it promised last
  const bool first = settings_.first_leader == settings_.self;
  if ((sole_voter() || first) && free && !lost_) return prepare(c, next_ballot(), {});
  const bool led = !promised.none() && free;
  arm_election(c, led ? settings_.round_trip : patience_);
}

void MultiPaxos::step(Env& env, In&& input, Out& out) {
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

void MultiPaxos::receive(Context& c, NodeId from, Message&& message) {
  if (from.none() || from == settings_.self) return;
  const Epoch known = acceptor_.highest_round();
  with_alternative(message, [&](auto& m) {
    if (sound(round_in(m), known)) on(c, from, m);
  });
}

void MultiPaxos::fired(Context& c, TimerId timer) {
  if (timer == election_timer) {
    election_timer_at_.reset();
    election_due(c);
  } else if (timer == tick_timer) {
    if (phase_ == Phase::preparing || phase_ == Phase::leading) tick(c);
  } else if (timer == read_timer) {
    read_timer_fired(c);
  } else if (timer == Excuse::timer) {
    excuse_.told(c.env.now);
  }
}

// A node counts its own promise and its own votes only here.
void MultiPaxos::persisted(Context& c, Ticket upto) {
  if (upto > c.out.last_ticket()) return;
  const Ticket change = configurations_.back().noted;
  const bool change_noted = settled_ < change && change <= upto;
  settled_ = std::max(settled_, upto);
  acceptor_.persisted(settled_);
  if (restoring_ && restoring_->ticket <= settled_) finish_restore(c);
  const bool own_promise = phase_ == Phase::preparing && promise_ticket_ <= settled_;
  if (own_promise && !promisers_.contains(settings_.self)) promised_by(c, settings_.self);
  while (!own_votes_.empty() && own_votes_.front().ticket <= settled_) {
    own_accepted_.add(Index(1), own_votes_.front().last);
    own_votes_.pop_front();
  }
  if (phase_ == Phase::leading) advance(c);
  // All may wait for take_up(), so the leader hears of it before its next heartbeat. Round 0 renews no lease.
  if (change_noted && phase_ == Phase::follower && !leader_.none())
    send(c, leader_, HeartbeatReply{acceptor_.promised(), 0, acceptor_.held(), kept()}, promise_ticket_);
  take_up(c);
  emit_committed(c);
  regain(c);
}

// Makes what this step changed durable as one atomic write. The ticket covers it and all before it: answers
// that rest on promises or votes wait for it (Paxos Made Simple §2.5).
Ticket MultiPaxos::flush(Context& c) {
  const bool promise = acceptor_.promise_staged();
  auto writes = acceptor_.take_writes();
  if (writes.empty()) return c.out.last_ticket();
  const Ticket ticket = c.out.persist(std::move(writes));
  if (promise) promise_ticket_ = ticket;
  acceptor_.wrote(ticket, c.env.now);
  return ticket;
}

void MultiPaxos::set_leader(Context& c, NodeId leader) {
  if (leader_ != leader && !forwarded_.reads.empty()) {
    leader_ = leader;  // the hint
    fail_reads(c);
  }
  leader_ = leader;
  announce(c);
}

void MultiPaxos::announce(Context& c) {
  const std::pair now(leader_, acceptor_.promised().round);
  if (announced_ == now) return;
  announced_ = now;
  c.out.emit(replicated_log::LeaderChanged{now.first, now.second});
}

// To be called whenever the prefix of decided slots may have grown.
void MultiPaxos::decided_more(Context& c) {
  while (configured_ < acceptor_.decided()) {
    ++configured_;
    const Entry& value = acceptor_.at(configured_);
    open_bytes_ -= std::min(open_bytes_, cost(value));
    if (value.kind != EntryKind::membership) continue;
    auto next = codec::decode<Membership>(value.payload);
    if (!next || !valid(*next))
      return halt(c, "the membership decided in slot " + to_string(configured_) + " can not be decoded");
    if (is_void(value)) {
      void_changes_.insert(configured_);
    } else {
      take_effect(c, {configured_, std::move(*next)});
    }
  }
  reported_.erase(reported_.begin(), reported_.upper_bound(configured_));
  next_ = std::max(next_, configured_.next());
  while (!proposals_.empty() && proposals_.front().last <= configured_) proposals_.pop_front();
  if (stop_told_ && stop_told_->index <= configured_) tell_in_force(c);  // another value was chosen there
  emit_committed(c);
}

// Up to here all is decided and durable, and a restart finds the same members in force. One that forgot a
// change would wait for members that may have gone.
Index MultiPaxos::kept() const {
  if (restoring_) return executed_;
  Index upto = std::min(configured_, acceptor_.durable());
  for (const Configuration& each : configurations_) {
    if (each.noted > settled_) upto = std::min(upto, each.index.prev());
  }
  return upto;
}

// Values are executed in the order of their slots (Paxos Made Simple §3), once they are decided and durable
// here: the state never runs ahead of the node's own log, which keeps recovery simple.
void MultiPaxos::emit_committed(Context& c) {
  if (restoring_) return;
  Index upto = kept();
  if (awaits_take_up()) upto = std::min(upto, configurations_.back().index.prev());
  while (executed_ < upto) {
    const Index first = executed_.next();
    const Index limit = std::min(upto, executed_ + max_committed_batch);
    auto values = acceptor_.values(first, limit, settings_.max_batch_bytes);
    executed_ = values.back().index;
    while (!void_changes_.empty() && *void_changes_.begin() <= executed_) {
      Entry& change = values[*void_changes_.begin() - first];
      change = {change.epoch, change.index, EntryKind::noop, {}};
      void_changes_.erase(void_changes_.begin());
    }
    c.out.emit(replicated_log::Committed{std::move(values)});
    // Of one that is superseded already the host must not hear again.
    const Configuration& now = configurations_.back();
    if (now.index >= first && now.index <= executed_) tell_in_force(c);
  }
}

void MultiPaxos::refuse(Context& c, std::uint64_t id, Refusal reason) const {
  c.out.emit(replicated_log::Refused{id, reason, leader_ == settings_.self ? NodeId() : leader_});
}

void MultiPaxos::halt(Context& c, std::string reason) {
  fault_ = std::move(reason);
  c.out.emit(replicated_log::Halt{fault_});
}

std::vector<Write> begin_with(const SnapshotMeta& state) { return {SnapshotTaken{state}}; }

std::unique_ptr<replicated_log::Protocol> make_multi_paxos(const replicated_log::Settings& settings,
                                                           Recovered recovered) {
  return make_with({}, settings, std::move(recovered));
}

std::unique_ptr<replicated_log::Protocol> make_with(const Options& options,
                                                    const replicated_log::Settings& settings,
                                                    Recovered recovered) {
  return std::make_unique<Erased<MultiPaxos>>(std::in_place, settings, options, std::move(recovered));
}

std::span<const ProtocolOption> options() {
  static constexpr ProtocolOption all[] = {{"accept_quorum", [](Descriptor& protocol, std::uint64_t value) {
                                              protocol.make =
                                                  std::bind_front(make_with, Options{.accept_quorum = value});
                                              protocol.write_quorum = value;
                                            }}};
  return all;
}

}  // namespace quorate::multi_paxos
