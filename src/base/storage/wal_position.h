// How far a log has come. Its batches are numbered over all segments, and no repair lowers that number.
#pragma once

#include <cstdint>

#include "storage/wal.h"

namespace quorate::storage {

// Returns the number of the last durable batch of a log that Wal::open() has made. Any thread may call it.
[[nodiscard]] std::uint64_t last_durable_batch(const Wal& log);

}  // namespace quorate::storage
