#include "sim/faults/disk_strikes.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

namespace {
using Survival = storage::MemoryDisk::Survival;
using DiskFault = storage::MemoryDisk::FaultKind;

// Up to where a file was written: most of a preallocated one is empty.
std::uint64_t written(std::string_view contents) {
  const std::size_t last = contents.find_last_not_of('\0');
  return last == std::string_view::npos ? 1 : last + 1;
}

// What is wrong with a disk, its power supply often is, too: soon behind the fault, where a restart relies on
// what it finds.
void power_fails_next(FaultyDrive& drive, DiskFaults::Armed& fault, Rng& rng) {
  fault.struck = [&drive, struck = std::move(fault.struck), number = fault.number, skip = rng.below(6)] {
    struck();
    drive.faults().arm({.kind = DiskFault::power_cut, .skip = skip, .number = number});
  };
}

}  // namespace

void DiskStrikes::strike(std::uint32_t number, Machine& machine, Duration down, Rng& rng) {
  const Fault& fault = (*plan_)[number];
  FaultyDrive& drive = faulty_drive(machine);
  DiskFaults::Armed armed{.number = number, .struck = [this, number] { plan_->took_effect(number); }};
  // One that waits for its effect begins again soon: the node is back before that.
  const auto restart = [&] {
    supervisor_->stop(machine, Survival::cached, "killed",
                      fault.insists ? rng.between(Duration(1ms), Duration(20ms)) : down);
  };
  const auto distance = [&rng] {
    return rng.chance(0.5) ? 512 * rng.between(1, 40) : rng.between(1, 20'000);
  };
  switch (fault.kind) {
    case FaultKind::power_cut:
      armed.kind = DiskFault::power_cut;
      armed.skip = rng.below(6);
      break;
    case FaultKind::full_disk:
      armed.kind = DiskFault::full;
      armed.lasting = true;
      break;
    case FaultKind::io_error: {
      using enum DiskFaults::Armed::Where;
      static constexpr DiskFaults::Armed::Where places[] = {writes, writes, writes, directory,
                                                            names,  names,  reads,  anywhere};
      armed.kind = DiskFault::io_error;
      armed.lasting = fault.intensity < 0.3;
      armed.where = places[rng.below(std::size(places))];
      if (!armed.lasting && armed.where != directory) armed.skip = rng.below(6);
      // A log is read at a start only, and has little to do with names but then.
      const bool at_start = armed.where == reads || armed.where == names || armed.where == anywhere;
      if (at_start && (fault.insists || rng.chance(0.7))) restart();
      break;
    }
    case FaultKind::failed_directory_sync:
      armed.kind = DiskFault::failed_sync;
      armed.where = DiskFaults::Armed::Where::directory;
      if (fault.insists || rng.chance(0.5)) restart();
      if (rng.chance(0.5)) power_fails_next(drive, armed, rng);
      break;
    case FaultKind::failed_sync:
      armed.kind = DiskFault::failed_sync;
      armed.skip = rng.below(3);
      break;
    case FaultKind::misdirected_write:
      armed.kind = DiskFault::misdirected;
      armed.skip = rng.below(6);
      armed.detail = (distance() + 511) / 512 * 512;  // disks write whole sectors
      break;
    case FaultKind::lost_write:
      armed.kind = DiskFault::lost;
      armed.skip = rng.below(6);
      break;
    case FaultKind::misdirected_read:
    case FaultKind::stale_read:
      restart();
      armed.kind = fault.kind == FaultKind::stale_read ? DiskFault::stale : DiskFault::misdirected;
      armed.where = DiskFaults::Armed::Where::reads;
      armed.skip = rng.below(8);
      armed.detail = distance();
      break;
    default: return damage_at_rest(number, machine, down, rng);
  }
  drive.faults().arm(std::move(armed));
}

void DiskStrikes::damage_at_rest(std::uint32_t number, Machine& machine, Duration down, Rng& rng) {
  const Fault& fault = (*plan_)[number];
  FaultyDrive& drive = faulty_drive(machine);
  if (fault.kind == FaultKind::bit_flip && !fault.insists && machine.up() && rng.chance(0.3)) {
    const std::uint64_t skip = rng.below(6);
    return drive.faults().arm({.kind = DiskFault::flipped,
                               .skip = skip,
                               .detail = rng.next(),
                               .number = number,
                               .struck = [this, number] { plan_->took_effect(number); }});
  }
  // Of the state's files, where nobody but the process itself reads it. (Drawn apart, so that the other
  // numbers of a seed stay what they were.)
  Rng apart(fault.seed ^ 0x5354'4154'45);
  if (fault.kind == FaultKind::bit_flip && targets_->bounds().rots_states && apart.chance(0.4) &&
      drive.damage_state(targets_->draw_state(machine, fault), apart))
    return plan_->took_effect(number);
  supervisor_->stop(machine, Survival::cached, "killed", down);
  if (fault.kind == FaultKind::lost_file && rng.chance(0.3)) {  // the state's directory
    drive.lose_state(targets_->draw_state(machine, fault));
    return plan_->took_effect(number);
  }
  auto files = drive.disk().list();
  if (!files || files->empty()) return;
  const std::string name = (*files)[rng.below(files->size())];
  if (fault.kind == FaultKind::lost_file) {
    drive.faults().lies().lost_file(name);
    if (!drive.disk().remove(name) || !drive.disk().sync_directory()) return;
  } else if (const auto size = drive.disk().contents(name).size(); size != 0) {
    // Most of a preallocated file is empty: aim at its front as often as anywhere.
    std::uint64_t reach = rng.chance(0.7) ? std::min<std::uint64_t>(size, 3000) : size;
    if (targets_->bounds().sure_damage) reach = written(drive.disk().contents(name));
    const std::uint64_t offset = rng.below(reach);
    Lies& lies = drive.faults().lies();
    if (fault.kind == FaultKind::unreadable_sector) {
      lies.told(Lies::Kind::unreadable);
      drive.disk().spoil(name, offset);
    } else if (fault.kind == FaultKind::misread_sector) {
      lies.told(Lies::Kind::misplaced);
      drive.disk().spoil(name, offset, rng.below(reach));
    } else {
      lies.told(Lies::Kind::flip);
      drive.disk().flip_bit(name, offset, static_cast<unsigned>(rng.below(8)));
    }
  } else {
    return;
  }
  plan_->took_effect(number);
}

}  // namespace quorate::sim
