// All keys of a ring as one file (storage/backup.h), and back. Each key is read as a client would read it, so
// a backup has every write that was acknowledged before it began. It is no picture of one moment.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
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

  explicit Backup(Walker& walker);
  void next(Piece done);  // one at a time; `done` is dropped if this goes first
  [[nodiscard]] bool done() const { return writer_.done(); }

 private:
  class Rows;

  Walker* walker_;
  std::shared_ptr<Rows> rows_;
  storage::BackupWriter writer_;
  std::uint64_t place_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

[[nodiscard]] bool marks_backup(storage::Table table, std::string_view key);  // no other model has this row
// Into an empty state. Every founder gets all keys, and hands off those that it does not own. Tells how many
// there are.
[[nodiscard]] std::expected<std::uint64_t, std::string> restore(const std::string& file,
                                                                storage::Engine& state);

}  // namespace quorate::eventual
