// The rows that a chain has beside those of Ethereum's model (docs/design/formats.md), and how they are
// written.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/codec.h"
#include "ethereum/ledger/abi.h"
#include "ethereum/model/rows.h"
#include "storage/engine.h"

namespace quorate::ledger {

inline constexpr storage::Table own_table{
    7};  // also has the follower's blocks, under the keys of its records
inline constexpr std::uint64_t blocks_in_reach = 256;  // of BLOCKHASH

namespace key {
inline constexpr const char* root = "root";
inline constexpr const char* sum = "sum";
inline constexpr const char* report = "report";
inline constexpr const char* alarm = "alarm";
inline constexpr const char* dismissals = "dismissals";
inline constexpr const char* install = "install";
inline constexpr const char* bodies = "B";
inline constexpr const char* changes = "C";
inline constexpr const char* staged = "S";  // then the table and the key of a row that is not live yet
inline std::string header(std::uint64_t height) { return 'H' + model::sortable(height); }
inline std::string body(std::uint64_t height) { return bodies + model::sortable(height); }
inline std::string changed(std::uint64_t height) { return changes + model::sortable(height); }
}  // namespace key

[[nodiscard]] inline std::string own_row(const storage::Reader& rows, std::string_view key) {  // empty: none
  std::string row;
  return rows.get(own_table, key, row) ? row : std::string();
}

template <class T>
[[nodiscard]] T own_value(const storage::Reader& rows, std::string_view key) {
  return codec::decode<T>(Bytes::adopt(own_row(rows, key))).value_or(T());
}

// Changes that become one atomic write. Cursors do not see them.
class Draft final : public storage::Reader {
 public:
  explicit Draft(const storage::Reader& base) : base_(base) {}

  bool get(storage::Table table, std::string_view key, std::string& value) const override {
    const auto& rows = tables_.at(static_cast<std::size_t>(table));
    const auto own = rows.find(key);
    if (own == rows.end()) return base_.get(table, key, value);
    if (own->second) value = *own->second;
    return own->second.has_value();
  }
  [[nodiscard]] std::unique_ptr<storage::Cursor> cursor(storage::Table table) const override {
    return base_.cursor(table);
  }

  void put(storage::Table table, std::string_view key, std::optional<std::string> value) {  // nothing erases
    bytes_ += key.size() + (value ? value->size() : 0);
    tables_.at(static_cast<std::size_t>(table)).insert_or_assign(std::string(key), std::move(value));
  }
  void erase(storage::Table table, std::string_view key) { put(table, key, std::nullopt); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  [[nodiscard]] storage::Batch take() {
    storage::Batch batch;
    for (std::size_t table = 0; table < tables_.size(); ++table) {
      for (auto& [key, value] : std::exchange(tables_.at(table), {}))
        batch.changes().push_back(
            {static_cast<storage::Table>(table), !value, key, std::move(value).value_or("")});
    }
    bytes_ = 0;
    return batch;
  }

 private:
  const storage::Reader& base_;
  std::array<std::map<std::string, std::optional<std::string>, std::less<>>, storage::table_count> tables_;
  std::size_t bytes_ = 0;
};

}  // namespace quorate::ledger
