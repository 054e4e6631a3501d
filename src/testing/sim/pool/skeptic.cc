#include "sim/pool/skeptic.h"

#include <fmt/format.h>

#include "sim/kernel/draw.h"
#include "sim/pool/scene.h"

namespace quorate::sim::pool {

void Skeptic::look_in(Duration wait, Judge::Group& group, unsigned times) {
  scene_->in(wait, [this, &group, times] {
    bool found = false;
    for (const auto& [member, resident] : group.homes)
      found |= ask_if_deposed(group, resident->replica(member));
    if (found && times > 1) look_in(log_uniform(scene_->rng, 200us, 60ms), group, times - 1);
  });
}

bool Skeptic::ask_if_deposed(Judge::Group& group, Replica& replica) {
  Machine& machine = replica.machine();
  if (!replica.is_open() || machine.paused() || machine.halted()) return false;
  node::Keyspace& keyspace = replica.keyspace();
  Checks& checks = group.checks;
  const bool deposed =
      keyspace.generation().number < checks.generation() || keyspace.epoch() < checks.latest_epoch();
  if (keyspace.leader() != replica.id() || !deposed) return false;
  ++scene_->result.doubted;
  const auto judge = [&checks, id = replica.id(),
                      least = checks.last_committed()](const replica::Outcome<Index>& served) {
    if (served && *served < least)
      checks.fail("fresh reads",
                  fmt::format("{:x} serves a read at index {}, but {} was committed when it came", id.value,
                              served->value, least.value));
  };
  if (scene_->leases) keyspace.read(replicated_log::ReadMode::lease, judge);
  keyspace.read(replicated_log::ReadMode::quorum, judge);
  machine.settle();
  return true;
}

}  // namespace quorate::sim::pool
