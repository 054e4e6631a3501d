// What a data model, or a protocol without a log, tells the shared code about its backups.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "backup/stream.h"

namespace quorate::backup {

using Progress = std::function<void(std::uint64_t bytes)>;  // is told how much of a file has been read
using State = std::shared_ptr<const storage::Reader>;
using RowCounts = std::array<std::uint64_t, storage::table_count>;

struct Summary {
  std::int64_t revision = 0;
  std::uint64_t keys = 0;
};

// Every model keeps its counters in this table, which is small.
inline constexpr storage::Table summary_table{6};

struct Format {
  // Recognises a row that no other format has. This tells the model of a file without a label.
  bool (*marks)(storage::Table table, std::string_view key) = nullptr;
  // `small` holds the rows of summary_table.
  Summary (*summary)(storage::Engine& small, const RowCounts& rows) = nullptr;
  // The content of the file for a state that no node is serving. Null: the rows of the state as they are.
  StreamPtr (*content)(State state, std::unique_ptr<storage::Inspection> inspection) = nullptr;

  // Only for protocols without a log.
  std::unique_ptr<storage::Inspection> (*inspection)() = nullptr;  // judges the rows of a file
  // Fills an empty state from a file, and returns the number of rows.
  std::expected<std::uint64_t, std::string> (*restore)(const std::string& file, storage::Engine& state,
                                                       const Progress& progress) = nullptr;
};

}  // namespace quorate::backup
