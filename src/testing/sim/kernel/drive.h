// A machine's disk: the Store of its node, and the end of its log. The machine decides when a sync takes
// place.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "core/rng.h"
#include "node/store.h"
#include "sim/kernel/clock.h"
#include "storage/memory_disk.h"

namespace quorate::sim {

class Machine;

class Drive : public node::Store {
 public:
  using Survival = storage::MemoryDisk::Survival;

  virtual void mount(Machine& /*machine*/) {}
  virtual void starts() {}     // a process begins to read
  virtual void recovered() {}  // and has found all that it needs
  virtual void crash(Rng& rng, Survival survival) = 0;

  // A sync has three moments: it is wanted, it takes what was appended by then, and it is told as done.
  virtual void append(KeyspaceId group, std::vector<Write> writes) = 0;
  [[nodiscard]] virtual std::optional<Duration> until_sync(Rng& rng) = 0;  // none: at the end of the turn
  [[nodiscard]] virtual std::expected<Duration, std::string> sync(Rng& rng) = 0;  // until it is done
  virtual void synced() {}
  [[nodiscard]] virtual storage::Wal::Stats log_stats() const { return {}; }

  // States. The power may go just behind a flush: then it is durable, and fails.
  struct Flushed {
    bool durable = false;
    storage::IoResult<void> told;
  };
  [[nodiscard]] virtual Duration flush_step(Rng& /*rng*/) { return {}; }  // until it is done, and until told
  [[nodiscard]] virtual Flushed flush(storage::Engine::FlushJob job, Rng& /*rng*/) { return {true, job()}; }

  // What a fault does to it.
  virtual void set_sync_time(Duration /*mean*/) {}
  virtual void sync_as_usual() {}
  [[nodiscard]] virtual bool slow() const { return false; }

  [[nodiscard]] std::string directory() const override { return "data"; }
  [[nodiscard]] std::string log_directory() const override { return "data/log"; }
  [[nodiscard]] Told<void> mark_removed() override { return {}; }  // workloads bring removed nodes back
};

}  // namespace quorate::sim
