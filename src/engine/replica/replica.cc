#include "replica/replica.h"

#include <algorithm>
#include <utility>

#include "core/alternatives.h"
#include "core/excuse.h"
#include "replica/bft/clerk.h"
#include "replica/bft/clock.h"
#include "replica/bft/contexts.h"
#include "replica/bft/renewal.h"
#include "replica/certifier.h"
#include "replica/far/pilot.h"

namespace quorate::replica {

namespace rl = replicated_log;

namespace {

// What has piled up is worked off in that many turns, however fast more comes in.
constexpr std::size_t bytes_waiting_per_unit = 64;

template <class... Cases>
struct Either : Cases... {
  using Cases::operator()...;
};

}  // namespace

const char* to_string(Failure failure) {
  switch (failure) {
    case Failure::no_leader: return "no leader";
    case Failure::overloaded: return "too many requests";
    case Failure::change_pending: return "another change is under way, or was made meanwhile";
    case Failure::not_ready: return "a learner lacks too much of the log";
    case Failure::invalid: return "not possible as asked";
    case Failure::timed_out: return "timed out, outcome unknown";
    case Failure::stopping: return "stopping";
    case Failure::unhealthy: return "too few of the future voters answer";
    case Failure::unseconded:
      return "this member has voted for the change, which needs f + 1 votes: ask another member for the same";
  }
  return "?";
}

Replica::Replica(Config config, Host& host, std::unique_ptr<rl::Protocol> protocol, storage::EngineHome& home,
                 std::unique_ptr<storage::Engine> live, std::unique_ptr<models::Model> model)
    : common_(std::move(config), host, home, std::move(live), std::move(model)),
      runner_(common_, *this, std::move(protocol)),
      flushes_(common_),
      commands_(common_, runner_, flushes_),
      reads_(common_, runner_),
      changes_(common_, runner_, reads_),
      snapshots_(common_, runner_),
      catching_up_(common_, snapshots_),
      digests_(common_),
      guard_(common_, runner_, flushes_, commands_, reads_, snapshots_),
      certifier_(std::make_unique<Certifier>(common_, commands_)),
      clerk_(std::make_unique<Clerk>(common_, std::bind_front(&Replica::take, this))),
      pilot_(std::make_unique<Pilot>(common_, runner_, flushes_, reads_, snapshots_,
                                     [this](Env& env, const auto& next) {
                                       change_protocol(env, next, [](const Outcome<Generation>&) {});
                                     })) {}

Replica::Replica(Config config, Host& host, Recovered recovered, storage::EngineHome& home,
                 std::unique_ptr<storage::Engine> live, std::unique_ptr<models::Model> model)
    : Replica(std::move(config), host, nullptr, home, std::move(live), std::move(model)) {
  const Config& set = common_.config;
  Lineage& lineage = common_.lineage;
  lineage = Lineage(set.protocols, set.settings, clerk_->signing());
  lineage.note_receipt(State::read_receipt(common_.state.engine()));
  auto recorded = recorded_generation(recovered.records, set.protocols, set.protocol);
  if (!recorded) {
    fault_ = std::move(recorded.error());
    return;
  }
  const SnapshotMeta state = common_.state.meta();
  const Generation& reached = common_.state.generation();
  const Descriptor* ran = lineage.find(recorded->protocol);
  const bool needed = ran != nullptr && ran->make_byzantine;  // until the guard lets it leave
  if (reached.number > recorded->number && !needed) {
    // It went on with the others, and neither wrote nor promised anything there: nothing binds it.
    runner_.replace(lineage.adopt(recovered, reached, state));
  } else {
    runner_.replace(lineage.resume(std::move(recovered), *std::move(recorded)));
    lineage.found_state(state);
  }
  if (runner_.protocol() == nullptr) fault_ = no_such_protocol();
}

Replica::~Replica() { close(); }

std::string Replica::no_such_protocol() const {
  return "it goes on with the protocol \"" + common_.state.generation().protocol +
         "\", which this program does not have: run the release that the other members run";
}

void Replica::start(Env& env) {
  if (runner_.protocol() == nullptr) return common_.halt(fault_);
  if (const auto& flaw = common_.state.log().flaw(); !flaw.empty())
    return common_.halt(flaw + ". Remove this member and add it again, or restore a backup");
  if (!common_.config.far.witness && is_hollow(common_.state.engine())) {
    return common_.halt(
        "its data is that of a witness, and holds no state. Start it as a witness, or remove this member, "
        "empty its data directory and add it again");
  }
  if (common_.config.far.witness && !applied().none() && !is_hollow(common_.state.engine())) {
    return common_.halt(
        "its data is that of a full member, and a witness would let that state go. Take `witness` out, or "
        "remove this member, empty its data directory and add it again");
  }
  guard_.begin(env);
  if (auto entries = common_.lineage.take_unapplied(); !entries.empty()) {
    common_.state.assume(common_.lineage.first_members());  // as the first protocol would have told
    on(env, rl::Committed{std::move(entries)});
  }
  runner_.start(env);
  pilot_->start(env);
}

// A turn. What came in is told the protocol, whose effects are carried out at once; at the end what clients
// and others asked for meanwhile is passed on.

void Replica::receive(Env& env, NodeId from, const Bytes& bytes) {
  if (common_.halted || from.none() || from == common_.config.self) return;
  if (guard_.worth_decoding(from, bytes.size()) && !clerk_->holds(from, bytes)) take(env, from, bytes);
}

void Replica::take(Env& env, NodeId from, const Bytes& bytes) {
  auto frame = codec::decode<Frame>(bytes);
  if (!frame || !guard_.admits(from, *frame)) return;
  changes_.heard_from(from);
  with_alternative(*frame,
                   Either{[&](ProtocolFrame& told) { on_frame(env, from, std::move(told)); },
                          [&](Forward& told) { commands_.on_frame(std::move(told)); },
                          [&](const ForwardRefused& told) { commands_.on_frame(env, told); },
                          [&](ForwardReconfigure& told) { changes_.on_frame(env, from, std::move(told)); },
                          [&](const ForwardTransfer& told) { changes_.on_frame(env, from, told); },
                          [&](const ForwardAnswer& told) { changes_.on_frame(told); },
                          [&](SnapshotChunk& told) { on_frame(env, from, std::move(told)); },
                          [&](const Standing& told) {
                            guard_.on_frame(env, from, told);
                            catching_up_.on_frame(env, from, GenerationBegun{told.runs});
                          },
                          [&](const AskOffer& told) { guard_.lender().on_frame(env, from, told); },
                          [&](Offer& told) { guard_.borrower().on_frame(env, from, std::move(told)); },
                          [&](Charter& told) { guard_.borrower().on_frame(from, std::move(told)); },
                          [&](const AskRenewal& told) { guard_.renewal().on_frame(env, from, told); },
                          [&](const Present& told) { guard_.renewal().on_frame(from, told); },
                          [&](const SnapshotAck& told) { snapshots_.on_frame(env, from, told); },
                          [&](const DigestAsk& told) { digests_.on_frame(from, told); },
                          [&](DigestTold& told) { digests_.on_frame(from, std::move(told)); },
                          [&](const GenerationBegun& told) { catching_up_.on_frame(env, from, told); },
                          [&](const AskRest& told) { catching_up_.on_frame(env, from, told); },
                          [&](const AskSignature& told) { certifier_->on_frame(from, told); },
                          [&](SignatureTold& told) { certifier_->on_frame(from, std::move(told)); },
                          [&](Sounding& told) { pilot_->on_frame(env, from, std::move(told)); },
                          [&](const Ballast& told) { pilot_->on_frame(env, from, told); },
                          [&](const Vouch& told) { pilot_->on_frame(env, told); },
                          [&](const Packed& /*told*/) {
                            if (const auto plain = unpacked(bytes); plain && *plain != bytes)
                              take(env, from, *plain);
                          },
                          [&](Rest& told) {
                            if (auto rest = catching_up_.on_frame(env, from, std::move(told)))
                              on(env, std::move(*rest));
                          }});
}

void Replica::on_frame(Env& env, NodeId from, ProtocolFrame&& frame) {
  const std::uint64_t generation = common_.lineage.now().number;
  if (frame.generation == generation)
    return runner_.step(env, Receive<Bytes>{from, std::move(frame.message)});
  if (frame.generation < generation) return common_.send(from, GenerationBegun{generation});
  catching_up_.keep(env, {from, std::move(frame)});
}

void Replica::on_frame(Env& env, NodeId from, SnapshotChunk&& frame) {
  if (!common_.wary) {
    if (const auto later = snapshots_.on_frame(env, from, std::move(frame))) on(env, *later);
  } else if (auto proven = guard_.borrower().on_frame(env, from, std::move(frame))) {
    on(env, rl::Restore{*std::move(proven)});
    guard_.borrower().stop();
  }
}

void Replica::timer(Env& env, TimerId id) {
  if (common_.halted) return;
  if (id == Common::tick_timer) return tick(env);
  if (id == model_timer) return ask_model(env);
  if (id == apply_timer) return apply(env);
  if (id == Excuse::timer) {
    const Descriptor* runs = common_.lineage.find(common_.lineage.now().protocol);
    return runs != nullptr && runs->can.excuses ? runner_.step(env, TimerFired{id}) : void();
  }
  if (guard_.timer(env, id) || certifier_->timer(id) || pilot_->timer(env, id)) return;
  if (const auto own = common_.lineage.inward(id)) runner_.step(env, TimerFired{*own});
}

void Replica::persisted(Env& env, Ticket host_ticket) {
  pilot_->persisted(env, host_ticket);
  runner_.persisted(env, host_ticket);
}

void Replica::link_lost(const Env& env) {
  if (!common_.halted) pilot_->link_lost(env);
}

void Replica::flushed(Env& env, Index upto) {
  if (common_.halted) return;
  auto durable = flushes_.flushed(upto);
  if (!durable) return;
  pilot_->durable(env, std::move(*durable));
  flushes_.begin_if_due();
}

void Replica::pump(Env& env) {
  if (common_.halted) return;
  if (byzantine() && common_.generation_is_over()) generation_over(env);
  if (auto charter = guard_.charter()) begin_bare(env, *std::move(charter));
  guard_.pump(env);
  pilot_->pump(env);
  snapshots_.pump(env);
  changes_.pump(env);
  certifier_->pump(env);
  const bool reads_wait = byzantine() && !reads_.idle() && guard_.clock().holds_reads(env);
  if (!commands_.waiting() || !pilot_->gathers(env)) commands_.pump(env);
  if (!reads_wait) reads_.pump(env);
  clerk_->turn_ended();
}

void Replica::told(Env& env, rl::Event&& event) {
  with_alternative(event, Either{[&](rl::Committed& told) { on(env, std::move(told)); },
                                 [&](const rl::ReadReady& told) { reads_.confirmed(told); },
                                 [&](const rl::Refused& told) {
                                   if (!reads_.refused(told.id)) changes_.refused(told);
                                 },
                                 [&](const rl::LeaderChanged& told) { on(env, told); },
                                 [&](rl::MembershipChanged& told) { on(std::move(told)); },
                                 [&](const rl::SendSnapshot& told) { snapshots_.send(env, told); },
                                 [&](const rl::Restore& told) {
                                   byzantine() ? guard_.protocol_lacks(told.meta.index) : on(env, told);
                                 },
                                 [&](const rl::Halt& told) {
                                   const bool its_state = told.reason.ends_with(byzantine_log::state_differs);
                                   its_state ? guard_.condemn_state(told.reason) : common_.halt(told.reason);
                                 },
                                 [&](const rl::Rejoining& told) { on(told); }});
}

void Replica::on(Env& env, rl::Committed&& event) {
  if (event.entries.empty() || common_.generation_is_over()) return;
  const Index before = common_.committed;
  common_.committed = std::max(before, event.entries.back().index);
  commands_.committed();
  for (const Entry& entry : event.entries) {
    common_.lineage.committed(entry);
    pilot_->committed(entry);
    if (entry.index > before) flushes_.committed(entry);
  }
  if (auto taken = common_.state.take(std::move(event.entries)); !taken) return common_.halt(taken.error());
  if (!apply_due_) apply(env);
}

// Some of what is committed. A command that takes long is left in its midst, for the next turn: meanwhile the
// protocol goes on, and so do others' requests as far as they do not wait for it.
void Replica::apply(Env& env) {
  State& state = common_.state;
  const Config& config = common_.config;
  common_.host.applying();
  common_.host.handling(state.waiting_bytes());
  applied_at_ = env.now;
  const Index before = state.applied().index;
  models::Pace pace(std::max(config.apply_units, state.waiting_bytes() / bytes_waiting_per_unit));
  auto executed = state.apply(pace, config.self, config.incarnation);
  const auto own = state.sessions().by_node.find(config.self.value);
  if (own != state.sessions().by_node.end() && own->second.incarnation > config.incarnation)
    return common_.halt("a later start of this node is in the log: another process runs with this node's id");
  flushes_.applied(state.applied().index - before);
  commands_.executed(std::move(executed));
  apply_due_ = !state.idle();
  backlog_.watch(env.now, apply_due_);
  if (apply_due_) common_.host.set_timer(apply_timer, env.now + config.apply_pause);
  if (state.settled()) after_applying(env);
  if (common_.generation_is_over()) generation_over(env);
}

void Replica::after_applying(Env& env) {
  guard_.applied(env);
  digests_.tell_sampled();
  reads_.serve();
  changes_.finish_in_force();
  flushes_.settled();
  for (auto& call : std::exchange(until_settled_, {})) call();  // to whom what was asked before is under way
  snapshots_.settled(env);
  flushes_.begin_if_due();
}

void Replica::when_settled(std::move_only_function<void()> call) {
  if (common_.state.settled()) return call();
  until_settled_.push_back(std::move(call));
}

void Replica::on(Env& env, const rl::LeaderChanged& event) {
  const bool changed = event.leader != common_.leader || event.epoch != common_.epoch;
  common_.leader = event.leader;
  common_.epoch = event.epoch;
  if (!changed) return;
  common_.may_end_at = {};
  common_.host.leader_changed(event.leader, event.epoch);
  if (byzantine()) return;  // its leader orders, and is trusted with nothing else
  if (common_.leads()) {
    digests_.lead(env.now);
    common_.host.set_timer(model_timer, env.now + common_.config.periodic_interval);
  } else {
    common_.host.cancel_timer(model_timer);
  }
  changes_.leader_changed();
  drop_model_command();
  if (!event.leader.none()) commands_.send_anew();
  changes_.finish_in_force();
}

void Replica::on(rl::MembershipChanged&& event) {
  // A snapshot of a cluster that was never changed must name its members too, or no receiver can use it.
  if (event.committed && event.index <= applied()) common_.state.assume(event.membership);
  if (event.committed && event.index.none() && common_.committed.none() && generation().number == 0) {
    common_.state.begin_with(event.membership);
    common_.lineage.note_first_members(event.membership);
  }
  common_.membership = std::move(event.membership);
  fill_contexts(common_.membership.members, common_.config.settings.initial);
  common_.membership_index = event.index;
  common_.changing = !event.committed;
  common_.host.membership_changed(common_.membership);
  changes_.membership_changed(event);
}

void Replica::on(Env& env, const rl::Restore& event) {
  if (event.meta.index <= applied()) return;  // applied from the log meanwhile
  guard_.lender().drop_checkpoint();
  guard_.lender().drop_loans();
  if (!snapshots_.restore(event.meta)) return;
  flushes_.restored();
  common_.committed = std::max(common_.committed, applied());
  commands_.restored();
  after_applying(env);
  if (common_.generation_is_over()) generation_over(env);
}

void Replica::on(const rl::Rejoining& event) {
  common_.rejoining = !event.over;
  common_.host.warn(common_.rejoining ? "its log was damaged here. This node does not vote until other "
                                        "members have restored the lost entries"
                                      : "this node has recovered the entries of its damaged log");
}

// Time.

void Replica::tick(Env& env) {
  common_.ticking = false;
  commands_.expire(env);
  reads_.expire(env);
  changes_.expire(env);
  if (const auto flaw = snapshots_.tend(env)) {
    common_.host.warn("the state of this node is damaged, and is sent to nobody: " + *flaw);
    if (byzantine()) return guard_.condemn_state("its state is damaged: " + *flaw);  // the others bear that
    if (auto command = model().diverged(common_.config.self))
      propose(env, std::move(*command), [](const Outcome<Bytes>&) {});
  }
  const bool idle = commands_.count() == 0 && reads_.idle() && changes_.idle() && snapshots_.idle();
  if (!idle) common_.arm_tick(env);
}

void Replica::ask_model(Env& env) {
  if (!common_.leads()) return;
  const Config& config = common_.config;
  common_.host.set_timer(model_timer, env.now + config.periodic_interval);
  compare_digests(env);
  if (model_command_) return;
  auto command = model().periodic({config.self, config.incarnation, env.now.time_since_epoch()});
  if (!command) return;
  model_command_ = commands_.next_number();  // what propose() is about to give it
  propose(env, std::move(*command),
          [this, next = env.now + config.periodic_interval](const Outcome<Bytes>& outcome) {
            model_command_.reset();
            // Where committing takes longer than the interval, the next one is due as soon as it is applied.
            if (outcome) common_.host.set_timer(model_timer, std::max(applied_at_, next));
          });
}

// What it wants is a leader's to ask for, and this one's successor asks itself.
void Replica::drop_model_command() {
  if (model_command_) commands_.give_up(*model_command_);
}

void Replica::compare_digests(Env& env) {
  if (!digests_.due(env.now)) return;
  for (const auto& [wrong, what] : digests_.judge()) {
    auto command = model().diverged(wrong);
    if (!command) continue;
    common_.host.warn(what);
    propose(env, std::move(*command), [](const Outcome<Bytes>&) {});
  }
  digests_.ask(env.now);
}

// Client operations.

void Replica::propose(Env& env, Bytes command, Done done, std::uint64_t stream) {
  if (common_.config.far.witness) return done(std::unexpected(Failure::invalid));
  if (model_command_ != commands_.next_number()) pilot_->written();  // by a client
  commands_.propose(env, std::move(command), std::move(done), stream);
}

void Replica::certify(Env& env, CertifyDone done) { certifier_->certify(env, std::move(done)); }

void Replica::prove(Env& env, Bytes command, ProveDone done) {
  certifier_->prove(env, std::move(command), std::move(done));
}

void Replica::read(Env& env, rl::ReadMode mode, ReadDone done) {
  if (common_.config.far.witness) return done(std::unexpected(Failure::invalid));
  if (mode == rl::ReadMode::lease) pilot_->reads_by_lease(env);
  reads_.read(env, mode, std::move(done));
}

void Replica::read_stale(Env& env, Duration stale, ReadDone done) {
  if (common_.config.far.witness) return done(std::unexpected(Failure::invalid));
  pilot_->read_stale(env, stale, std::move(done));
}

void Replica::read_from(Env& env, Index index, ReadDone done) {
  if (common_.config.far.witness) return done(std::unexpected(Failure::invalid));
  reads_.read_from(env, index, std::move(done));
}

void Replica::reconfigure(Env& env, std::vector<Member> members, Done done, std::vector<Member> base) {
  if (byzantine())
    return guard_.motions().reconfigure(env, std::move(members), std::move(base), std::move(done));
  changes_.reconfigure(env, std::move(members), std::move(done), std::move(base));
}

void Replica::transfer(Env& env, NodeId to, Done done) {
  if (byzantine()) return done(std::unexpected(Failure::invalid));
  changes_.transfer(env, to, std::move(done));
}

void Replica::checkpoint(Env& env) {
  if (common_.halted) return;
  if (byzantine()) return guard_.cut_log_soon(env);
  flushes_.checkpoint();
  pilot_->pressed(env);
}

Replica::Status Replica::status() const {
  return {.self = common_.config.self,
          .leader = common_.leader,
          .epoch = common_.epoch,
          .applied = applied(),
          .committed = common_.committed,
          .flushed = flushes_.upto(),
          .membership = common_.membership,
          .membership_index = common_.membership_index,
          .is_leader = common_.leads(),
          .rejoining = common_.rejoining,
          .pending = commands_.count(),
          .slow_applies = backlog_.slow(),
          .generation = common_.lineage.now()};
}

Chart Replica::chart(Instant now) const { return pilot_->chart(now); }

std::vector<std::string> Replica::abilities() {
  auto all = model().abilities();
  all.insert(all.end(), {proof::ability, learners_ability, resting_ability, witnesses_ability});
  if (common_.config.far.witness) std::erase(all, proof::ability);  // it knows no outcomes to sign
  return all;
}

std::vector<std::string> Replica::relies_on() {
  auto all = model().relies_on();
  if (common_.state.log().rows() != 0) all.emplace_back(proof::ability);
  const Membership& members = common_.membership;
  if (byzantine() && members.voters().size() != members.members.size()) all.emplace_back(learners_ability);
  if (common_.state.council().may_rest()) all.emplace_back(resting_ability);
  return all;
}

std::optional<std::string> Replica::check_invariants() const {
  if (applied() > common_.committed) return "applied an entry that is not committed";
  if (flushes_.upto() > applied()) return "flushed more than is applied";
  const bool state_adds_up = !common_.state.idle() || common_.state.waiting_bytes() == 0;
  if (!commands_.adds_up() || !reads_.adds_up() || !state_adds_up)
    return "nothing is under way, and bytes or reads of it are counted";
  return runner_.protocol() != nullptr ? runner_.protocol()->check_invariants() : std::nullopt;
}

void Replica::close() {
  common_.halted = true;
  until_settled_.clear();
  commands_.close();
  certifier_->close();
  reads_.close();
  changes_.close();
  guard_.motions().close();
}

}  // namespace quorate::replica
