#include "redis/ring/backup.h"

#include <deque>
#include <utility>

namespace quorate::eventual {
namespace {

constexpr std::string_view backup_mark = "gossip";
constexpr std::uint64_t bytes_between_flushes = 16U << 20U;

using Queue = std::deque<std::pair<std::string, Bytes>>;

// It takes the rows out of the queue as it goes.
class QueueCursor final : public storage::Cursor {
 public:
  explicit QueueCursor(Queue& queue) : queue_(&queue) {}
  void seek(std::string_view /*key*/) override {}
  void seek_last(std::string_view /*key*/) override {}
  void next() override { queue_->pop_front(); }
  void prev() override {}
  [[nodiscard]] bool valid() const override { return !queue_->empty(); }
  [[nodiscard]] std::string_view key() const override { return queue_->front().first; }
  [[nodiscard]] std::string_view value() const override { return queue_->front().second.view(); }

 private:
  Queue* queue_;
};

// Empty if the key has been deleted.
Bytes saved_row(Value value) {
  if (!shape_of(value).kind) return {};
  std::erase_if(value, [](const Cell& cell) { return !cell.live(); });
  for (Cell& cell : value) cell.round = 0;  // the new ring counts its own
  return row_of(value);
}

// Goes over the live keys of a store, each with its whole value.
class LiveCursor final : public storage::Cursor {
 public:
  explicit LiveCursor(Store& store) : store_(&store), stored_(store.cursor()) {}
  void seek(std::string_view key) override { stored_->seek(key), skip_deleted(); }
  void seek_last(std::string_view /*key*/) override {}
  void next() override { stored_->next(), skip_deleted(); }
  void prev() override {}
  [[nodiscard]] bool valid() const override { return stored_->valid(); }
  [[nodiscard]] std::string_view key() const override { return stored_->key(); }
  [[nodiscard]] std::string_view value() const override { return row_.view(); }

 private:
  // A row that does not decode is passed on as it is, so that the inspection finds it.
  void skip_deleted() {
    for (; stored_->valid(); stored_->next()) {
      row_ = store_->get(stored_->key());
      if (auto whole = value_in(row_)) row_ = saved_row(*std::move(whole));
      if (!row_.empty()) return;
    }
  }

  Store* store_;
  std::unique_ptr<storage::Cursor> stored_;
  Bytes row_;
};

class SavedRows final : public storage::Reader {
 public:
  explicit SavedRows(std::shared_ptr<const storage::Reader> state)
      : state_(std::move(state)), store_(*state_, [](const storage::Batch&) {}, 0) {}

  bool get(storage::Table /*table*/, std::string_view /*key*/, std::string& /*value*/) const override {
    return false;
  }
  [[nodiscard]] std::unique_ptr<storage::Cursor> cursor(storage::Table table) const override {
    if (table == table::rows) return std::make_unique<LiveCursor>(store_);
    return std::make_unique<QueueCursor>(table == table::meta ? mark_ : nothing_);
  }

 private:
  std::shared_ptr<const storage::Reader> state_;
  mutable Store store_;
  mutable Queue mark_{{std::string(backup_mark), Bytes()}};
  mutable Queue nothing_;
};

class BackupInspection final : public storage::Inspection {
 public:
  void row(storage::Table table, std::string_view key, std::string_view value) override {
    if (table == table::rows && (key.size() < key_head_bytes || !value_in(Bytes::copy(value)))) ++unreadable_;
  }
  std::optional<std::string> verdict() override {
    if (unreadable_ == 0) return std::nullopt;
    return std::to_string(unreadable_) + " of its rows can not be read";
  }

 private:
  std::uint64_t unreadable_ = 0;
};

}  // namespace

class Backup::Rows final : public storage::Reader {
 public:
  Rows() { of(table::meta).emplace_back(backup_mark, Bytes()); }
  Queue& of(storage::Table table) const { return tables_[static_cast<std::size_t>(table)]; }

  bool get(storage::Table /*table*/, std::string_view /*key*/, std::string& /*value*/) const override {
    return false;
  }
  [[nodiscard]] std::unique_ptr<storage::Cursor> cursor(storage::Table table) const override {
    return std::make_unique<QueueCursor>(of(table));
  }

 private:
  mutable std::array<Queue, storage::table_count> tables_;
};

Backup::Backup(Walker& walker, bool complete)
    : walker_(&walker), complete_(complete), rows_(std::make_shared<Rows>()), writer_(rows_) {}

// A hint may reach the owners after they have answered, and be erased before its keeper answers. The owners
// have it by the second read.
void Backup::next(Piece done) {
  read(complete_ && walker_->may_have_hints() ? 2 : 1, place_count, {}, std::move(done));
}

void Backup::read(int times, std::uint64_t end, Values values, Piece done) {
  const Walker::Page page{.from = place_, .quorum = {.r = 1}, .complete = complete_};
  walker_->read(page,
                [this, alive = std::weak_ptr(alive_), times, end, values = std::move(values),
                 done = std::move(done)](std::span<Access> keys, std::optional<std::uint64_t> next) mutable {
                  if (alive.expired()) return;
                  // A member may have stopped between listing its keys and giving their values.
                  if (!next && std::exchange(may_retry_, false))
                    return read(times, end, std::move(values), std::move(done));
                  if (!next) return done(std::nullopt);
                  may_retry_ = true;
                  end = std::min(end, *next);
                  for (const Access& access : keys) merge(values[access.key], access.seen.value);
                  times > 1 ? read(times - 1, end, std::move(values), std::move(done))
                            : done(write(std::move(values), end));
                });
}

// The writer takes an empty queue for the end of the table. So it gets one row at a time, until the last
// page.
std::string Backup::write(Values values, std::uint64_t end) {
  place_ = end;
  Queue& queue = rows_->of(table::rows);
  for (auto& [key, value] : values) {
    if (place_of(key) >= end) continue;
    if (Bytes row = saved_row(std::move(value)); !row.empty()) queue.emplace_back(key, std::move(row));
  }
  std::string piece;
  while (!queue.empty()) writer_.fill(piece, piece.size() + 1);
  if (place_ == place_count) writer_.fill(piece, SIZE_MAX);
  return piece;
}

std::unique_ptr<storage::Inspection> inspection_of_backup() { return std::make_unique<BackupInspection>(); }

std::shared_ptr<const storage::Reader> rows_to_save(std::shared_ptr<const storage::Reader> state) {
  return std::make_shared<SavedRows>(std::move(state));
}

bool marks_backup(storage::Table table, std::string_view key) {
  return table == table::meta && key == backup_mark;
}

std::expected<std::uint64_t, std::string> restore(const std::string& file, storage::Engine& state,
                                                  const std::function<void(std::uint64_t)>& progress) {
  std::uint64_t bytes = 0;
  Store store(state, [&state](const storage::Batch& batch) { state.write(batch); }, 0);
  std::string flaw;
  std::uint64_t flushed = 0;
  const auto read =
      storage::read_backup(file, [&](storage::Table table, std::string_view key, std::string_view row) {
        if (table != table::rows || !flaw.empty()) return;
        const auto value = value_in(Bytes::copy(row));
        if (!value || key.size() < key_head_bytes)
          return void(flaw = file + ": one of its rows can not be read");
        store.merge(key, *value, 0);
        if (progress) progress(bytes += key.size() + row.size());
        if (store.totals().bytes - flushed < bytes_between_flushes) return;
        flushed = store.totals().bytes;
        store.commit();
        if (const auto written = state.flush(); !written) flaw = written.error().what;
      });
  if (!read) return std::unexpected(read.error());
  if (!flaw.empty()) return std::unexpected(flaw);
  store.commit();
  return store.totals().rows;
}

}  // namespace quorate::eventual
