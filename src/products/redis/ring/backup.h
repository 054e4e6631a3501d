// All keys of a ring as one file (storage/backup.h), and back. The keys are read page by page, so a backup is
// no picture of one moment.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "redis/ring/walker.h"
#include "storage/backup.h"

namespace quorate::eventual {

class Backup {
 public:
  // Nothing: too few members have answered.
  using Piece = std::move_only_function<void(std::optional<std::string>)>;

  // `complete`: it has every write that was acknowledged before it began. Else one owner of each key will do.
  Backup(Walker& walker, bool complete);
  void next(Piece done);  // one at a time; `done` is dropped if this goes first
  [[nodiscard]] bool done() const { return writer_.done(); }

 private:
  class Rows;
  using Values = std::map<std::string, Value>;

  void read(int times, std::uint64_t end, Values values, Piece done);
  [[nodiscard]] std::string write(Values values, std::uint64_t end);

  Walker* walker_;
  bool complete_;
  bool may_retry_ = false;
  std::shared_ptr<Rows> rows_;
  storage::BackupWriter writer_;
  std::uint64_t place_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

[[nodiscard]] bool marks_backup(storage::Table table, std::string_view key);  // no other model has this row
[[nodiscard]] std::unique_ptr<storage::Inspection> inspection_of_backup();
// The rows of a backup with the keys that one member's state holds. Its cursors only go forward from the
// start.
[[nodiscard]] std::shared_ptr<const storage::Reader> rows_to_save(
    std::shared_ptr<const storage::Reader> state);
// Into an empty state. Every founder gets all keys, and hands off those that it does not own. Tells how many
// there are. `progress` is told how many bytes have been read.
[[nodiscard]] std::expected<std::uint64_t, std::string> restore(
    const std::string& file, storage::Engine& state, const std::function<void(std::uint64_t)>& progress);

}  // namespace quorate::eventual
