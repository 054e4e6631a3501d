// The state of a keyspace in RocksDB: one column family per table, RocksDB's own log off (the node's
// write-ahead log replays what was not flushed), flushed atomically over all tables.
//
// A read that RocksDB cannot do (damaged file) stops the process with a message: the state in memory could no
// longer be trusted. Errors of opening, of flushing and of writing to a staging engine are values. What is
// found corrupt at work, by a compaction in the background too, is marked by a file, so that the next opening
// fails with `corrupt`; where the disk does not give something, the next opening reads everything.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "storage/engine.h"

namespace quorate::storage {

class StateFolder;

// One cache of blocks and one budget for cached rows, of `bytes` together, for many homes on any threads.
struct SharedCache;
[[nodiscard]] std::shared_ptr<SharedCache> make_shared_cache(std::uint64_t bytes);

struct RocksConfig {
  std::uint64_t cache_bytes = 64U << 20U;         // blocks, indexes and filters; shared by live and staging
  std::uint64_t write_buffer_bytes = 32U << 20U;  // of all tables together; full buffers are flushed
  // What compactions and received states leave free for the log and for flushes, at most a 32nd of the disk.
  // One that is asked for leaves a quarter of it.
  std::uint64_t spare_bytes = 64U << 20U;
  // In place of the above: how many bytes they may still take.
  std::function<std::uint64_t(const std::string& path, bool asked)> room_left;
  // In place of the end of the process, where something can not be read: it must not return.
  std::function<void(const std::string& what)> unreadable = nullptr;
  int open_files = 512;  // kept open at a time; at least 20
  // In place of a cache of its own: `cache_bytes` is then not used.
  std::shared_ptr<SharedCache> shared_cache = nullptr;
};

// Below `path`: live-N/, whose highest N is the live state (older ones are still being read, or left over
// from a crash), staging/ (a received snapshot) and damaged/ (the last that was set aside).
class RocksHome final : public EngineHome {
 public:
  explicit RocksHome(std::string path, RocksConfig config = {});
  ~RocksHome() override;

  [[nodiscard]] IoResult<std::unique_ptr<Engine>> open_live() override;
  [[nodiscard]] IoResult<std::unique_ptr<Engine>> create_staging() override;
  [[nodiscard]] IoResult<std::unique_ptr<Engine>> open_staging() override;
  [[nodiscard]] IoResult<void> promote_staging() override;
  void discard_staging() override;
  [[nodiscard]] IoResult<void> set_aside_live() override;

 private:
  std::unique_ptr<StateFolder> folder_;
};

}  // namespace quorate::storage
