// The state of a keyspace that costs little while it is small, so that a node can hold thousands.
//
// A small state lives in memory and in one file, which each flush replaces. It holds no descriptor, no thread
// and no cache. The flush that finds it larger than `small_state_bytes` moves it into RocksDB, where it stays
// until a received state takes its place.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "storage/engine.h"
#include "storage/rocks_engine.h"

namespace quorate::storage {

inline constexpr std::uint64_t small_state_bytes = 256U << 10U;  // of its file

class StateFolder;

// The layout below `path` is RocksHome's, but live-N is a file while the state is small, and is missing until
// the first flush. So this opens what RocksHome wrote, and RocksHome refuses a small state.
class GrowingHome final : public EngineHome {
 public:
  // For tests: is told each step that changes the disk before it is taken. An error takes the step's place.
  using BeforeStep = std::function<IoResult<void>(std::string_view step)>;

  explicit GrowingHome(std::string path, RocksConfig config = {}, BeforeStep before_step = nullptr);
  ~GrowingHome() override;

  [[nodiscard]] IoResult<std::unique_ptr<Engine>> open_live() override;
  [[nodiscard]] IoResult<std::unique_ptr<Engine>> create_staging() override;
  [[nodiscard]] IoResult<std::unique_ptr<Engine>> open_staging() override;
  [[nodiscard]] IoResult<void> promote_staging() override;
  void discard_staging() override;
  [[nodiscard]] IoResult<void> set_aside_live() override;

  struct Lease;  // lives as long as an engine that began small, or a flush of it

 private:
  std::shared_ptr<StateFolder> folder_;
  std::weak_ptr<Lease> live_;
  std::weak_ptr<Lease> staging_;
};

}  // namespace quorate::storage
