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

Backup::Backup(Walker& walker) : walker_(&walker), rows_(std::make_shared<Rows>()), writer_(rows_) {}

// The writer takes an empty queue for the end of the table. So it gets one row at a time, until the last
// page.
void Backup::next(Piece done) {
  walker_->read({.from = place_}, [this, alive = std::weak_ptr(alive_), done = std::move(done)](
                                      std::span<Access> keys, std::optional<std::uint64_t> next) mutable {
    if (alive.expired()) return;
    if (!next) return done(std::nullopt);
    place_ = *next;
    Queue& queue = rows_->of(table::rows);
    for (const Access& access : keys) {
      Value value = access.seen.value;
      if (!shape_of(value).kind) continue;
      std::erase_if(value, [](const Cell& cell) { return !cell.live(); });
      for (Cell& cell : value) cell.round = 0;  // the new ring counts its own
      queue.emplace_back(access.key, row_of(value));
    }
    std::string piece;
    while (!queue.empty()) writer_.fill(piece, piece.size() + 1);
    if (place_ == place_count) writer_.fill(piece, SIZE_MAX);
    done(std::move(piece));
  });
}

bool marks_backup(storage::Table table, std::string_view key) {
  return table == table::meta && key == backup_mark;
}

std::expected<std::uint64_t, std::string> restore(const std::string& file, storage::Engine& state) {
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
