#include "sim/judges/watched_replica.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "replica/stored_sessions.h"
#include "sim/faults/newer_version.h"
#include "sim/judges/probe.h"

namespace quorate::sim {

WatchedReplica::WatchedReplica(Machine& machine, KeyspaceId group, NodeId member, Checks& checks,
                               ReadJudge& reads)
    : machine_(&machine), group_(group), member_(member), checks_(&checks), reads_(&reads) {
  machine.host(group, *this);
}

// Its protocol.

template <class Told, class Settings, class Make>
auto WatchedReplica::probed(const Settings& settings, Recovered recovered, const Witness& witness,
                            const Make& make) {
  made_ = Made{recovered, settings.initial};
  auto inner = make(settings, std::move(recovered));
  // A newer release can add nothing to Byzantine messages: replicas drop padded ones.
  if constexpr (std::is_same_v<Told, replicated_log::Event>) {
    if (runs_newer()) inner = std::make_unique<NewerVersion>(std::move(inner));
  }
  auto probe =
      std::make_unique<ProbeOf<Told>>(member_, std::move(inner), settings, witness, *checks_, *reads_);
  probe_ = probe.get();
  return probe;
}

Descriptor WatchedReplica::watched(Descriptor protocol, Find find) {
  const Witness* witness = protocol.witness;
  if (protocol.make_byzantine) {
    protocol.make_byzantine = [find = std::move(find), make = protocol.make_byzantine, witness](
                                  const byzantine_log::Settings& settings,
                                  Recovered recovered) -> std::unique_ptr<byzantine_log::Protocol> {
      return find(settings.self).probed<byzantine_log::Event>(settings, std::move(recovered), *witness, make);
    };
  } else {
    protocol.make = [find = std::move(find), make = protocol.make, witness](
                        const replicated_log::Settings& settings,
                        Recovered recovered) -> std::unique_ptr<replicated_log::Protocol> {
      return find(settings.self)
          .probed<replicated_log::Event>(settings, std::move(recovered), *witness, make);
    };
  }
  return protocol;
}

// While a protocol is made, the replica can not be asked for its generation yet.
void WatchedReplica::judge_protocol() {
  const auto made = std::exchange(made_, std::nullopt);
  if (made) checks_->runs(member_, replica().generation().number, made->from, made->initial);
  if (!made) probe_ = nullptr;  // it has no vote in a Byzantine generation
  earlier_tickets_ = submitted_;
}

void WatchedReplica::generation_changed(KeyspaceId /*keyspace*/) {
  judge_protocol();
  checks_->went_on_from(member_, replica().generation_begins());
}

// Starting and stopping.

void WatchedReplica::recovered(KeyspaceId /*keyspace*/, const Recovered& log, Index applied) {
  submitted_ = {};
  seen_applied_ = {};
  grounds_ = {};
  logged_ = log.snapshot ? log.snapshot->index : Index();
  checks_->started(member_, log, applied);
}

void WatchedReplica::opened(node::Keyspace& keyspace) {
  keyspace_ = &keyspace;
  if (replica().generation_begins() > logged_) checks_->went_on_from(member_, replica().generation_begins());
  judge_protocol();
}

void WatchedReplica::stopped() { keyspace_ = nullptr; }

// Frames and writes.

ReadJudge::Stamp WatchedReplica::tells(NodeId to, const Bytes& frame) {
  checks_->sends(member_, to, frame);
  return reads_->stamp(member_, to, machine_->alarms().now());
}

void WatchedReplica::durable(Ticket upto) {
  if (upto <= earlier_tickets_ || probe_ == nullptr || !is_open()) return;
  const Ticket own(upto.value - earlier_tickets_.value);
  checks_->durable(member_, own);  // in front of what waits for it
  probe_->durable(machine_->alarms().now(), own);
}

// A received state is about to take the place of its own. A Byzantine protocol hears of that later, or never.
void WatchedReplica::flush_ended() {
  checks_->restores_soon(member_, arriving_);
  checks_->state_durable(member_, arriving_);
}

// What is judged after each turn, and at the end.

bool WatchedReplica::has_news() {
  return is_open() && (probe_ == nullptr || probe_->stepped() || replica().applied() != seen_applied_);
}

void WatchedReplica::turned() {
  if (auto broken = replica().check_invariants())
    checks_->fail("invariant", fmt::format("node {}: {}", member_.value, *broken));
  const Index index = replica().applied();
  if (index != seen_applied_ && replica().settled()) {
    seen_applied_ = index;
    const auto sessions = codec::encode(replica::read_sessions(replica().engine()));
    if (machine_->dead()) return;
    checks_->applied(member_, index, replica().model().digest(), sessions);
    applied();
  }
  judge_removed();
}

// Whom it would refuse as a peer, and be it itself.
void WatchedReplica::judge_removed() {
  const Grounds now{replica().applied(), replica().membership_index(), replica().departed().size(),
                    replica().rejoining()};
  if (std::exchange(grounds_, now) == now) return;
  // In the midst of a command, what was applied in front of it does not show yet.
  const Index most = replica().settled() ? now.applied : replica().committed();
  for (const NodeId former : replica().departed()) {
    if (replica().removed(former)) checks_->takes_for_removed(member_, former, now.applied, most);
  }
}

void WatchedReplica::judge_final_state(const WorkloadModel& model) {
  checks_->final_state(member_, replica().applied());
  must_know_as_removed();
  must_be_whole(model);
}

// But who has a part until a change is in force, which for a log filled slot by slot takes more slots. Nor
// does anybody know while the log ends with a change that is not applied.
void WatchedReplica::must_know_as_removed() {
  const auto status = replica().status();
  if (replica().rejoining() || status.membership_index > replica().applied()) return;
  for (const NodeId other : checks_->former_members()) {
    if (status.membership.find(other) == nullptr && !replica().removed(other))
      checks_->fail("removal",
                    fmt::format("node {} does not know that node {} is removed", member_.value, other.value));
  }
}

// Its rows are those of its digest.
void WatchedReplica::must_be_whole(const WorkloadModel& model) {
  const auto fresh = model.create();
  if (const auto inspection = fresh->inspection()) {
    if (const auto flaw = storage::inspect(*replica().engine().snapshot(), *inspection))
      checks_->fail("whole states", fmt::format("node {}: {}", member_.value, *flaw));
  }
  fresh->open(replica().engine());
  if (fresh->digest() != replica().model().digest())
    checks_->fail("whole states",
                  fmt::format("node {} holds other rows than its digest is of", member_.value));
}

}  // namespace quorate::sim
