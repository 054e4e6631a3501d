// What a reader of a snapshot can tell of this model without opening it.
#pragma once

#include <cstdint>
#include <string_view>

#include "storage/engine.h"

namespace quorate::models::consul {

// Every state of this model has such a row, and no state of another model.
[[nodiscard]] bool is_mark(storage::Table table, std::string_view key);
[[nodiscard]] bool is_entry(storage::Table table);  // its rows are the keys
// `meta` holds at least the rows of table 6.
[[nodiscard]] std::uint64_t index_in(const storage::Reader& meta);

}  // namespace quorate::models::consul
