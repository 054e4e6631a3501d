#include "sim/faults/supervisor.h"

#include <utility>

#include <fmt/format.h>

namespace quorate::sim {

namespace {

bool has_files(Machine& machine) { return dynamic_cast<FaultyDrive*>(&machine.drive()) != nullptr; }

}  // namespace

void Supervisor::start(Machine& machine) {
  if (machine.up() || !machine.ready()) return;
  const DiskFaults& faults = faulty_drive(machine).faults();
  const std::uint64_t before = faults.operations();
  const auto started = machine.start();
  if (cuts_ != 0 && &machine == &crash_victim() && !recovery_operations_)
    recovery_operations_ = faults.operations() - before;
  started ? plan_->started(machine) : refuses(machine, started.error());
}

void Supervisor::refuses(Machine& machine, const std::string& why) {
  if (Trace* trace = kernel_->trace)
    Trace::Line(*trace, kernel_->now, "refused").field("node", machine.id().value).field("reason", why);
  if (kernel_->narrator) kernel_->narrator(fmt::format("n{} refuses: {}", machine.id().value, why));
  FaultyDrive& drive = faulty_drive(machine);
  const auto drawn =
      drive.faults().struck() && rng_->chance(0.5) ? Drive::Survival::any : Drive::Survival::cached;
  machine.stop(crash_ ? crash_->survival : drawn, "refuses to start");
  constexpr int patience = 4;
  const bool beyond_hope =
      drive.silent_loss() ||
      (drive.faults().lies().damaged() && !drive.faults().armed() && drive.refused_again() == patience);
  if (beyond_hope) {
    if (!drive.silent_loss()) ++refused_;
    if (why.empty()) targets_->fail("refusal", "a node does not say why it does not start");
    return machine.write_off();
  }
  if (!drive.may_refuse())
    return targets_->fail("starts again",
                          fmt::format("node {} refuses to start: {}", machine.id().value, why));
  start_in(50ms, machine);  // its disk is still bad; the operator tries again
}

void Supervisor::start_in(Duration wait, const Machine& machine) {
  kernel_->queue.push(kernel_->now + wait, {EventKind::restart, machine.slot(), 0, 0, {}});
}

void Supervisor::stop(Machine& machine, Drive::Survival survival, const char* reason, Duration down) {
  if (!machine.up()) return;
  plan_->stops(machine);
  machine.stop(survival, reason);
  start_in(down, machine);
}

void Supervisor::lose(Machine& machine) {
  stop(machine, Drive::Survival::none, "the machine is gone", Duration(0));
  machine.write_off();
}

void Supervisor::look() {
  if (!std::exchange(kernel_->halts, false)) return;
  for (const auto& machine : kernel_->machines) {
    if (machine->halted() && machine->up()) look_after(*machine);
  }
}

// A process that stopped itself must have had a reason in its disk.
void Supervisor::look_after(Machine& machine) {
  const std::string reason = machine.halted().value_or("");
  DiskFaults& faults = faulty_drive(machine).faults();
  if (!(faults.struck() || faults.lies().state_lost()) || reason.contains("another key"))
    targets_->fail("no needless stop", fmt::format("node {} stops: {}", machine.id().value, reason));
  // After a failed write the process may be restarted at once, or the machine.
  const auto drawn = rng_->chance(0.5) ? Drive::Survival::any : Drive::Survival::cached;
  stop(machine, crash_ ? crash_->survival : drawn, reason.c_str(),
       rng_->between(Duration(1ms), Duration(200ms)));
}

// What is to work from now on is looked at first.
void Supervisor::read_all_states() {
  for (const auto& machine : kernel_->machines) {
    if (!has_files(*machine) || faulty_drive(*machine).read_all() || !machine->up()) continue;
    faulty_drive(*machine).stop_unreadable();
    look_after(*machine);
  }
}

void Supervisor::bring_all_back() {
  for (const auto& machine : kernel_->machines) {
    if (!crash_ && has_files(*machine)) faulty_drive(*machine).faults().disarm();
    machine->drive().sync_as_usual();
    if (machine->up()) {
      machine->resume();
      if (machine->halted() && machine->up()) look_after(*machine);
    }
    if (!machine->up() && !machine->gone()) start_in(1ms, *machine);
  }
}

void Supervisor::arm_crash() {
  if (crash_) cut_power_at(crash_->operation);
}

// At its so many-th storage operation from now.
void Supervisor::cut_power_at(std::uint64_t operation) {
  if (operation == 0) return;
  const auto struck = [this] {
    if (++cuts_ == 1) cut_power_at(crash_->again);
  };
  faulty_drive(crash_victim())
      .faults()
      .arm({.kind = storage::MemoryDisk::FaultKind::power_cut,
            .skip = operation - 1,
            .number = Plan::nobody,
            .struck = struck});
}

void Supervisor::report(Result& result) const {
  result.storage_operations = faulty_drive(crash_victim()).faults().operations();
  result.recovery_operations = recovery_operations_.value_or(0);
  result.cuts = cuts_;
  result.refused = refused_;
  for (const auto& machine : kernel_->machines)
    result.silent_losses += faulty_drive(*machine).silent_loss() ? 1U : 0U;
}

}  // namespace quorate::sim
