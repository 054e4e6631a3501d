// Keeps the rows that were read by key in memory, in front of an engine.
//
// A model reads a row before it replaces it. RocksDB's block cache serves that badly: each flush adds a file
// to search, and each compaction throws the cached blocks away. Puts change the rows of this cache, so a row
// stays valid across both. Rows that are only written, such as history, never enter it.
//
// A row that is put again and again is held back: the engine gets only its last value, before the next
// cursor, snapshot or flush. So a busy row costs one lookup, not one here and one in the engine.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "storage/engine.h"

namespace quorate::storage {

// The cache takes up to about `bytes`. Cursors and snapshots read `engine`, and miss no put.
[[nodiscard]] std::unique_ptr<Engine> with_row_cache(std::unique_ptr<Engine> engine, std::uint64_t bytes);

// The bytes that many row caches, on any threads, may take together.
//
// A cache may hold four times what is still free (the dynamic threshold of Choudhury and Hahne, 1998). So one
// alone gets four fifths, and busy ones come to equal shares. Only its own thread can shrink a cache: one
// that nobody uses keeps what it has, and the others share the rest.
class RowBudget {
 public:
  static constexpr std::uint64_t portion = 64U << 10U;  // what is taken and given back at a time

  explicit RowBudget(std::uint64_t bytes) : free_(bytes) {}

  [[nodiscard]] bool take(std::uint64_t held);  // one more portion, by a cache that holds so much
  [[nodiscard]] bool too_much(std::uint64_t held) const { return held / factor > free(); }
  void give_back(std::uint64_t bytes) { free_.fetch_add(bytes, std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t free() const { return free_.load(std::memory_order_relaxed); }

 private:
  static constexpr std::uint64_t factor = 4;
  std::atomic<std::uint64_t> free_;
};

[[nodiscard]] std::unique_ptr<Engine> with_row_cache(std::unique_ptr<Engine> engine,
                                                     std::shared_ptr<RowBudget> budget);

}  // namespace quorate::storage
