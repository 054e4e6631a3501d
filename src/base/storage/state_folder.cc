#include "storage/state_folder.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <utility>

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <unistd.h>

#include "storage/posix_disk.h"
#include "storage/rocks_database.h"
#include "storage/rocks_options.h"
#include "storage/rocks_room.h"
#include "storage/row_cache.h"

namespace quorate::storage {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view live_prefix = "live-";
constexpr const char* damaged_name = "damaged";

std::string live_name(std::uint64_t generation) {
  return std::string(live_prefix) + std::to_string(generation);
}

// 0 where the name is not that of a live state.
std::uint64_t generation_of(std::string_view name) {
  if (!name.starts_with(live_prefix)) return 0;
  const auto digits = name.substr(live_prefix.size());
  std::uint64_t generation = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), generation);
  return error == std::errc() && end == digits.data() + digits.size() ? generation : 0;
}

// Whether anything was ever flushed to the database in this directory. What can not be looked at may hold
// much.
bool holds_tables(const std::string& path) {
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    if (it->path().extension() == ".sst") return true;
  }
  return static_cast<bool>(error);
}

// The part of a cache that holds blocks, indexes and filters. Single rows get the rest. A small cache is
// all blocks: without its indexes in memory, every read of a large state would be slow.
std::uint64_t block_bytes(std::uint64_t cache_bytes) {
  return std::clamp<std::uint64_t>(32U << 20U, cache_bytes / 4, cache_bytes);
}

std::string family_name(std::size_t table) {
  return table == 0 ? rocksdb::kDefaultColumnFamilyName : "table" + std::to_string(table);
}

}  // namespace

std::shared_ptr<SharedCache> make_shared_cache(std::uint64_t bytes) {
  return std::make_shared<SharedCache>(rocksdb::NewLRUCache(block_bytes(bytes)),
                                       std::make_shared<RowBudget>(bytes - block_bytes(bytes)));
}

StateFolder::StateFolder(std::string path, RocksConfig config, BeforeStep before_step)
    : path_(std::move(path)),
      config_(std::move(config)),
      before_step_(std::move(before_step)),
      room_(std::make_shared<rocks::Room>(config_.room_left ? config_.room_left
                                                            : rocks::all_but(config_.spare_bytes))),
      cache_(config_.shared_cache) {}

bool StateFolder::has(const std::string& name) const {
  std::error_code error;
  return fs::exists(at(name), error) || static_cast<bool>(error);
}

std::uint64_t StateFolder::room_for(const std::string& name) const { return room_->left(at(name)); }

IoResult<void> StateFolder::step(std::string_view name) const {
  return before_step_ ? before_step_(name) : IoResult<void>();
}

// An empty cache takes more memory than a small state, so it is made for the first database.
std::shared_ptr<SharedCache> StateFolder::cache() {
  const std::lock_guard lock(mutex_);
  if (!cache_) cache_ = make_shared_cache(config_.cache_bytes);
  return cache_;
}

std::unique_ptr<Engine> StateFolder::cached(std::unique_ptr<Engine> engine) {
  if (config_.shared_cache) return with_row_cache(std::move(engine), config_.shared_cache->rows);
  return with_row_cache(std::move(engine), config_.cache_bytes - block_bytes(config_.cache_bytes));
}

std::shared_ptr<rocks::Database> StateFolder::opened_at(const std::string& name) {
  const std::lock_guard lock(mutex_);
  std::erase_if(opened_, [](const auto& database) { return database.expired(); });
  for (const auto& weak : opened_) {
    if (auto database = weak.lock(); database && database->path == at(name)) return database;
  }
  return nullptr;
}

// The live state is the one of the highest generation; another becomes it by one renaming, which a crash
// either did or did not do. Older ones are left over from a crash, unless they are still being read.
IoResult<std::uint64_t> StateFolder::newest_generation() {
  std::error_code error;
  fs::create_directories(path_, error);
  if (error) return std::unexpected(rocks::io_error("mkdir", path_, error));
  std::vector<std::uint64_t> found;
  for (fs::directory_iterator it(path_, error), end; !error && it != end; it.increment(error)) {
    if (const auto generation = generation_of(it->path().filename().string()); generation != 0)
      found.push_back(generation);
  }
  if (error) return std::unexpected(rocks::io_error("list", path_, error));
  const std::uint64_t newest = found.empty() ? 1 : std::ranges::max(found);
  // The process may have died before the newest had its name for good: only then may the others go.
  if (found.size() > 1) {
    if (auto synced = sync(); !synced) return std::unexpected(synced.error());
  }
  for (const auto generation : found) {
    if (generation == newest || opened_at(live_name(generation))) continue;
    if (auto gone = remove(live_name(generation)); !gone) return std::unexpected(gone.error());
  }
  return newest;
}

IoResult<std::string> StateFolder::settle() {
  const std::lock_guard lock(naming_);
  const auto newest = newest_generation();
  if (!newest) return std::unexpected(newest.error());
  return live_name(*newest);
}

// Tables are column families. Those that are missing are made together: one by one each would write the
// options of all anew, which takes longer than all the rest of a first start.
IoResult<std::unique_ptr<BaseEngine>> StateFolder::open_database(const std::string& name) {
  if (auto taken = step("open"); !taken) return std::unexpected(taken.error());
  if (std::error_code ignored; fs::is_regular_file(at(name), ignored)) {
    return std::unexpected(
        IoError{IoErrorKind::failed, "open " + at(name) + ": it is a small state's file, not a database"});
  }
  auto database = std::make_shared<rocks::Database>();
  database->path = at(name);
  database->room = room_;
  database->troubles = std::make_shared<rocks::Troubles>(name != staging);
  database->unreadable = config_.unreadable;
  if (auto sound = rocks::not_marked(database->path); !sound) return std::unexpected(sound.error());
  const auto options = rocks::table_options(config_, cache()->blocks);
  auto settings = [this] {
    const std::lock_guard lock(mutex_);
    return rocks::database_options(config_, *room_);
  }();
  // What is staged is whole by its last flush, or of no use; closing it must not fill the disk.
  settings.avoid_flush_during_shutdown = name == staging;
  settings.listeners.push_back(database->troubles);
  std::vector<std::string> known;
  const auto listed = rocksdb::DB::ListColumnFamilies(settings, database->path, &known);
  const std::size_t made = listed.ok() ? std::min(known.size(), table_count) : 1;
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  for (std::size_t i = 0; i < made; ++i) families.emplace_back(family_name(i), options);
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* db = nullptr;
  auto status = rocksdb::DB::Open(settings, database->path, families, &handles, &db);
  if (!status.ok()) return std::unexpected(rocks::io_error("open", database->path, status));
  database->db.reset(db);
  std::ranges::copy(handles, database->families.begin());
  if (made < table_count) {
    std::vector<std::string> missing;
    for (std::size_t i = made; i < table_count; ++i) missing.push_back(family_name(i));
    status = db->CreateColumnFamilies(options, missing, &handles);
    std::ranges::copy(handles, database->families.begin() + static_cast<std::ptrdiff_t>(made));
    if (!status.ok()) return std::unexpected(rocks::io_error("open", database->path, status));
  }
  if (auto sound = rocks::readable_again(database->path, *db); !sound) return std::unexpected(sound.error());
  {
    const std::lock_guard lock(mutex_);
    opened_.push_back(database);
  }
  if (auto synced = sync(); !synced) return std::unexpected(synced.error());
  return rocks::engine_of(std::move(database));
}

IoResult<std::unique_ptr<Engine>> StateFolder::open_live_database(const std::string& name) {
  auto base = open_database(name);
  if (!base) return std::unexpected(base.error());
  return cached(std::make_unique<LayeredEngine>(std::move(*base)));
}

IoResult<std::string> StateFolder::make_live(const std::string& name) {
  const std::lock_guard lock(naming_);
  const auto newest = newest_generation();
  if (!newest) return std::unexpected(newest.error());
  const auto old = opened_at(live_name(*newest));
  if ((old && old->engine_open) || opened_at(name))
    return std::unexpected(IoError{IoErrorKind::failed, "promote " + at(name) + ": an engine is still open"});
  if (auto moved = rename(name, live_name(*newest + 1)); !moved) return std::unexpected(moved.error());
  if (old) {
    old->retired = true;
  } else {
    (void)remove(live_name(*newest));  // a leftover is dropped by the next open
  }
  return live_name(*newest + 1);
}

IoResult<void> StateFolder::promote(const std::string& name) {
  if (!has(name))
    return std::unexpected(IoError{IoErrorKind::not_found, "promote " + at(name) + ": no received snapshot"});
  if (auto live = make_live(name); !live) return std::unexpected(live.error());
  return {};
}

void StateFolder::discard_staging() const {
  (void)remove(staging);
  (void)remove(small_staging);
}

// What an interrupted repair made anew, into which nothing was flushed yet, must not take the place of what
// that repair had set aside: of that the operator may still save something.
IoResult<void> StateFolder::set_aside_live() {
  const auto live = settle();
  if (!live) return std::unexpected(live.error());
  if (!has(*live)) return {};
  if (has(damaged_name) && !holds_tables(at(*live))) return remove(*live);
  if (auto gone = remove(damaged_name); !gone) return gone;
  return rename(*live, damaged_name);
}

// The draft's name must not begin with "live-": such a name says that there is a state.
IoResult<void> StateFolder::replace_file(const std::string& name, std::string_view content) {
  const std::string draft = name == small_staging ? "next-staging" : "next-live";
  auto done = step("write");
  if (done) done = write_durably(at(draft), content);
  if (done) done = rename(draft, name);
  if (!done) (void)remove(draft);  // on a full disk, half of it must not take the rest
  return done;
}

IoResult<void> StateFolder::rename(const std::string& from, const std::string& to) {
  if (auto taken = step("rename"); !taken) return taken;
  if (auto rooted = take_root(); !rooted) return rooted;
  std::error_code error;
  fs::rename(at(from), at(to), error);
  if (error) return std::unexpected(rocks::io_error("rename", at(from), error));
  return sync();
}

IoResult<void> StateFolder::remove(const std::string& name) const {
  if (!has(name)) return {};
  if (auto taken = step("remove"); !taken) return taken;
  std::error_code error;
  fs::remove_all(at(name), error);
  if (error) return std::unexpected(rocks::io_error("remove", at(name), error));
  return {};
}

IoResult<void> StateFolder::sync() const {
  if (auto taken = step("sync"); !taken) return taken;
  return sync_directory_at(path_);
}

// The folder, and the one of all states above it, were made without a sync. Their names must be durable
// before a state in them counts. We made nothing in a directory that we may not read and write.
IoResult<void> StateFolder::take_root() {
  if (rooted_) return {};
  for (const char* above : {"..", "../.."}) {
    if (::access(at(above).c_str(), R_OK | W_OK) != 0) continue;
    if (auto synced = sync_directory_at(at(above)); !synced) return synced;
  }
  rooted_ = true;
  return {};
}

}  // namespace quorate::storage
