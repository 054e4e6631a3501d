#include "storage/rocks_engine.h"

#include <utility>

#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>

#include "storage/layered_engine.h"
#include "storage/rocks_database.h"
#include "storage/rocks_room.h"
#include "storage/state_folder.h"

namespace quorate::storage {
namespace {

using rocks::Database;
using rocks::slice;
using rocks::view;

class RocksCursor final : public Cursor {
 public:
  RocksCursor(std::shared_ptr<const Database> database, const rocksdb::ReadOptions& options, Table table)
      : database_(std::move(database)), at_(database_->db->NewIterator(options, database_->family(table))) {}

  void seek(std::string_view key) override {
    at_->Seek(slice(key));
    check();
  }
  void seek_last(std::string_view key) override {
    at_->SeekForPrev(slice(key));
    check();
  }
  void next() override {
    at_->Next();
    check();
  }
  void prev() override {
    at_->Prev();
    check();
  }
  [[nodiscard]] bool valid() const override { return at_->Valid(); }
  [[nodiscard]] std::string_view key() const override { return view(at_->key()); }
  [[nodiscard]] std::string_view value() const override { return view(at_->value()); }

 private:
  void check() const {
    if (!at_->Valid() && !at_->status().ok()) database_->stop(at_->status());
  }

  std::shared_ptr<const Database> database_;
  std::unique_ptr<rocksdb::Iterator> at_;
};

class RocksSnapshot final : public Reader {
 public:
  explicit RocksSnapshot(std::shared_ptr<const Database> database)
      : database_(std::move(database)), pinned_(database_->db->GetSnapshot()) {}
  ~RocksSnapshot() override { database_->db->ReleaseSnapshot(pinned_); }

  bool get(Table table, std::string_view key, std::string& value) const override {
    return database_->get(rocks::reading(pinned_), table, key, value);
  }
  [[nodiscard]] std::unique_ptr<Cursor> cursor(Table table) const override {
    auto scan = rocks::reading(pinned_);
    scan.fill_cache = false;  // snapshots are read once, from end to end
    return std::make_unique<RocksCursor>(database_, scan, table);
  }

 private:
  std::shared_ptr<const Database> database_;
  const rocksdb::Snapshot* pinned_;
};

// By itself it is a staging engine; below a LayeredEngine it is written by merge() alone.
class RocksEngine final : public BaseEngine {
 public:
  explicit RocksEngine(std::shared_ptr<Database> database) : database_(std::move(database)) {
    unlogged_.disableWAL = true;
    database_->engine_open = true;
  }
  ~RocksEngine() override { database_->engine_open = false; }

  bool get(Table table, std::string_view key, std::string& value) const override {
    return database_->get(rocks::reading(), table, key, value);
  }
  [[nodiscard]] std::unique_ptr<Cursor> cursor(Table table) const override {
    return std::make_unique<RocksCursor>(database_, rocks::reading(), table);
  }

  void write(const Batch& batch) override {
    rocksdb::WriteBatch changes;
    for (const auto& change : batch.changes()) {
      auto* family = database_->family(change.table);
      note(change.erase ? changes.Delete(family, change.key) : changes.Put(family, change.key, change.value));
    }
    if (failed_.ok()) note(database_->db->Write(unlogged_, &changes));
  }

  void put(Table table, std::string_view key, Bytes value) override {
    note(database_->db->Put(unlogged_, database_->family(table), slice(key), slice(value.view())));
  }
  void erase(Table table, std::string_view key) override {
    note(database_->db->Delete(unlogged_, database_->family(table), slice(key)));
  }
  [[nodiscard]] std::optional<IoError> failure() const override {
    return failed_.ok() ? std::nullopt : std::optional(database_->error("write", failed_));
  }

  [[nodiscard]] FlushJob begin_flush() override {
    return [database = database_, failure = failure()]() -> IoResult<void> {
      if (failure) return std::unexpected(*failure);
      rocksdb::FlushOptions options;
      options.wait = true;
      options.allow_write_stall = true;  // waiting for better times could wait for ever
      const std::vector<rocksdb::ColumnFamilyHandle*> all(database->families.begin(),
                                                          database->families.end());
      if (const auto status = database->db->Flush(options, all); !status.ok())
        return std::unexpected(database->error("flush", status));
      return {};
    };
  }

  [[nodiscard]] IoResult<void> merge(std::span<const std::shared_ptr<const Memtable>> memtables) override {
    return database_->merge(memtables);
  }

  [[nodiscard]] std::shared_ptr<const Reader> snapshot() const override {
    return std::make_shared<RocksSnapshot>(database_);
  }
  [[nodiscard]] std::uint64_t bytes_on_disk() const override {
    return sum(rocksdb::DB::Properties::kTotalSstFilesSize);
  }
  [[nodiscard]] std::uint64_t bytes_in_use() const override {
    return sum(rocksdb::DB::Properties::kEstimateLiveDataSize) +
           sum(rocksdb::DB::Properties::kCurSizeAllMemTables);
  }
  [[nodiscard]] std::uint64_t bytes_unflushed() const override {
    return sum(rocksdb::DB::Properties::kCurSizeAllMemTables);
  }
  [[nodiscard]] Compaction compaction() override {
    return [database = database_](std::atomic<bool>& cancel) -> IoResult<void> {
      const rocks::Room::Asked asked(database->room);
      rocksdb::CompactRangeOptions options;
      options.exclusive_manual_compaction = false;
      options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
      options.canceled = &cancel;
      for (auto* family : database->families) {
        const auto status = database->db->CompactRange(options, family, nullptr, nullptr);
        if (!status.ok()) return std::unexpected(database->error("compact", status));
      }
      return {};
    };
  }

 private:
  void note(const rocksdb::Status& status) {
    if (failed_.ok()) failed_ = status;
  }
  [[nodiscard]] std::uint64_t sum(const std::string& property) const {
    std::uint64_t total = 0;
    for (auto* family : database_->families) {
      std::uint64_t part = 0;
      if (database_->db->GetIntProperty(family, property, &part)) total += part;
    }
    return total;
  }

  std::shared_ptr<Database> database_;
  rocksdb::WriteOptions unlogged_;
  rocksdb::Status failed_;  // the first that was
};

}  // namespace

std::unique_ptr<BaseEngine> rocks::engine_of(std::shared_ptr<Database> database) {
  return std::make_unique<RocksEngine>(std::move(database));
}

RocksHome::RocksHome(std::string path, RocksConfig config)
    : folder_(std::make_unique<StateFolder>(std::move(path), std::move(config))) {}
RocksHome::~RocksHome() = default;

IoResult<std::unique_ptr<Engine>> RocksHome::open_live() {
  const auto live = folder_->settle();
  if (!live) return std::unexpected(live.error());
  return folder_->open_live_database(*live);
}

IoResult<std::unique_ptr<Engine>> RocksHome::create_staging() {
  if (auto settled = folder_->settle(); !settled) return std::unexpected(settled.error());
  discard_staging();
  return folder_->open_database(StateFolder::staging);
}

IoResult<std::unique_ptr<Engine>> RocksHome::open_staging() {
  if (auto settled = folder_->settle(); !settled) return std::unexpected(settled.error());
  if (!folder_->has(StateFolder::staging)) {
    return std::unexpected(IoError{IoErrorKind::not_found,
                                   "open " + folder_->at(StateFolder::staging) + ": no received snapshot"});
  }
  return folder_->open_database(StateFolder::staging);
}

IoResult<void> RocksHome::promote_staging() { return folder_->promote(StateFolder::staging); }
IoResult<void> RocksHome::set_aside_live() { return folder_->set_aside_live(); }
void RocksHome::discard_staging() { folder_->discard_staging(); }

}  // namespace quorate::storage
