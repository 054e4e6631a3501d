// Keeps the rows that were read by key in memory, in front of an engine.
//
// A model reads a row before it replaces it. RocksDB's block cache serves that badly: each flush adds a file
// to search, and each compaction throws the cached blocks away. Puts change the rows of this cache, so a row
// stays valid across both. Rows that are only written, such as history, never enter it.
//
// A row that is put again and again is held back: the engine gets only its last value, before the next
// cursor, snapshot or flush. So a busy row costs one lookup, not one here and one in the engine.
#pragma once

#include <cstdint>
#include <memory>

#include "storage/engine.h"

namespace quorate::storage {

// The cache takes up to about `bytes`. Cursors and snapshots read `engine`, and miss no put.
[[nodiscard]] std::unique_ptr<Engine> with_row_cache(std::unique_ptr<Engine> engine, std::uint64_t bytes);

}  // namespace quorate::storage
