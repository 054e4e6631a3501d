#include "sim/world/aims.h"

namespace quorate::sim {

Aims::Aims(RunState& run, Supervisor& supervisor, Operators& operators, const Victims& victims)
    : run_(&run),
      supervisor_(&supervisor),
      operators_(&operators),
      victims_(&victims),
      ambushes_(run.stage, *this) {
  run.stage.ambushes = &ambushes_;
  run.stage.chunk_sent = [this](std::uint32_t from, std::uint32_t to) { cut_snapshots(from, to); };
}

Targets::Bounds Aims::bounds() const {
  return {.drift_ppm = run_->stage.tuning.drift_ppm,
          .rots_states = !run_->main.companion,
          .sure_damage = run_->options.damaged_majority};
}

Machine* Aims::any_victim(Rng& rng) {
  const Node* victim = victims_->any(*run_, rng);
  return victim != nullptr ? &victim->machine() : nullptr;
}

bool Aims::follows(const Machine& machine) const {
  const NodeId leader = run_->nodes[machine.slot()]->leader();
  return !leader.none() && leader != machine.id();
}

// The first keyspace, or any one of those that this machine has.
std::string Aims::draw_state(Machine& machine, const Fault& fault) {
  return run_->keyspaces[Rng(fault.seed ^ 0x4e45'4949).below(machine.tenants().size())].stage.name;
}

void Aims::begin(std::uint32_t number, Rng& rng) {
  switch (const FaultKind kind = run_->plan[number].kind) {
    case FaultKind::membership: return operators_->change_membership(number, rng);
    case FaultKind::transfer: return operators_->transfer_leadership(number, rng);
    case FaultKind::replacement: return operators_->replace(number);
    case FaultKind::snapshot_cut: snapshot_cuts_.push_back(number); return operators_->bring_newcomer(number);
    default: return ambushes_.begin(number, kind, rng);
  }
}

void Aims::go_on(std::uint32_t number, std::uint32_t slot) {
  if (run_->plan[number].kind == FaultKind::replacement) return operators_->replace(number);
  if (slot == Plan::nobody) return operators_->join(number);
  if (run_->plan.over() || !node(slot).up()) return;
  took_down(number, node(slot));
  supervisor_->stop(node(slot).machine(), Drive::Survival::any, "power loss within a snapshot",
                    run_->rng.between(Duration(1ms), Duration(200ms)));
}

void Aims::end(std::uint32_t number) {
  std::erase(snapshot_cuts_, number);
  if (is_ambush(run_->plan[number].kind)) ambushes_.end(number);
}

// One of the two dies, soon after a chunk was sent.
void Aims::cut_snapshots(std::uint32_t from, std::uint32_t to) {
  Rng& rng = run_->rng;
  if (snapshot_cuts_.empty() || run_->plan.over() || !rng.chance(0.5)) return;
  const std::uint32_t number = snapshot_cuts_.back();
  snapshot_cuts_.pop_back();
  const std::uint32_t whom = rng.chance(0.5) ? from : to;
  if (whom < node_count()) run_->plan.go_on(rng.between(Duration(0), Duration(4ms)), number, whom);
}

void Aims::stop(Node& node, Drive::Survival survival, const char* reason, Duration down) {
  if (!run_->plan.over() && !node.halted()) supervisor_->stop(node.machine(), survival, reason, down);
}

void Aims::burst(Node& at, unsigned commands) {
  if (!run_->plan.over()) run_->main.clients->burst(at, commands);
}

}  // namespace quorate::sim
