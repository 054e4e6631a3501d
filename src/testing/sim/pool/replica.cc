#include "sim/pool/replica.h"

#include <utility>

#include "sim/faults/newer_version.h"
#include "sim/pool/scene.h"

namespace quorate::sim::pool {

Replica::Replica(Scene& scene, Resident& resident, KeyspaceId group, NodeId member, Judge::Group& judges)
    : WatchedReplica(resident.machine(), group, member, judges.checks, judges.reads),
      scene_(&scene),
      resident_(&resident),
      judges_(&judges) {}

bool Replica::runs_newer() const { return resident_->runs_newer(); }

void Replica::opened(node::Keyspace& keyspace) {
  unsettled_ = false;
  judges_->homes[id()] = resident_;
  judges_->changed = scene_->kernel.now;
  scene_->judge.opened(*judges_, id(), keyspace.settings().initial, !resident_->is_starting());
  WatchedReplica::opened(keyspace);
}

void Replica::erased(KeyspaceId keyspace) {
  ++scene_->result.erased;
  scene_->judge.erased(*judges_, id());
  stopped();
  machine().evict(keyspace);
}

void Replica::sends_on(KeyspaceId channel, NodeId to, Bytes frame) {
  const auto stamp = resident_->let_pass(*this, to, frame);
  if (stamp) resident_->transmit(channel, to, runs_newer() ? newer::extend_variant(frame) : frame, *stamp);
}

void Replica::misses(std::uint32_t from) {
  scene_->patience.harmed(from, machine().slot(), scene_->kernel.now);
}

void Replica::resumes() { scene_->skeptic.ask_if_deposed(*judges_, *this); }

// Most replicas of a machine have no part in a turn.
void Replica::turned() {
  if (has_news()) WatchedReplica::turned();
  if (!unsettled_ || !is_open()) return;
  const auto status = keyspace().status();
  if (status.membership_index > status.applied || status.rejoining) return;
  unsettled_ = false;
  scene_->judge.members(*judges_, {status.generation.number, status.membership_index}, status.membership);
}

void Replica::leader_changed(KeyspaceId /*keyspace*/, NodeId leader, Epoch /*epoch*/) {
  if (leader != id()) return;
  scene_->judge.elected(*judges_);
  scene_->skeptic.elected(*judges_);
  scene_->reveals(FaultKind::leader_hunt, machine());
}

void Replica::membership_changed(KeyspaceId keyspace, const Membership& membership) {
  WatchedReplica::membership_changed(keyspace, membership);
  judges_->changed = scene_->kernel.now;
  unsettled_ = true;
}

void Replica::generation_changed(KeyspaceId keyspace) {
  WatchedReplica::generation_changed(keyspace);
  judges_->changed = scene_->kernel.now;
  unsettled_ = true;
}

}  // namespace quorate::sim::pool
