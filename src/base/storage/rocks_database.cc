#include "storage/rocks_database.h"

#include <algorithm>
#include <bit>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include <rocksdb/sst_file_writer.h>

#include "storage/prefetch.h"

namespace quorate::storage::rocks {
namespace {

namespace fs = std::filesystem;

// Flushes of scattered keys overlap the whole table, so a compaction rewrites all of it. A large table waits
// until its new files hold about as many rows as it has. The bound is for scans, which seek in every file.
void pace_compactions(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, std::uint64_t flushed_rows) {
  constexpr std::uint64_t least_rows = 10'000;  // compactions after smaller flushes cost little
  std::uint64_t rows = 0;
  if (flushed_rows < least_rows ||
      !db.GetIntProperty(family, rocksdb::DB::Properties::kEstimateNumKeys, &rows))
    return;
  const auto files = static_cast<int>(std::bit_ceil(std::clamp<std::uint64_t>(rows / flushed_rows, 4, 16)));
  if (files == db.GetOptions(family).level0_file_num_compaction_trigger) return;
  db.SetOptions(family, {{"level0_file_num_compaction_trigger", std::to_string(files)}})
      .PermitUncheckedError();
}

// The newest rows of `table` as a sorted file at `path`; false if there are none.
IoResult<bool> write_file(const Database& database, Table table, const std::string& path,
                          std::span<const std::shared_ptr<const Memtable>> memtables) {
  const auto rows = newest_rows(memtables, table);
  if (rows.empty()) return false;
  auto* family = database.family(table);
  // Keys that come in order, like history's, make files that do not overlap: a lookup goes to one of them
  // anyway.
  const bool no_filter =
      std::ranges::all_of(memtables, [table](const auto& memtable) { return memtable->ascending(table); });
  // The database's way of writing files: handed to the disk a piece at a time, beside the log's flushes.
  const rocksdb::EnvOptions files(database.db->GetDBOptions());
  rocksdb::SstFileWriter file(files, database.db->GetOptions(family), family, true,
                              rocksdb::Env::IOPriority::IO_TOTAL, no_filter);
  auto status = file.Open(path);
  for (std::size_t i = 0; i < rows.size() && status.ok(); ++i) {
    constexpr std::size_t ahead = 4;
    if (i + 2 * ahead < rows.size()) {
      __builtin_prefetch(&rows[i + 2 * ahead]->key);
      __builtin_prefetch(&rows[i + 2 * ahead]->erased);
      prefetch_text(rows[i + ahead]->key);
      prefetch_text(rows[i + ahead]->value.view());
    }
    const auto* row = rows[i];
    status = row->erased ? file.Delete(slice(row->key)) : file.Put(slice(row->key), slice(row->value.view()));
  }
  if (status.ok()) status = file.Finish();
  if (!status.ok()) return std::unexpected(io_error("write", path, status));
  if (!no_filter) pace_compactions(*database.db, family, rows.size());
  return true;
}

}  // namespace

IoError Database::error(const char* operation, const rocksdb::Status& status) const {
  const auto cause = troubles->cause(status);
  mark(path, cause);
  auto error = io_error(operation, path, cause);
  if (cause != status) error.what += " (" + status.ToString() + ")";
  return error;
}

void stop(const std::string& path, const rocksdb::Status& status) {
  mark(path, status);
  std::fprintf(stderr, "quorate: state in %s: %s. The node stops; nothing acknowledged is lost.\n",
               path.c_str(), status.ToString().c_str());
  std::abort();
}

void Database::stop(const rocksdb::Status& status) const {
  if (unreadable) {
    mark(path, status);
    unreadable("state in " + path + ": " + status.ToString());
  }
  rocks::stop(path, status);
}

Database::~Database() {
  if (!db) return;
  for (auto* family : families) {
    if (family != nullptr) db->DestroyColumnFamilyHandle(family);
  }
  if (retired) db->SetDBOptions({{"avoid_flush_during_shutdown", "true"}}).PermitUncheckedError();
  // Closing flushes what is still in memory, so that an orderly restart has nothing to replay.
  db->Close().PermitUncheckedError();
  db.reset();
  std::error_code ignored;
  if (retired) fs::remove_all(path, ignored);  // a leftover is dropped by the next start
}

bool Database::get(const rocksdb::ReadOptions& options, Table table, std::string_view key,
                   std::string& value) const {
  rocksdb::PinnableSlice found(&value);
  const auto status = db->Get(options, family(table), slice(key), &found);
  if (status.IsNotFound()) return false;
  if (!status.ok()) stop(status);
  if (found.IsPinned()) value.assign(found.data(), found.size());
  return true;
}

IoResult<void> Database::merge(std::span<const std::shared_ptr<const Memtable>> memtables) const {
  if (auto sound = recover(); !sound) return sound;
  const std::string incoming = path + "/incoming";
  std::error_code failed;
  fs::remove_all(incoming, failed);  // what a crash left
  fs::create_directory(incoming, failed);
  if (failed) return std::unexpected(io_error("mkdir", incoming, failed));
  auto taken = take_in(incoming, memtables);
  if (!taken) fs::remove_all(incoming, failed);  // on a full disk, half of it must not take the rest
  return taken;
}

IoResult<void> Database::take_in(const std::string& incoming,
                                 std::span<const std::shared_ptr<const Memtable>> memtables) const {
  std::vector<rocksdb::IngestExternalFileArg> files;
  for (std::size_t i = 0; i < table_count; ++i) {
    const std::string name = incoming + "/table" + std::to_string(i) + ".sst";
    auto written = write_file(*this, static_cast<Table>(i), name, memtables);
    if (!written) return std::unexpected(written.error());
    if (!*written) continue;
    rocksdb::IngestExternalFileArg file;
    file.column_family = family(static_cast<Table>(i));
    file.external_files = {name};
    file.options.move_files = true;
    file.options.write_global_seqno = false;
    files.push_back(std::move(file));
  }
  if (files.empty()) return {};
  if (const auto status = db->IngestExternalFiles(files); !status.ok())
    return std::unexpected(error("take in", status));
  return {};
}

// After an error in the background RocksDB compacts no more until it is told to go on; it refuses to where
// rows may be lost. Rows that are taken in would not ask.
IoResult<void> Database::recover() const {
  if (!troubles->any()) return {};
  if (const auto status = db->Resume(); !status.ok()) return std::unexpected(error("compact", status));
  troubles->over();
  return {};
}

}  // namespace quorate::storage::rocks
