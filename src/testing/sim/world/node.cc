#include "sim/world/node.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "replica/far/packing.h"
#include "sim/faults/ambush.h"
#include "sim/faults/damaged_frame.h"
#include "sim/faults/frame_kind.h"
#include "sim/faults/newer_version.h"
#include "sim/judges/skeptic.h"
#include "sim/workloads/companion.h"
#include "sim/world/seals.h"

namespace quorate::sim {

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
    : WatchedReplica(machine, stage.group, machine.id(), stage.checks, stage.reads),
      stage_(&stage),
      drive_(&dynamic_cast<FaultyDrive&>(machine.drive())),
      initial_(std::move(initial)),
      configured_(stage.options.protocol.name) {
  const auto self = [this](NodeId /*member*/) -> WatchedReplica& { return *this; };
  protocols_ = {watched(stage.options.protocol, self)};
  for (const Descriptor& other : stage.options.changes) protocols_.push_back(watched(other, self));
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

void Node::recovered(KeyspaceId keyspace, const Recovered& log, Index applied) {
  leader_ = {};
  epoch_ = {};
  runs_newer_ = newer_;
  if (stage_->trace != nullptr) {
    Trace::Line(*stage_->trace, stage_->now, "start")
        .field("node", id().value)
        .field("log_first", log.log.empty() ? 0 : log.log.front().index.value)
        .field("log_last", log.log.empty() ? 0 : log.log.back().index.value)
        .field("snapshot", log.snapshot ? log.snapshot->index.value : 0);
  }
  WatchedReplica::recovered(keyspace, log, applied);
}

void Node::stopped() {
  stage_->disturbed = stage_->now;
  WatchedReplica::stopped();
  pinned_.reset();
}

void Node::log_given_up(const std::map<RecordKey, Bytes>& records) {
  WatchedReplica::log_given_up(records);
  ++stage_->rejoined;
}

void Node::resumes() {
  if (stage_->skeptic != nullptr) stage_->skeptic->woke(*this);
}

// After each turn.

void Node::turned() {
  if (stage_->companion != nullptr && !replica().settled()) stage_->companion->half_done(*this);
  WatchedReplica::turned();
}

void Node::applied() {
  auto& judge = stage_->log_judge;
  if (!judge) return;
  judge->applied(id(), replica());
  if (judge->asks_now()) keyspace().certify(judge->ask(id(), replica()));
}

// What clients and operators ask.

void Node::operate(std::uint64_t operation) {
  machine().handle({EventKind::operation, slot(), process(), operation, {}, stage_->group});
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
  keyspace().reconfigure(std::move(base), std::move(members), std::move(answered));
  settle();
}

// Frames.

void Node::sends(NodeId to, Bytes frame) {
  const std::uint32_t target = slot_of(to);
  if (to.none() || target >= most_nodes || target == slot()) return;
  frame = replica::unpacked(frame).value_or(Bytes());  // judges and faults look into frames
  const auto stamp = tells(to, frame);
  if (stage_->ambushes != nullptr && stage_->ambushes->sends(*this, target, frame, stamp)) return;
  if (stage_->kernel.losing_answers != 0 && frame_is<replica::ForwardAnswer>(frame)) return;
  if (stage_->chunk_sent && frame_is<replica::SnapshotChunk>(frame)) stage_->chunk_sent(slot(), target);
  if (!runs_newer_) return transmit(target, std::move(frame), stamp);
  transmit(target, newer::extend_variant(frame), stamp);
  if (++frames_ % newer::unknown_every == 0) transmit(target, newer::unknown_alternative(), stamp);
}

void Node::transmit(std::uint32_t target, Bytes frame, ReadJudge::Stamp stamp) {
  const auto fate = stage_->network.send(stage_->now, slot(), target, frame.size());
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

// A link that is cut may close, while the process at its other end lives.
void Node::misses(std::uint32_t from) {
  stage_->patience.harmed(from, slot(), stage_->now);
  if (stage_->tuning.replica.far.adapts && is_open() && !paused() && !halted())
    keyspace().link_lost(NodeId(from + 1));
}

void Node::arrives(const Event& frame) {
  hears(NodeId(frame.number), frame.stamp);
  if (!stage_->options.byzantine() || !frame_is<replica::SnapshotChunk>(frame.frame)) return;
  const auto decoded = codec::decode<replica::Frame>(frame.frame);
  if (!decoded) return;
  const auto& chunk = std::get<replica::SnapshotChunk>(*decoded);
  const bool announced = !replica().byzantine() && chunk.generation == replica().generation().number;
  receives_state(announced ? Index() : chunk.meta.index);
}

// Its disk.

void Node::appends(Ticket ticket, const std::vector<Write>& writes) {
  WatchedReplica::appends(ticket, writes);
  if (stage_->trace == nullptr) return;
  Trace::Line line(*stage_->trace, stage_->now, "persist");
  line.field("node", id().value).field("ticket", ticket.value).json("writes", codec::to_json(writes));
}

void Node::state_durable(Index upto) {
  WatchedReplica::state_durable(upto);
  pinned_ = replica().engine().snapshot();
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

void Node::generation_changed(KeyspaceId keyspace) {
  const replica::Generation& generation = replica().generation();
  WatchedReplica::generation_changed(keyspace);
  if (stage_->trace != nullptr)
    Trace::Line(*stage_->trace, stage_->now, "generation")
        .field("node", id().value)
        .field("number", generation.number)
        .field("protocol", generation.protocol);
}

void Node::membership_changed(KeyspaceId keyspace, const Membership& membership) {
  stage_->disturbed = stage_->now;
  WatchedReplica::membership_changed(keyspace, membership);
  if (stage_->trace != nullptr) {
    Trace::Line(*stage_->trace, stage_->now, "membership")
        .field("node", id().value)
        .json("members", codec::to_json(membership));
  }
}

}  // namespace quorate::sim
