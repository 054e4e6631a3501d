#include "sim/pool/harm.h"

#include <algorithm>

#include <fmt/format.h>

#include "registry/registry.h"
#include "sim/kernel/draw.h"

namespace quorate::sim::pool {

void Harm::strike() {
  if (healed_) return;
  Rng& rng = scene_->rng;
  scene_->in(exponential(rng, scene_->plot.large ? 200ms : 900ms), [this] { strike(); });
  Resident* victim = scene_->any_that_runs();
  if (victim == nullptr) return;
  Machine& machine = victim->machine();
  const Duration lasts = log_uniform(rng, 20ms, 10s);
  switch (rng.below(12)) {
    case 0:
    case 1:
    case 2: return crash(*victim, lasts);
    case 3:
    case 4:
    case 5: return cut(*victim, lasts);
    case 6: return spoil_network(lasts / 3);
    case 7:
      scene_->say(fmt::format("n{} pauses", victim->id().value));
      machine.pause();
      return scene_->in(lasts, [&machine] { machine.resume(); });
    case 8:
      scene_->say(fmt::format("n{}'s disk stalls", victim->id().value));
      machine.stall(true);
      return scene_->in(lasts / 2, [&machine] { machine.stall(false); });
    case 9: return stop_a_replica(*victim);
    case 10: return lose(*victim);
    default:
      if (!rng.chance(scene_->plot.large ? 0.02 : 0.3)) return;
      for (const auto& each : scene_->residents) crash(*each, log_uniform(rng, 20ms, 1s));
  }
}

void Harm::crash(Resident& victim, Duration lasts) {
  if (!victim.machine().up()) return;
  victim.stop("crash");
  scene_->in(lasts, [&victim] { victim.start(); });
}

// One node from all, half from half, or only what one node sends or gets.
void Harm::cut(const Resident& victim, Duration lasts) {
  const std::uint32_t slot = victim.machine().slot();
  const std::uint64_t sides = scene_->rng.next();
  const std::uint64_t kind = scene_->rng.below(4);
  const std::uint64_t name = ++walls_;
  scene_->say(fmt::format("wall {} of kind {} at n{} for {} ms", name, kind, slot + 1, lasts / 1ms));
  scene_->kernel.network.build(name, [=](std::uint32_t from, std::uint32_t to) {
    if (kind == 0) return ((sides >> (from % 64) ^ sides >> (to % 64)) & 1U) != 0;
    return (kind != 1 && from == slot) || (kind != 2 && to == slot);
  });
  scene_->in(lasts, [this, name] { scene_->kernel.network.pull_down(name); });
}

void Harm::spoil_network(Duration lasts) {
  scene_->say(fmt::format("the network is bad for {} ms", lasts / 1ms));
  Network::Conditions& now = scene_->kernel.network.conditions();
  now.loss = 0.15;
  now.duplication = now.stragglers = 0.03;
  now.reordering = 0.2;
  scene_->in(lasts, [this] { scene_->kernel.network.conditions() = scene_->kernel.network.usual(); });
}

// As a replica does that finds itself broken. Its data is whole, so it works again after a restart.
void Harm::stop_a_replica(Resident& victim) {
  std::vector<node::Keyspace*> open;
  for (const auto& [serial, row] : victim.pool().atlas().keyspaces()) {
    node::Keyspace* keyspace = victim.pool().replica(serial);
    if (keyspace != nullptr && (keyspace->seated() || !row.pinned))
      open.push_back(keyspace);  // else the node halts
  }
  if (open.empty()) return;
  node::Keyspace& keyspace = *scene_->one_of(open);
  victim.has_stopped_replica = true;
  victim.machine().node().fail(keyspace, "keyspace '" + keyspace.name() + "' " + Resident::told_to_stop);
}

// A replica that has stopped may be replaced, and for that time its keyspace has only two.
bool Harm::can_bear_a_loss() const {
  const cluster::Atlas* atlas = scene_->newest_atlas();
  if (lost_ || !scene_->plot.sturdy || !operators_->has_set_up() || !operators_->may_spare_one())
    return false;
  return std::ranges::all_of(atlas->keyspaces(), [this](const auto& each) {
    return each.second.count(cluster::Stage::voting) >= 3 &&
           scene_->judge.members_of(each.second.spec.name).voters().size() >= 3;
  });
}

// The whole machine, or one state. Where that is the state of the file's keyspace, the node repairs its log.
void Harm::lose(Resident& victim) {
  if (!can_bear_a_loss()) return;
  lost_ = true;
  operators_->spared(victim.id());
  victim.stop("it loses data");
  const auto states = victim.drive().states_held().value();
  if (states.empty() || scene_->rng.chance(0.4)) return victim.write_off();
  const std::string state = scene_->rng.chance(0.4) ? states.back() : scene_->one_of(states);
  scene_->say(fmt::format("n{} loses the state {}", victim.id().value, state));
  victim.drive().lose_state(state);
  victim.may_refuse =
      state == file_keyspace && std::ranges::any_of(scene_->plot.protocols, [](const auto& name) {
        return (*registry::find(name))->rejoin == nullptr;
      });
  scene_->in(log_uniform(scene_->rng, 20ms, 3s), [&victim] { victim.start(); });
}

// A replica that has stopped and can not be replaced needs a restart of its node.
void Harm::heal() {
  healed_ = true;
  scene_->say("all heals");
  scene_->kernel.network.heal();
  for (std::uint64_t name = 1; name <= walls_; ++name) scene_->kernel.network.pull_down(name);
  for (const auto& each : scene_->residents) {
    each->machine().resume();
    each->machine().stall(false);
    if (each->machine().up() && each->has_stopped_replica) each->stop("restart");
    each->start();
  }
}

}  // namespace quorate::sim::pool
