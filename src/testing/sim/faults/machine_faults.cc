#include "sim/faults/machine_faults.h"

namespace quorate::sim {

namespace {

// Done to what lies on the disk, whether a process runs or not.
bool strikes_at_rest(FaultKind kind) {
  return kind == FaultKind::bit_flip || kind == FaultKind::lost_file || kind == FaultKind::misdirected_read ||
         kind == FaultKind::stale_read || kind == FaultKind::misread_sector ||
         kind == FaultKind::unreadable_sector;
}

// Takes effect later than it begins: at an access to the disk, if there is one.
bool strikes_at_access(FaultKind kind) {
  return kind >= FaultKind::power_cut && kind <= FaultKind::unreadable_sector &&
         kind != FaultKind::restart_all && kind != FaultKind::slow_disk;
}

// The node stands still because it has much to do, and tells its peers first.
void work_long(Machine& machine, Rng& rng) {
  machine.node().begin_turn();
  machine.node().weigh(node::Busy::many_bytes + rng.below(node::Busy::many_bytes));
}

}  // namespace

Machine* MachineFaults::any_that_runs(Rng& rng) const {
  Machine* chosen = nullptr;
  std::uint32_t seen = 0;
  for (const auto& machine : kernel_->machines) {
    if (machine->up() && !machine->halted() && rng.below(++seen) == 0) chosen = machine.get();
  }
  return chosen;
}

void MachineFaults::begin(std::uint32_t number, Rng& rng) {
  const Fault& fault = (*plan_)[number];
  if (fault.kind == FaultKind::restart_all) return restart_all(number, rng);
  const Duration lasts = fault.insists ? usual_length(fault.kind, rng) : fault.until - fault.from;
  const bool few =
      destructive(fault.kind) || (fault.kind == FaultKind::crash && targets_->bounds().few_crash);
  Machine* machine = few ? targets_->any_victim(rng) : any_that_runs(rng);
  if (machine == nullptr || machine->gone()) return;
  if ((!machine->up() || machine->halted()) && !strikes_at_rest(fault.kind)) return;
  plan_->course(number).machine = machine;
  if (!strikes_at_access(fault.kind)) plan_->took_effect(number);
  strike(number, *machine, lasts, rng);
}

void MachineFaults::strike(std::uint32_t number, Machine& machine, Duration lasts, Rng& rng) {
  const auto lose_power = [&](Drive::Survival survival) {
    supervisor_->stop(machine, survival, "power loss", lasts);
  };
  const std::int64_t most = targets_->bounds().drift_ppm;
  switch ((*plan_)[number].kind) {
    case FaultKind::pause:
      if (plan_->varies(number, 0.3) && !machine.paused()) work_long(machine, rng);
      return machine.pause();
    case FaultKind::drift: return machine.alarms().set_speed(rng.chance(0.5) ? most : -most);
    case FaultKind::wild_clock:
      // A slow leader believes in its lease too long; fast followers elect another too early.
      return machine.alarms().set_speed(rng.chance(0.5)
                                            ? static_cast<std::int64_t>(rng.between(20'000, 2'000'000))
                                            : -static_cast<std::int64_t>(rng.between(20'000, 950'000)));
    case FaultKind::clock_jump: return machine.jump(rng.between(Duration(1ms), Duration(1s)));
    case FaultKind::kill: return supervisor_->stop(machine, Drive::Survival::cached, "killed", lasts);
    case FaultKind::power_loss:
      return lose_power(rng.chance(0.8) ? Drive::Survival::any : Drive::Survival::none);
    case FaultKind::crash:
      return targets_->dooms(number, machine) ? void() : lose_power(Drive::Survival::any);
    case FaultKind::stop: return targets_->dooms(number, machine) ? void() : supervisor_->lose(machine);
    case FaultKind::stall: return machine.stall(true);
    case FaultKind::torn_write: return lose_power(Drive::Survival::torn);
    case FaultKind::reordered_writes: return lose_power(Drive::Survival::reordered);
    case FaultKind::version_skew: return change_release(machine, true, rng);
    case FaultKind::slow_disk:
      plan_->course(number).everywhere = rng.chance(0.4);  // nodes may share what is behind their disks
      return slow_down(number, true);
    default: return disks_.strike(number, machine, lasts, rng);
  }
}

void MachineFaults::end(std::uint32_t number) {
  const Fault& fault = (*plan_)[number];
  Machine* machine = plan_->course(number).machine;
  if (machine == nullptr) return;
  Rng rng(fault.seed + 1);
  switch (fault.kind) {
    case FaultKind::pause: return machine->resume();
    case FaultKind::stall: return machine->stall(false);
    case FaultKind::slow_disk: return slow_down(number, false);
    case FaultKind::full_disk:
    case FaultKind::io_error:
    case FaultKind::failed_sync:
    case FaultKind::failed_directory_sync: return faulty_drive(*machine).faults().disarm(number);
    case FaultKind::wild_clock: return machine->alarms().set_speed(0);
    case FaultKind::version_skew: return change_release(*machine, false, rng);
    default: return;
  }
}

void MachineFaults::restart_all(std::uint32_t number, Rng& rng) {
  plan_->took_effect(number);
  // One that takes longer leaves the others time to go on before all are back.
  const bool late = (*plan_)[number].insists;
  const std::uint64_t count = kernel_->machines.size();
  const std::uint64_t last = late ? rng.below(count) : count;
  for (const auto& machine : kernel_->machines) {
    const Duration longest = !late ? 300ms : machine->slot() == last ? 1200ms : 60ms;
    supervisor_->stop(*machine, Drive::Survival::any, "power loss", rng.between(Duration(1ms), longest));
  }
}

void MachineFaults::slow_down(std::uint32_t number, bool on) {
  const Plan::Course& course = plan_->course(number);
  const Duration mean = Duration(1ms) + Duration(static_cast<std::int64_t>((*plan_)[number].intensity * 2e8));
  for (const auto& machine : kernel_->machines) {
    if (machine.get() != course.machine && !course.everywhere) continue;
    on ? machine->drive().set_sync_time(mean) : machine->drive().sync_as_usual();
  }
}

// The process ends in order, and another release starts on what is there.
void MachineFaults::change_release(Machine& machine, bool newer, Rng& rng) {
  targets_->set_release(machine, newer);
  supervisor_->stop(machine, Drive::Survival::all, newer ? "upgrade" : "downgrade",
                    rng.between(Duration(1ms), Duration(50ms)));
}

}  // namespace quorate::sim
