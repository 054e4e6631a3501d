#include "sim/world/node.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "replica/stored_sessions.h"
#include "sim/faults/ambush.h"
#include "sim/faults/damaged_frame.h"
#include "sim/faults/newer_version.h"
#include "sim/judges/probe.h"
#include "sim/judges/skeptic.h"
#include "sim/workloads/companion.h"
#include "sim/world/seals.h"

namespace quorate::sim {

namespace {

// By how its encoding begins.
template <class Kind>
bool frame_is(const Bytes& frame) {
  return !frame.empty() &&
         frame.data()[0] == static_cast<char>(boost::mp11::mp_find<replica::Frame, Kind>::value);
}

}  // namespace

Machine& add_machine(Stage& stage) {
  const Tuning& tuning = stage.tuning;
  Rng rng = stage.rng.fork();
  const Instant shown(rng.between(Duration(1s), Duration(1h)));
  const auto spread = 2 * static_cast<std::uint64_t>(tuning.drift_ppm);
  const Clock clock(shown, static_cast<std::int64_t>(rng.between(0, spread)) - tuning.drift_ppm);
  const FaultyDrive::Settings drive{tuning.segment_bytes, tuning.sync_time, tuning.flush_time};
  return stage.kernel.add(rng, clock, std::make_unique<FaultyDrive>(drive));
}

Node::Node(Stage& stage, Machine& machine, Membership initial)
    : stage_(&stage),
      machine_(&machine),
      drive_(&dynamic_cast<FaultyDrive&>(machine.drive())),
      initial_(std::move(initial)),
      configured_(stage.options.protocol.name) {
  machine.host(stage.group, *this);
  protocols_ = {watched(stage.options.protocol)};
  for (const Descriptor& other : stage.options.changes) protocols_.push_back(watched(other));
}

// Starting and stopping.

void Node::configure(node::Config& config) {
  stage_->disturbed = stage_->now;
  config.initial = initial_;
  for (const NodeId sponsor : sponsors_) config.sponsors[sponsor] = {};
  config.keys = std::make_shared<Seals>(0, std::vector{id()});
  config.log_bytes = stage_->tuning.log_bytes;
  config.tend_interval = 100ms;
  node::KeyspaceConfig& keyspace = config.keyspaces.emplace_back();
  keyspace.name = stage_->name;
  keyspace.id = stage_->group;
  keyspace.model = [this] { return stage_->model.create(); };
  keyspace.model_name = stage_->options.model;
  keyspace.settings = stage_->tuning.settings;
  keyspace.replica = stage_->tuning.replica;
  if (stage_->log_judge) keyspace.replica.verifiable = stage_->log_judge->settings(id());
  keyspace.runs = *std::ranges::find(protocols_, configured_, &Descriptor::name);
  keyspace.may_run = protocols_;
}

void Node::recovered(KeyspaceId /*keyspace*/, const Recovered& log, Index applied) {
  submitted_ = {};
  seen_applied_ = {};
  grounds_ = {};
  leader_ = {};
  epoch_ = {};
  logged_ = log.snapshot ? log.snapshot->index : Index();
  runs_newer_ = newer_;
  if (stage_->trace != nullptr) {
    Trace::Line(*stage_->trace, stage_->now, "start")
        .field("node", id().value)
        .field("log_first", log.log.empty() ? 0 : log.log.front().index.value)
        .field("log_last", log.log.empty() ? 0 : log.log.back().index.value)
        .field("snapshot", logged_.value);
  }
  stage_->checks.started(id(), log, applied);
}

void Node::opened(node::Keyspace& keyspace) {
  keyspace_ = &keyspace;
  if (!stage_->options.changes.empty() && replica().generation_begins() > logged_)
    stage_->checks.went_on_from(id(), replica().generation_begins());
  judge_protocol();
}

// As it is made here: the checks see what it does.
Descriptor Node::watched(Descriptor protocol) {
  if (protocol.make_byzantine) {
    // A newer release can add nothing to these messages: replicas drop padded ones.
    protocol.make_byzantine = [this, make = protocol.make_byzantine, witness = protocol.witness](
                                  const byzantine_log::Settings& settings, Recovered recovered) {
      made_ = Made{recovered, settings.initial};
      auto probe = std::make_unique<ProbeOf<byzantine_log::Event>>(
          id(), make(settings, std::move(recovered)), settings, *witness, stage_->checks, stage_->reads);
      probe_ = probe.get();
      return std::unique_ptr<byzantine_log::Protocol>(std::move(probe));
    };
    return protocol;
  }
  protocol.make = [this, make = protocol.make, witness = protocol.witness](
                      const replicated_log::Settings& settings, Recovered recovered) {
    made_ = Made{recovered, settings.initial};
    auto inner = make(settings, std::move(recovered));
    if (runs_newer_) inner = std::make_unique<NewerVersion>(std::move(inner));
    auto probe = std::make_unique<ProbeOf<replicated_log::Event>>(id(), std::move(inner), settings, *witness,
                                                                  stage_->checks, stage_->reads);
    probe_ = probe.get();
    return std::unique_ptr<replicated_log::Protocol>(std::move(probe));
  };
  return protocol;
}

// While a protocol is made, the replica can not be asked for its generation yet.
void Node::judge_protocol() {
  const auto made = std::exchange(made_, std::nullopt);
  if (made) stage_->checks.runs(id(), replica().generation().number, made->from, made->initial);
  if (!made) probe_ = nullptr;  // it has no vote in a Byzantine generation
  earlier_tickets_ = submitted_;
}

void Node::stopped() {
  stage_->disturbed = stage_->now;
  keyspace_ = nullptr;
  pinned_.reset();
}

void Node::log_given_up(const std::map<RecordKey, Bytes>& records) {
  stage_->checks.damaged(id(), records);
  ++stage_->rejoined;
}

void Node::resumes() {
  if (stage_->skeptic != nullptr) stage_->skeptic->woke(*this);
}

// What is judged after each turn, and at the end.

void Node::turned() {
  if (auto broken = replica().check_invariants()) {
    stage_->checks.fail("invariant", fmt::format("node {}: {}", id().value, *broken));
  }
  if (stage_->companion != nullptr && !replica().settled()) stage_->companion->half_done(*this);
  const Index applied = replica().applied();
  if (applied != seen_applied_ && replica().settled()) {
    seen_applied_ = applied;
    const auto sessions = codec::encode(replica::read_sessions(replica().engine()));
    if (dead()) return;
    stage_->checks.applied(id(), applied, replica().model().digest(), sessions);
    if (auto& judge = stage_->log_judge) {
      judge->applied(id(), replica());
      if (judge->asks_now()) keyspace_->certify(judge->ask(id(), replica()));
    }
  }
  judge_removed();
}

// Whom it would refuse as a peer, and be it itself.
void Node::judge_removed() {
  const Grounds now{replica().applied(), replica().membership_index(), replica().departed().size(),
                    replica().rejoining()};
  if (std::exchange(grounds_, now) == now) return;
  // In the midst of a command, what was applied in front of it does not show yet.
  const Index most = replica().settled() ? now.applied : replica().committed();
  for (const NodeId former : replica().departed()) {
    if (former.value <= most_nodes && replica().removed(former))
      stage_->checks.takes_for_removed(id(), former, now.applied, most);
  }
}

// But who has a part until a change is in force, which for a log filled slot by slot takes more slots. Nor
// does anybody know while the log ends with a change that is not applied.
void Node::must_know_as_removed(const std::vector<NodeId>& former) {
  const auto status = replica().status();
  if (replica().rejoining() || status.membership_index > replica().applied()) return;
  const Membership& known = status.membership;
  for (const NodeId other : former) {
    if (known.find(other) == nullptr && !replica().removed(other))
      stage_->checks.fail(
          "removal", fmt::format("node {} does not know that node {} is removed", id().value, other.value));
  }
}

void Node::must_be_whole() {
  const auto fresh = stage_->model.create();
  if (const auto inspection = fresh->inspection()) {
    if (const auto flaw = storage::inspect(*replica().engine().snapshot(), *inspection))
      stage_->checks.fail("whole states", fmt::format("node {}: {}", id().value, *flaw));
  }
  fresh->open(replica().engine());
  if (fresh->digest() != replica().model().digest())
    stage_->checks.fail("whole states",
                        fmt::format("node {} holds other rows than its digest is of", id().value));
}

// What clients and operators ask.

void Node::operate(std::uint64_t operation) {
  machine_->handle({EventKind::operation, slot(), process(), operation, {}, stage_->group});
}

void Node::reconfigure(std::vector<Member> members, replica::Done done, std::vector<Member> base) {
  const bool needs_votes = replica().byzantine();
  reconfigure_alone(members, std::move(done), base);
  if (needs_votes) stage_->second(*this, [&](Node& other) { other.reconfigure_alone(members, {}, base); });
}

void Node::reconfigure_alone(std::vector<Member> members, replica::Done done, std::vector<Member> base) {
  const std::size_t number = stage_->checks.change_asked(members);
  auto answered = [stage = stage_, number, done = std::move(done)](replica::Outcome<Bytes> outcome) mutable {
    stage->checks.change_ended(number, outcome);
    if (done) done(std::move(outcome));
  };
  keyspace_->reconfigure(std::move(base), std::move(members), std::move(answered));
  settle();
}

// Frames.

void Node::sends(NodeId to, Bytes frame) {
  const std::uint32_t target = slot_of(to);
  if (to.none() || target >= most_nodes || target == slot()) return;
  stage_->checks.sends(id(), to, frame);
  const auto stamp = stage_->reads.stamp(slot(), target, now());
  if (stage_->ambushes != nullptr && stage_->ambushes->sends(*this, target, frame, stamp)) return;
  if (stage_->kernel.losing_answers != 0 && frame_is<replica::ForwardAnswer>(frame)) return;
  if (stage_->chunk_sent && frame_is<replica::SnapshotChunk>(frame)) stage_->chunk_sent(slot(), target);
  if (!runs_newer_) return transmit(target, std::move(frame), stamp);
  transmit(target, newer::extend_variant(frame), stamp);
  if (++frames_ % newer::unknown_every == 0) transmit(target, newer::unknown_alternative(), stamp);
}

void Node::transmit(std::uint32_t target, Bytes frame, ReadJudge::Stamp stamp) {
  const auto fate = stage_->network.send(stage_->now, slot(), target);
  stage_->patience.sent(slot(), target, fate);
  if (stage_->trace != nullptr) {
    Trace::Line line(*stage_->trace, stage_->now, "send");
    line.field("node", id().value).field("to", target + 1);
    line.json("arrives", fate.json());
    trace_frame(line, frame);
  }
  if (fate.corrupt) {
    Rng& rng = stage_->network.rng();
    auto arrived = stage_->options.faults.has(FaultKind::undetected_corruption)
                       ? damaged_behind_the_reader(frame, rng)
                       : damaged_on_the_wire(frame, rng);
    if (!arrived) return;
    frame = std::move(*arrived);
  }
  stage_->kernel.deliver(fate,
                         {EventKind::deliver, target, stamp, id().value, std::move(frame), stage_->group});
}

void Node::arrives(const Event& frame) {
  stage_->reads.arrived(slot_of(NodeId(frame.number)), slot(), frame.stamp);
  if (!stage_->options.byzantine() || !frame_is<replica::SnapshotChunk>(frame.frame)) return;
  const auto decoded = codec::decode<replica::Frame>(frame.frame);
  if (!decoded) return;
  const auto& chunk = std::get<replica::SnapshotChunk>(*decoded);
  const bool announced = !replica().byzantine() && chunk.generation == replica().generation().number;
  arriving_ = announced ? Index() : chunk.meta.index;
}

// Its disk.

void Node::appends(Ticket ticket, const std::vector<Write>& writes) {
  submitted_ = ticket;
  if (stage_->trace == nullptr) return;
  Trace::Line line(*stage_->trace, stage_->now, "persist");
  line.field("node", id().value).field("ticket", ticket.value).json("writes", codec::to_json(writes));
}

void Node::durable(Ticket upto) {
  if (upto <= earlier_tickets_ || probe_ == nullptr) return;
  const Ticket own(upto.value - earlier_tickets_.value);
  stage_->checks.durable(id(), own);  // in front of what waits for it
  probe_->durable(now(), own);
}

void Node::state_durable(Index upto) {
  stage_->checks.state_durable(id(), upto);
  pinned_ = replica().engine().snapshot();
}

// A received state is about to take the place of its own. A Byzantine protocol hears of that later, or never.
void Node::flush_ended() {
  stage_->checks.restores_soon(id(), arriving_);
  stage_->checks.state_durable(id(), arriving_);
}

// What its node tells.

void Node::leader_changed(KeyspaceId /*keyspace*/, NodeId leader, Epoch epoch) {
  stage_->disturbed = stage_->now;
  leader_ = leader;
  epoch_ = epoch;
  if (leader == id()) {
    ++stage_->leaderships;
    if (stage_->skeptic != nullptr) stage_->skeptic->elected(*this);
  }
  if (stage_->ambushes != nullptr) stage_->ambushes->sees_leader(*this);
  if (stage_->trace != nullptr) {
    Trace::Line(*stage_->trace, stage_->now, "leader")
        .field("node", id().value)
        .field("leader", leader.value)
        .field("epoch", epoch.value);
  }
}

void Node::generation_changed(KeyspaceId /*keyspace*/) {
  const replica::Generation& generation = replica().generation();
  judge_protocol();
  stage_->checks.went_on_from(id(), replica().generation_begins());
  if (stage_->trace != nullptr)
    Trace::Line(*stage_->trace, stage_->now, "generation")
        .field("node", id().value)
        .field("number", generation.number)
        .field("protocol", generation.protocol);
}

void Node::membership_changed(KeyspaceId /*keyspace*/, const Membership& membership) {
  stage_->disturbed = stage_->now;
  grounds_ = {};  // the same change may be told again, in force
  if (stage_->trace != nullptr) {
    Trace::Line(*stage_->trace, stage_->now, "membership")
        .field("node", id().value)
        .json("members", codec::to_json(membership));
  }
}

}  // namespace quorate::sim
