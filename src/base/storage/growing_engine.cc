#include "storage/growing_engine.h"

#include <cstdlib>
#include <mutex>
#include <type_traits>
#include <utility>
#include <vector>

#include "storage/layered_engine.h"

namespace quorate::storage {
namespace {

using Lease = GrowingHome::Lease;
using Changes = std::span<const std::shared_ptr<const Memtable>>;

IoResult<void> still_wanted(const Lease& lease) {
  if (!lease.dropped) return {};
  return std::unexpected(
      IoError{IoErrorKind::failed, "write " + lease.folder->at(lease.name) + ": the state was discarded"});
}

// What is flushed: a small state, and from some merge on a database.
class GrowingBase final : public BaseEngine {
 public:
  GrowingBase(std::shared_ptr<Lease> lease, SmallState::Shared state)
      : lease_(std::move(lease)), state_(std::move(state)) {}

  [[nodiscard]] bool grown() const { return grown_.load(std::memory_order_acquire); }

  bool get(Table table, std::string_view key, std::string& value) const override {
    const auto state = small();
    return state ? state->get(table, key, value) : database_->get(table, key, value);
  }
  [[nodiscard]] std::unique_ptr<Cursor> cursor(Table table) const override {
    const auto state = small();
    return state ? state->cursor(table) : database_->cursor(table);
  }
  [[nodiscard]] std::shared_ptr<const Reader> snapshot() const override {
    if (auto state = small()) return state;
    return database_->snapshot();
  }
  [[nodiscard]] std::uint64_t bytes_on_disk() const override {
    const auto state = small();
    return state ? state->file().size() : database_->bytes_on_disk();
  }
  [[nodiscard]] std::uint64_t bytes_in_use() const override {
    const auto state = small();
    return state ? state->file().size() : database_->bytes_in_use();
  }
  [[nodiscard]] std::uint64_t bytes_unflushed() const override {
    return grown() ? database_->bytes_unflushed() : 0;
  }
  [[nodiscard]] Compaction compaction() override {
    if (grown()) return database_->compaction();
    return [](std::atomic<bool>&) { return IoResult<void>(); };  // the file holds nothing that was erased
  }

  [[nodiscard]] IoResult<void> merge(Changes changes) override {
    const auto state = small();
    if (!state) return database_->merge(changes);
    if (auto wanted = still_wanted(*lease_); !wanted) return wanted;
    if (changes.empty()) return {};
    auto next = file_is_live_ ? state->with(changes, small_state_bytes) : nullptr;
    if (!next) return grow(*state, changes);
    StateFolder& folder = *lease_->folder;
    if (lease_->name == StateFolder::small_staging && folder.room_for(lease_->name) <= next->file().size()) {
      return std::unexpected(IoError{
          IoErrorKind::full, "write " + folder.at(lease_->name) + ": what is left is kept for the log"});
    }
    if (auto written = folder.replace_file(lease_->name, next->file()); !written) return written;
    const std::lock_guard lock(mutex_);
    state_ = std::move(next);
    return {};
  }

 private:
  // A layered engine writes its base by merge() alone.
  void put(Table /*table*/, std::string_view /*key*/, Bytes /*value*/) override { std::abort(); }
  void erase(Table /*table*/, std::string_view /*key*/) override { std::abort(); }
  [[nodiscard]] FlushJob begin_flush() override { std::abort(); }

  // Null when it has grown.
  [[nodiscard]] SmallState::Shared small() const {
    if (grown()) return nullptr;
    const std::lock_guard lock(mutex_);
    return state_;
  }

  // The database is filled beside the file and becomes the next generation, as a received state does.
  IoResult<void> grow(const SmallState& state, Changes changes) {
    StateFolder& folder = *lease_->folder;
    const auto filled = fill(state, changes);
    if (filled) file_is_live_ = false;
    const auto live = filled ? folder.make_live(growing_name) : std::unexpected(filled.error());
    if (!live) {
      (void)folder.remove(growing_name);  // on a full disk, half of it must not take the rest
      return std::unexpected(live.error());
    }
    auto opened = folder.open_database(*live);
    if (!opened) return std::unexpected(opened.error());
    database_ = std::move(*opened);
    const std::lock_guard lock(mutex_);
    state_ = nullptr;
    grown_.store(true, std::memory_order_release);
    return {};
  }

  IoResult<void> fill(const SmallState& state, Changes changes) const {
    StateFolder& folder = *lease_->folder;
    if (auto gone = folder.remove(growing_name); !gone) return gone;
    const auto database = folder.open_database(growing_name);
    if (!database) return std::unexpected(database.error());
    std::vector<std::shared_ptr<const Memtable>> all{state.as_memtable()};
    all.insert(all.end(), changes.begin(), changes.end());
    if (auto taken = folder.step("fill"); !taken) return taken;
    return (*database)->merge(all);
  }

  std::shared_ptr<Lease> lease_;
  mutable std::mutex mutex_;  // of state_
  SmallState::Shared state_;
  std::unique_ptr<BaseEngine> database_;  // read only by who has seen that state_ is gone
  std::atomic<bool> grown_{false};
  // A move that failed late may have left a newer generation. Then no flush may go to the file any more, even
  // if the state has shrunk.
  bool file_is_live_ = true;
};

// A keyspace may sleep for good after a flush, so the flush itself frees the layers that it has written. That
// takes a lock. The first write after the move ends this, and puts a row cache in front.
class GrowingEngine final : public Engine {
 public:
  GrowingEngine(const std::shared_ptr<Lease>& lease, SmallState::Shared state)
      : folder_(lease->folder), base_(std::make_shared<GrowingBase>(lease, std::move(state))) {
    small_->engine = std::make_unique<LayeredEngine>(base_);
  }

  bool get(Table table, std::string_view key, std::string& value) const override {
    return on_engine([&](Engine& engine) { return engine.get(table, key, value); });
  }
  [[nodiscard]] std::unique_ptr<Cursor> cursor(Table table) const override {
    if (large_) return large_->cursor(table);
    const std::lock_guard lock(small_->mutex);
    return small_->engine->lasting_cursor(table);
  }
  void put(Table table, std::string_view key, Bytes value) override {
    notice_move();
    on_engine([&](Engine& engine) { engine.put(table, key, std::move(value)); });
  }
  void erase(Table table, std::string_view key) override {
    notice_move();
    on_engine([&](Engine& engine) { engine.erase(table, key); });
  }
  void prefetch(Table table, std::span<const std::string_view> keys) const override {
    if (large_) large_->prefetch(table, keys);
  }
  [[nodiscard]] FlushJob begin_flush() override {
    if (large_) return large_->begin_flush();
    const std::lock_guard lock(small_->mutex);
    return [small = small_, flush = small_->engine->begin_flush()]() mutable {
      auto flushed = flush();
      std::vector<std::shared_ptr<const void>> layers;  // are freed behind the lock
      const std::lock_guard taking(small->mutex);
      if (small->engine) layers = small->engine->take_flushed();
      return flushed;
    };
  }
  [[nodiscard]] std::shared_ptr<const Reader> snapshot() const override {
    return on_engine([](Engine& engine) { return engine.snapshot(); });
  }
  [[nodiscard]] std::uint64_t bytes_on_disk() const override { return base_->bytes_on_disk(); }
  [[nodiscard]] std::uint64_t bytes_in_use() const override {
    return on_engine([](Engine& engine) { return engine.bytes_in_use(); });
  }
  // The flush of any change writes the whole of a small state.
  [[nodiscard]] std::uint64_t bytes_unflushed() const override {
    const std::uint64_t changed = on_engine([](Engine& engine) { return engine.bytes_unflushed(); });
    return changed == 0 || base_->grown() ? changed : changed + base_->bytes_on_disk();
  }
  [[nodiscard]] Compaction compaction() override { return base_->compaction(); }

 private:
  struct Small {
    std::mutex mutex;
    std::unique_ptr<LayeredEngine> engine;
  };

  template <class Work>
  std::invoke_result_t<Work, Engine&> on_engine(Work work) const {
    if (large_) return work(*large_);
    const std::lock_guard lock(small_->mutex);
    return work(*small_->engine);
  }

  void notice_move() {
    if (large_ || !base_->grown()) return;
    const std::lock_guard lock(small_->mutex);
    large_ = folder_->cached(std::move(small_->engine));
  }

  std::shared_ptr<StateFolder> folder_;
  std::shared_ptr<GrowingBase> base_;
  std::shared_ptr<Small> small_ = std::make_shared<Small>();
  std::unique_ptr<Engine> large_;
};

// It counts what is written, and moves before that can be too much for the file.
class GrowingStaging final : public Engine {
 public:
  GrowingStaging(std::shared_ptr<Lease> lease, const SmallState::Shared& state)
      : lease_(std::move(lease)),
        engine_(std::make_unique<LayeredEngine>(std::make_shared<GrowingBase>(lease_, state))),
        written_(state->file().size()) {}

  bool get(Table table, std::string_view key, std::string& value) const override {
    return engine_->get(table, key, value);
  }
  [[nodiscard]] std::unique_ptr<Cursor> cursor(Table table) const override { return engine_->cursor(table); }
  void put(Table table, std::string_view key, Bytes value) override {
    if (takes(row_bytes(key, value.view()))) engine_->put(table, key, std::move(value));
  }
  void erase(Table table, std::string_view key) override {
    if (takes(row_bytes(key, {}))) engine_->erase(table, key);
  }
  void write(const Batch& batch) override {
    std::uint64_t bytes = 0;
    for (const auto& change : batch.changes()) bytes += row_bytes(change.key, change.value);
    if (takes(bytes)) engine_->write(batch);
  }
  [[nodiscard]] std::optional<IoError> failure() const override {
    return failed_ ? failed_ : engine_->failure();
  }

  // The file holds the last flush until the database holds a later one.
  [[nodiscard]] FlushJob begin_flush() override {
    if (failed_) return [error = *failed_]() -> IoResult<void> { return std::unexpected(error); };
    if (!grown_) return engine_->begin_flush();
    return [lease = lease_, flush = engine_->begin_flush()]() mutable {
      auto done = still_wanted(*lease);
      if (done) done = flush();
      if (done) done = lease->folder->remove(lease->name);
      if (done) done = lease->folder->sync();
      return done;
    };
  }
  [[nodiscard]] std::shared_ptr<const Reader> snapshot() const override { return engine_->snapshot(); }
  [[nodiscard]] std::uint64_t bytes_on_disk() const override { return engine_->bytes_on_disk(); }
  [[nodiscard]] std::uint64_t bytes_in_use() const override { return engine_->bytes_in_use(); }
  [[nodiscard]] std::uint64_t bytes_unflushed() const override {
    return grown_ ? engine_->bytes_unflushed() : written_;
  }
  [[nodiscard]] Compaction compaction() override { return engine_->compaction(); }

 private:
  static std::uint64_t row_bytes(std::string_view key, std::string_view value) {
    return SmallState::row_header_bytes + key.size() + value.size();
  }

  bool takes(std::uint64_t bytes) {
    written_ += bytes;
    if (!grown_ && !failed_ && written_ > small_state_bytes) {
      if (auto moved = grow(); !moved) failed_ = moved.error();
    }
    return !failed_;
  }

  IoResult<void> grow() {
    if (auto wanted = still_wanted(*lease_); !wanted) return wanted;
    if (auto gone = lease_->folder->remove(StateFolder::staging); !gone) return gone;
    auto database = lease_->folder->open_database(StateFolder::staging);
    if (!database) return std::unexpected(database.error());
    Batch all;
    for (std::size_t i = 0; i < table_count; ++i) {
      const auto table = static_cast<Table>(i);
      const auto row = engine_->cursor(table);
      for (row->seek(""); row->valid(); row->next())
        all.put(table, std::string(row->key()), std::string(row->value()));
    }
    (*database)->write(all);
    engine_ = std::move(*database);
    grown_ = true;
    return {};
  }

  std::shared_ptr<Lease> lease_;
  std::unique_ptr<Engine> engine_;
  std::uint64_t written_;  // the file would be no longer than this
  bool grown_ = false;
  std::optional<IoError> failed_;
};

}  // namespace

std::unique_ptr<Engine> growing_live_engine(const std::shared_ptr<Lease>& lease, SmallState::Shared state) {
  return std::make_unique<GrowingEngine>(lease, std::move(state));
}

std::unique_ptr<Engine> growing_staging_engine(const std::shared_ptr<Lease>& lease,
                                               SmallState::Shared state) {
  return std::make_unique<GrowingStaging>(lease, state);
}

}  // namespace quorate::storage
