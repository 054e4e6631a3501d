#include "sim/pool/harm.h"

#include <algorithm>
#include <utility>

#include "sim/kernel/draw.h"

namespace quorate::sim::pool {

// Operators change the members anyway. The other ambushes need to know the one leader of a run.
FaultSet known_faults() {
  using enum FaultKind;
  FaultSet kinds = FaultSet::usual();
  for (const auto kind :
       {membership, replacement, hold_back, usurper, sleeping_leader, late_bridge, deaf_leader})
    kinds.remove(kind);
  for (const auto kind : {crash, stop, straggler, cut, stall, stopped_replica}) kinds.add(kind);
  return kinds;
}

Harm::Harm(Scene& scene, Operators& operators) : scene_(&scene), operators_(&operators) {
  scene.supervisor = &supervisor_;
  scene.injector = &injector_;
  scene.reveals = [this](FaultKind kind, const Machine& at) { spring(kind, at); };
}

// One plan after the other, each as for a run of one keyspace. Some faults last longer than there: a pool
// takes seconds to give a node up. A large pool has more machines that can fail.
void Harm::plan(Moment from, Moment until) {
  constexpr Duration window = 6s;
  Rng rng = scene_->rng.fork();
  FaultSet allowed = scene_->options.faults;
  // Leases rest on clocks that do not jump.
  scene_->leases = !allowed.has(FaultKind::clock_jump) || rng.chance(0.7);
  if (scene_->leases) allowed.remove(FaultKind::clock_jump);
  scene_->forgetful = allowed.has(FaultKind::loss) && rng.chance(0.5);
  FaultSet of_one = allowed;
  for (const FaultKind kind : allowed.kinds()) {
    if (of_the_network(kind) || kind == FaultKind::restart_all) of_one.remove(kind);
  }
  std::vector<Fault> faults;
  for (Moment at = from; at < until; at += window) {
    for (int layer = 0; layer < (scene_->plot.large ? 3 : 1); ++layer) {
      for (Fault fault : plan_faults(rng, layer == 0 ? allowed : of_one, std::min(window, until - at))) {
        const auto stretch = static_cast<std::int64_t>(rng.chance(0.2) ? rng.between(2, 16) : 1);
        const Duration lasts = (fault.until - fault.from) * stretch;
        fault.from += at;
        fault.until = std::min(fault.from + lasts, until);
        faults.push_back(fault);
      }
    }
  }
  plan_.lay(std::move(faults), std::nullopt);
}

// A replica that has stopped and can not be replaced needs a restart of its node.
void Harm::heal() {
  scene_->say("all heals");
  scene_->forgetful = false;
  injector_.heal();
  for (const auto& each : scene_->residents) {
    if (each->has_stopped_replica) supervisor_.stop(each->machine(), Drive::Survival::cached, "restart", 1ms);
  }
}

// The one loss of data.

// A replica that has stopped may be replaced, and for that time its keyspace has only two.
bool Harm::can_bear_a_loss() const {
  const cluster::Atlas* atlas = scene_->newest_atlas();
  if (atlas == nullptr || !scene_->plot.sturdy || !operators_->has_set_up() || !operators_->may_spare_one() ||
      std::ranges::any_of(scene_->residents, [](const auto& each) { return each->has_stopped_replica; }))
    return false;
  return std::ranges::all_of(atlas->keyspaces(), [this](const auto& each) {
    return each.second.count(cluster::Stage::voting) >= 3 &&
           scene_->judge.voters_of(each.second.spec.name) >= 3;
  });
}

Machine* Harm::any_victim(Rng& /*rng*/) {
  if (scene_->victim == nullptr && can_bear_a_loss()) {
    scene_->victim = scene_->any_that_runs();
    if (scene_->victim != nullptr) operators_->spared(scene_->victim->id());
  }
  return scene_->victim != nullptr ? &scene_->victim->machine() : nullptr;
}

// Where that is the state of the file's keyspace, the node repairs its log.
std::string Harm::draw_state(Machine& machine, const Fault& fault) {
  const auto states = faulty_drive(machine).states_held().value();
  Rng rng(~fault.seed);
  if (states.empty()) return file_keyspace;
  return rng.chance(0.4) ? states.back() : states[rng.below(states.size())];
}

void Harm::set_release(const Machine& machine, bool newer) {
  scene_->residents[machine.slot()]->set_newer(newer);
}

void Harm::fail(const char* property, std::string what) {
  scene_->kernel.verdict.fail(property, std::move(what));
}

// Faults that aim at members.

void Harm::begin(std::uint32_t number, Rng& rng) {
  switch (const FaultKind kind = plan_[number].kind) {
    case FaultKind::stopped_replica: return stop_a_replica(number, rng);
    case FaultKind::transfer: return hand_over(number, rng);
    default: traps_[kind] = number;
  }
}

void Harm::end(std::uint32_t number) {
  std::erase_if(traps_, [number](const auto& trap) { return trap.second == number; });
}

void Harm::spring(FaultKind kind, const Machine& at) {
  const auto trap = traps_.find(kind);
  const bool at_once = kind == FaultKind::crash_after_send;
  if (trap == traps_.end() || !scene_->rng.chance(at_once ? 0.01 : 0.5)) return;
  plan_.go_on(at_once ? Duration(0) : scene_->rng.between(0ms, 4ms), trap->second, at.slot());
  traps_.erase(trap);
}

void Harm::go_on(std::uint32_t number, std::uint32_t slot) {
  if (plan_.over()) return;
  Machine& machine = *scene_->kernel.machines[slot];
  plan_.took_down(number, machine);
  supervisor_.stop(machine, Drive::Survival::none, "power loss", log_uniform(scene_->rng, 1ms, 2s));
}

// As a replica does that finds itself broken. Its data is whole, so it works again after a restart.
void Harm::stop_a_replica(std::uint32_t number, Rng& rng) {
  Resident* at = scene_->victim == nullptr ? scene_->any_that_runs() : nullptr;
  if (at == nullptr) return;
  std::vector<node::Keyspace*> open;
  for (const auto& [serial, row] : at->pool().atlas().keyspaces()) {
    node::Keyspace* keyspace = at->pool().replica(serial);
    if (keyspace != nullptr && (keyspace->seated() || !row.pinned))
      open.push_back(keyspace);  // else the node halts
  }
  if (open.empty()) return;
  node::Keyspace& keyspace = *open[rng.below(open.size())];
  plan_.took_effect(number);
  at->machine().node().fail(keyspace, "keyspace '" + keyspace.name() + "' " + Resident::told_to_stop);
}

void Harm::hand_over(std::uint32_t number, Rng& rng) {
  Resident* at = scene_->any_that_runs();
  if (at == nullptr) return;
  std::vector<std::pair<node::Keyspace*, NodeId>> choices;
  for (const auto& [serial, row] : at->pool().atlas().keyspaces()) {
    node::Keyspace* keyspace = at->pool().replica(serial);
    for (const cluster::Seat& seat : row.seats) {
      if (keyspace != nullptr) choices.emplace_back(keyspace, seat.id);
    }
  }
  if (choices.empty()) return;
  const auto choice = choices[rng.below(choices.size())];
  plan_.took_effect(number);
  choice.first->transfer(choice.second, [this, number, choice](const replica::Outcome<Bytes>& outcome) {
    plan_.ended(number);
    const auto& [keyspace, to] = choice;
    if (outcome)
      scene_->judge.group(keyspace->name()).checks.handed_over(keyspace->self(), to, keyspace->epoch());
  });
  at->machine().settle();
}

}  // namespace quorate::sim::pool
