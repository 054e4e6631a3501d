// An open RocksDB database, as engines, snapshots and cursors share it.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>

#include "storage/disk.h"
#include "storage/engine.h"
#include "storage/memtable.h"
#include "storage/rocks_room.h"
#include "storage/rocks_trouble.h"

namespace quorate::storage {
class BaseEngine;
}

namespace quorate::storage::rocks {

inline rocksdb::Slice slice(std::string_view text) { return {text.data(), text.size()}; }
inline std::string_view view(const rocksdb::Slice& text) { return {text.data(), text.size()}; }

// State that can not be read or written leaves nothing safe to do; the log on disk is the way back.
[[noreturn]] void stop(const std::string& path, const rocksdb::Status& status);

// How everything is read. No range of rows is ever deleted as such. To look for that all the same is not only
// in vain: RocksDB 7.8 then forgets the error of a file whose first block can not be read, or, going
// backward, whose last, and the scan ends there as if there were no more rows (LevelIterator,
// MergingIterator; mended in 8.7).
[[nodiscard]] inline rocksdb::ReadOptions reading(const rocksdb::Snapshot* snapshot = nullptr) {
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;
  options.snapshot = snapshot;
  return options;
}

// Open as long as any of its holders. A retired one is read by those who began before another state took its
// place, and goes with the last of them.
struct Database {
  std::string path;
  std::shared_ptr<Room> room;
  std::shared_ptr<Troubles> troubles = std::make_shared<Troubles>(false);
  std::function<void(const std::string& what)> unreadable;  // RocksConfig has it
  std::unique_ptr<rocksdb::DB> db;
  std::array<rocksdb::ColumnFamilyHandle*, table_count> families{};
  std::atomic<bool> engine_open{false};
  std::atomic<bool> retired{false};

  Database() = default;
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;
  ~Database();

  [[nodiscard]] rocksdb::ColumnFamilyHandle* family(Table table) const {
    return families.at(static_cast<std::size_t>(table));
  }
  bool get(const rocksdb::ReadOptions& options, Table table, std::string_view key, std::string& value) const;

  // Why a call gave this status. Where rows may be lost, the next opening will know.
  [[nodiscard]] IoError error(const char* operation, const rocksdb::Status& status) const;
  // As rocks::stop, unless `unreadable` takes over.
  [[noreturn]] void stop(const rocksdb::Status& status) const;

  // Writes the rows to sorted files, one per table, and takes these in with one atomic change of the
  // manifest: neither log nor memtable of the database see them.
  [[nodiscard]] IoResult<void> merge(std::span<const std::shared_ptr<const Memtable>> memtables) const;

 private:
  [[nodiscard]] IoResult<void> recover() const;
  [[nodiscard]] IoResult<void> take_in(const std::string& incoming,
                                       std::span<const std::shared_ptr<const Memtable>> memtables) const;
};

[[nodiscard]] std::unique_ptr<BaseEngine> engine_of(std::shared_ptr<Database> database);

}  // namespace quorate::storage::rocks
