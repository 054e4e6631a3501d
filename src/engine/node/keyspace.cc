#include "node/keyspace.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "core/id_text.h"
#include "node/node.h"
#include "node/probe.h"
#include "replica/far/chart.h"

namespace quorate::node {
namespace {

// The first start records the protocol and the first members. That promises nothing to anybody.
bool repeats_configuration(const PutRecord& record, const KeyspaceConfig& config) {
  return record.key == replica::generation_key || record.value == codec::encode(config.settings.initial);
}

std::unique_ptr<models::Model> model_of(const KeyspaceConfig& config) {
  auto model = config.model();
  return config.replica.far.witness ? replica::make_hollow_model(model->abilities()) : std::move(model);
}

// How long a frame may be on its way that a member sent before it heard of anything.
Duration farthest_trip(const replica::Chart& chart, NodeId self) {
  Duration farthest{};
  if (const auto* own = chart.find(self)) {
    for (const auto& distance : own->station.distances) farthest = std::max(farthest, distance.typical);
  }
  return farthest * 5 / 4;
}

}  // namespace

Keyspace::Keyspace(Node& node, KeyspaceConfig config, std::unique_ptr<storage::EngineHome> home,
                   std::unique_ptr<storage::Engine> live, Recovered recovered, std::uint64_t /*seed*/)
    : node_(node),
      lane_(node.lanes().here()),
      config_(std::move(config)),
      id_(config_.group()),
      home_(std::move(home)) {
  if (config_.counts) Lanes::count(lane_, 1);
  untouched_ = recovered.log.empty() && !recovered.snapshot &&
               std::ranges::all_of(recovered.records, [this](const auto& record) {
                 return repeats_configuration({record.first, record.second}, config_);
               });
  if (seated() && config_.sleeps) nap_.emplace(lane_.io(), id_);
  auto of_replica = config_.replica;
  of_replica.protocols = config_.protocols();
  of_replica.protocol = of_replica.protocols.front().name;
  of_replica.settings = config_.settings;
  replica::Host& host = *this;
  if (!recovered.log.empty()) recovered_end_ = recovered.log.back().index;
  shown_before_ = index_shown_before();
  replica_ = std::make_unique<replica::Replica>(std::move(of_replica), host, std::move(recovered), *home_,
                                                std::move(live), model_of(config_));
  if (config_.replica.far.adapts) lane_.adapting().insert(id_);
}

Keyspace::~Keyspace() {
  lane_.adapting().erase(id_);
  if (config_.counts) Lanes::count(lane_, -1);
}

// The end of the recovered log is no bound: a replica applies what others have committed before its own copy
// is durable. A member that joins passes through all old states, whose rights may have been revoked since.
Index Keyspace::index_shown_before() const {
  constexpr Index unknown(UINT64_MAX);
  const auto& stopped = node_.applied_at_last_stop();
  if (!stopped || config_.replica.far.witness) return {};
  if (const auto clean = stopped->find(id_); clean != stopped->end()) return clean->second;
  const bool joins = config_.settings.initial.members.empty();
  const bool ran_before = node_.incarnation() > 1 && !untouched_;
  return joins || ran_before ? unknown : Index();
}

void Keyspace::confirm_state() {
  if (replayed() || leader_.none() || std::exchange(confirming_, true)) return;
  read(replicated_log::ReadMode::quorum, [this](const replica::Outcome<Index>&) { confirming_ = false; });
}

bool Keyspace::apart() const { return seated() || &lane_ != &node_.lanes().home(); }

template <class F>
void Keyspace::enter(F&& call) {
  const Lane::Visit visit(lane_);
  dirty_ = true;
  if (apart() && !std::exchange(stirred_, true)) lane_.stir(id_);
  if (inside_) {
    deferred_.emplace_back(std::forward<F>(call));
    return;
  }
  inside_ = true;
  Env env = lane_.io().env();
  call(env);
  if (probe_ && probe_->records) probe_->stepped();
  inside_ = false;
}

bool Keyspace::may_lie_under(const std::string& protocol) const {
  return std::ranges::any_of(config_.protocols(), [&](const Descriptor& each) {
    return each.name == protocol && each.faults == FaultModel::byzantine;
  });
}

void Keyspace::asked(std::size_t bytes) {
  lane_.claim();
  if (bytes != 0) lane_.weigh(bytes);
  ++requests_;
  active();
}

void Keyspace::active() {
  if (!nap_) return;
  active_at_ = lane_.io().env().now;
  wake();
}

// The replica's tick runs while anything waits for an outcome. Where a log is made of single agreements,
// members watch each other and not a leader, so one that wakes would not wake the rest.
bool Keyspace::drowsy(Duration quiet_for) const {
  if (!claimed().nap_ || lane_.io().env().now - active_at_ < quiet_for ||
      nap_->is_set(replica::Common::tick_timer))
    return false;
  const auto all = config_.protocols();
  const auto runs = std::ranges::find(all, protocol_name(), &Descriptor::name);
  return runs != all.end() && runs->family == Family::replicated_log &&
         replica_->applied() == replica_->committed() && !replica_->rejoining() && !flush_due_ && replayed();
}

void Keyspace::sleep() {
  unflushed_asleep_ = engine().bytes_unflushed();
  nap_->sleep();
}

std::uint64_t Keyspace::bytes_unflushed() {
  return asleep() ? unflushed_asleep_ : engine().bytes_unflushed();
}

void Keyspace::wake(Duration most) {
  if (!asleep() || closed_) return;
  nap_->wake(most);
  active_at_ = lane_.io().env().now;
  node_.seating()->woke(*this);
}

void Keyspace::start() {
  lane_.claim();
  active();
  enter([this](Env& env) { replica_->start(env); });
}

// A leader may ignore a call for votes, but the caller needs its heartbeats. Frames that come right after it
// fell asleep answer its last ones.
void Keyspace::receive(NodeId from, const Bytes& frame) {
  if (lane_.foreign()) {
    return lane_.run([&node = node_, id = id_, from, frame] {
      node.weigh(frame.size());
      if (Keyspace* still = node.find(id)) still->receive(from, frame);
    });
  }
  if (asleep() && leader() == self()) {
    const Duration late = nap_->slept() - settings().election_timeout / 3;
    if (late > Duration() && late > farthest_trip(replica_->chart(lane_.io().env().now), self())) wake();
  }
  if (probe_ && probe_->records) probe_->received(from, frame);
  enter([this, from, frame](Env& env) { replica_->receive(env, from, frame); });
}

void Keyspace::timer(TimerId id) {
  if (nap_) nap_->fired(id);
  enter([this, id](Env& env) {
    // After a short sleep a timer is not late enough to show the protocol that it stood still.
    const bool napped = nap_ && nap_->slept() < 2 * (settings().election_timeout + settings().heartbeat);
    if (napped || lane_.excused(node_.node_of(leader_), env.now)) replica_->timer(env, Excuse::timer);
    replica_->timer(env, id);
  });
}

void Keyspace::persisted(Ticket upto) {
  if (log_watcher_ != nullptr) log_watcher_->durable(upto);
  if (probe_ && probe_->records) probe_->persisted(upto);
  enter([this, upto](Env& env) { replica_->persisted(env, upto); });
}

// A keyspace that sleeps is woken by the pool's pulse.
void Keyspace::link_lost(NodeId peer) {
  if (!asleep() && leader_ && node_.node_of(leader_) == peer) replica_->link_lost(lane_.io().env());
}

void Keyspace::checkpoint() {
  enter([this](Env& env) { replica_->checkpoint(env); });
}

void Keyspace::propose(Bytes command, replica::Done done, std::uint64_t stream) {
  asked(command.size());
  enter([this, command = std::move(command), done = lane_.back(std::move(done)), stream](Env& env) mutable {
    if (probe_) probe_->proposing(command, done);
    replica_->propose(env, std::move(command), std::move(done), stream);
  });
}

// All reads that waited for one barrier are answered at a stretch, and each may be large.
void Keyspace::read(replicated_log::ReadMode mode, replica::ReadDone done) {
  asked();
  auto answer = [this, done = lane_.back(std::move(done))](replica::Outcome<Index> outcome) mutable {
    if (outcome) shown_before_ = {};
    done(std::move(outcome));
    lane_.tell_if_busy();
  };
  enter([this, mode, answer = std::move(answer)](Env& env) mutable {
    replica::ReadDone timed = std::move(answer);
    if (probe_) probe_->reading(timed);
    replica_->read(env, mode, std::move(timed));
  });
}

void Keyspace::read_local(replica::ReadDone done) {
  replayed() ? done(replica_->applied()) : read(replicated_log::ReadMode::quorum, std::move(done));
}

void Keyspace::read_from(Index index, replica::ReadDone done) {
  if (!replayed()) {
    return read_local([this, index, done = std::move(done)](replica::Outcome<Index> confirmed) mutable {
      confirmed ? read_from(index, std::move(done)) : done(std::move(confirmed));
    });
  }
  asked();
  enter([this, index, done = lane_.back(std::move(done))](Env& env) mutable {
    replica_->read_from(env, index, std::move(done));
  });
}

void Keyspace::read_stale(Duration stale, replica::ReadDone done) {
  if (!replayed()) return read_local(std::move(done));
  asked();
  enter([this, stale, done = lane_.back(std::move(done))](Env& env) mutable {
    replica_->read_stale(env, stale, std::move(done));
  });
}

void Keyspace::reconfigure(std::vector<Member> base, std::vector<Member> members, replica::Done done) {
  enter([this, base = std::move(base), members = std::move(members),
         done = lane_.back(std::move(done))](Env& env) mutable {
    replica_->reconfigure(env, std::move(members), std::move(done), std::move(base));
  });
}

void Keyspace::transfer(NodeId to, replica::Done done) {
  enter([this, to, done = lane_.back(std::move(done))](Env& env) mutable {
    replica_->transfer(env, to, std::move(done));
  });
}

// It is told as done once this node has gone over, too: whoever asked looks at the keyspace next.
void Keyspace::change_protocol(std::string protocol, replica::GenerationDone done) {
  auto gone_over = [this,
                    done = lane_.back(std::move(done))](replica::Outcome<replica::Generation> now) mutable {
    if (!now) return done(std::move(now));
    enter([done = std::move(done), now = std::move(now)](Env&) mutable { done(std::move(now)); });
  };
  enter([this, protocol = std::move(protocol), done = std::move(gone_over)](Env& env) mutable {
    replica_->change_protocol(env, protocol, std::move(done));
  });
}

void Keyspace::certify(replica::CertifyDone done) {
  asked();
  enter([this, done = lane_.back(std::move(done))](Env& env) mutable {
    replica_->certify(env, std::move(done));
  });
}

void Keyspace::prove(Bytes command, replica::ProveDone done) {
  asked(command.size());
  enter([this, command = std::move(command), done = lane_.back(std::move(done))](Env& env) mutable {
    replica_->prove(env, std::move(command), std::move(done));
  });
}

std::expected<void, std::string> Keyspace::all_able(const std::string& ability) const {
  return node_.all_able(*this, ability);
}

bool Keyspace::turn() {
  if (!std::exchange(dirty_, false)) return stirred_ = false;
  while (!deferred_.empty()) {
    auto call = std::move(deferred_.front());
    deferred_.pop_front();
    enter(std::move(call));
  }
  dirty_ = false;  // what follows proposes all of it
  enter([this](Env& env) { replica_->pump(env); });
  dirty_ = !deferred_.empty();
  return stirred_ = dirty_;
}

void Keyspace::close() {
  const Lane::Visit visit(lane_);
  if (inside_) return;
  closed_ = true;
  inside_ = true;  // completions that ask for more are answered below
  replica_->close();
  inside_ = false;
  while (!deferred_.empty()) {
    auto call = std::move(deferred_.front());
    deferred_.pop_front();
    enter(std::move(call));
  }
}

void Keyspace::send(NodeId to, Bytes frame) {
  if (to == self()) return;
  if (probe_ && probe_->records) probe_->sent(to, frame);
  wake();
  Seating* seating = node_.seating();
  if (seating != nullptr && (seated() || seating->is_seat(to)))
    return seating->carry(*this, to, std::move(frame));
  lane_.send(to, id_, std::move(frame));
}
void Keyspace::persist(Ticket ticket, std::vector<Write> writes) {
  active();
  untouched_ = untouched_ && std::ranges::all_of(writes, [this](const Write& write) {
                 const auto* put = std::get_if<PutRecord>(&write);
                 return put != nullptr && repeats_configuration(*put, config_);
               });
  for (const Write& write : writes) {
    const auto* append = std::get_if<AppendEntries>(&write);
    if (append != nullptr && log_watcher_ != nullptr) log_watcher_->writing(ticket, *append);
  }
  if (probe_ && probe_->records) probe_->persisting(ticket, writes);
  lane_.persist(id_, ticket, std::move(writes));
}
void Keyspace::applying() {
  active();
  lane_.io().write_log();
}
void Keyspace::handling(std::size_t bytes) {
  lane_.weigh(bytes);
  lane_.tell_if_busy();
}
void Keyspace::set_timer(TimerId id, Instant at) {
  if (!nap_) return lane_.io().set_timer(id_, id, at);
  if (id == replica::Common::tick_timer) wake();
  nap_->set(id, at);
}
void Keyspace::cancel_timer(TimerId id) { nap_ ? nap_->cancel(id) : lane_.io().cancel_timer(id_, id); }

// A full disk is waited for: until the state is flushed the log is not cut, and that is all that is lost.
void Keyspace::flush_state(Index upto) {
  flush_due_.reset();
  if (node_.free_bytes() < replica_->engine().bytes_unflushed()) return flush_later(upto);
  auto ended = [this, upto, alive = std::weak_ptr(alive_)](const storage::IoResult<void>& flushed) {
    if (alive.expired()) return;
    if (!flushed && flushed.error().kind == storage::IoErrorKind::full) return flush_later(upto);
    if (!flushed)
      return node_.fail(*this, "the state of keyspace '" + config_.name +
                                   "' could not be written: " + flushed.error().what);
    unflushed_asleep_ = replica_->engine().bytes_unflushed();
    enter([this, upto](Env& env) { replica_->flushed(env, upto); });
  };
  lane_.io().flush(id_, upto, replica_->engine(), std::move(ended));
}

bool Keyspace::work(std::move_only_function<void()> job, std::move_only_function<void(Env&)> done) {
  lane_.io().work(id_, std::move(job),
                  [this, alive = std::weak_ptr(alive_), done = std::move(done)]() mutable {
                    if (!alive.expired()) enter(std::move(done));
                  });
  return true;
}

void Keyspace::flush_later(Index upto) {
  if (std::exchange(flush_waits_, true) == false)
    say(Tap::Level::error, "the disk is too full to flush the state; it is tried again");
  flush_due_ = upto;
}

void Keyspace::tend() {
  constexpr std::size_t large_request = 4U << 20U;
  constexpr std::size_t until_next_time = 16U << 20U;  // lasts longer than from one call to the next
  if (claimed().closed_ || (asleep() && !flush_due_)) return;
  const Lane::Visit visit(lane_);
  if (tender_) tender_();
  confirm_state();
  if (largest_request_ > large_request) lane_.weigh(until_next_time + largest_request_);
  if (const auto broken = replica_->check_invariants()) return halt("an invariant is broken: " + *broken);
  if (flush_due_ && !replica_->settled()) return;
  if (const auto upto = flush_due_) return flush_state(*upto);
  flush_waits_ = false;
}

void Keyspace::await_flush() {
  flush_due_.reset();
  lane_.io().end_flush(id_);
}

void Keyspace::halt(const std::string& reason) {
  if (probe_) probe_->records = false;  // there may be no protocol to look at
  node_.fail(*this, "keyspace '" + config_.name + "': " + reason);
}

void Keyspace::say(Tap::Level level, const std::string& words) {
  node_.tap().say(level, "keyspace " + config_.name + ": " + words);
}

void Keyspace::warn(const std::string& what) { say(Tap::Level::warning, what); }

void Keyspace::leader_changed(NodeId leader, Epoch epoch) {
  leader_ = leader;
  epoch_ = epoch;
  if (leader_observer_) leader_observer_();
  if (probe_) probe_->leader_changed(leader, epoch);
  node_.tap().leader_changed(id_, leader, epoch);
  node_.changed(*this);
  if (leader.none()) return say(Tap::Level::info, fmt::format("no leader, term {}", epoch.value));
  const std::string who = leader == self() ? "this node" : "node " + to_hex(node_.node_of(leader));
  say(Tap::Level::info, fmt::format("{} leads in term {}", who, epoch.value));
}

void Keyspace::generation_changed(const replica::Generation& generation) {
  node_.tap().generation_changed(id_);
  node_.changed(*this);
  say(Tap::Level::info,
      fmt::format("the protocol is {} from here on, generation {}", generation.protocol, generation.number));
}

std::string Keyspace::key_of(NodeId member) const { return node_.key_of(member); }
void Keyspace::key_agreed(NodeId member, const std::string& key) { node_.keep_key(member, key); }

void Keyspace::membership_changed(const Membership& membership) {
  const Member* own = membership.find(self());
  learner_ = own != nullptr && own->role == Role::learner;
  node_.membership_changed(id_, membership);
  node_.changed(*this);
}

}  // namespace quorate::node
