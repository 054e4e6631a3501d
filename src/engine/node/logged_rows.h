// The log of a Stateful (stateful.h), as the node replays it after a crash and as tools read it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/codec.h"
#include "core/entry.h"
#include "storage/engine.h"

namespace quorate::node {

// An entry of the log is a list of these.
struct LoggedRow {
  storage::Table table{};
  bool erase = false;
  Bytes key;
  Bytes value;
};
BOOST_DESCRIBE_STRUCT(LoggedRow, (), (table, erase, key, value))

// The last entry that the state holds. An engine may flush by itself, so it may be ahead of the log.
inline constexpr const char* written_key = "node/written";

[[nodiscard]] inline Index written_in(const storage::Reader& state) {
  std::string value;
  if (!state.get(storage::Table::system, written_key, value)) return {};
  return codec::decode<Index>(Bytes::adopt(std::move(value))).value_or(Index());
}

// The changes of one entry. Nothing if the entry does not decode.
[[nodiscard]] inline std::optional<storage::Batch> changes_of(const Entry& entry) {
  const auto rows = codec::decode<std::vector<LoggedRow>>(entry.payload);
  if (!rows) return std::nullopt;
  storage::Batch batch;
  for (const LoggedRow& row : *rows)
    batch.changes().push_back({row.table, row.erase, row.key.str(), row.value.str()});
  batch.put(storage::Table::system, written_key, codec::encode(entry.index).str());
  return batch;
}

}  // namespace quorate::node
