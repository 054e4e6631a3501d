// What a reader of a snapshot can tell of this model without opening it.
#pragma once

#include <cstdint>
#include <string_view>

#include "storage/engine.h"

namespace quorate::models::ethereum {

// Every ledger has such a row, and no state of another model.
[[nodiscard]] bool is_mark(storage::Table table, std::string_view key);

struct Extent {
  std::uint64_t last_block = 0;
  std::uint64_t transactions = 0;
};
[[nodiscard]] Extent extent_of(const storage::Reader& meta);  // which holds at least that row

}  // namespace quorate::models::ethereum
