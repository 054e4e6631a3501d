// The simulator's state engine: ordered maps in memory, of which a crash keeps what was flushed. A table is
// copied when it is written while a snapshot, a cursor or the flushed state still shares it: cheap for the
// small states of a simulation.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "core/rng.h"
#include "storage/engine.h"

namespace quorate::storage {

class MemoryHome final : public EngineHome {
 public:
  MemoryHome();
  ~MemoryHome() override;

  // The process dies: what was not flushed is forgotten. Engines opened before keep their own memory and
  // touch this home no more.
  void crash();

  // From now on some rows of the live state, side by side as in a block of a file, can not be read. Whoever
  // tries calls `unreadable`, and what it is given is of no use; from then on the state is known to be
  // corrupt. False if nothing was flushed.
  bool damage(Rng& rng, std::function<void()> unreadable);
  bool read_all();  // false if that can not be done, and then it is known

  [[nodiscard]] IoResult<std::unique_ptr<Engine>> open_live() override;
  [[nodiscard]] IoResult<std::unique_ptr<Engine>> create_staging() override;
  [[nodiscard]] IoResult<std::unique_ptr<Engine>> open_staging() override;
  [[nodiscard]] IoResult<void> promote_staging() override;
  void discard_staging() override;
  [[nodiscard]] IoResult<void> set_aside_live() override;

  struct Store;  // one engine's memory
  struct Damage;

 private:
  std::shared_ptr<Store> live_;
  std::shared_ptr<Store> staging_;
};

// An engine of its own, for tests of what stands above.
[[nodiscard]] std::unique_ptr<Engine> make_memory_engine();

}  // namespace quorate::storage
