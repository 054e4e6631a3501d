#include "storage/row_cache.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>
#include <xxhash.h>

#include "storage/prefetch.h"

namespace quorate::storage {
namespace {

struct RowName {
  RowName(Table of, std::string_view name)
      : table(of), key(name), hash(XXH3_64bits(name.data(), name.size()) + std::to_underlying(of)) {}
  Table table;
  std::string_view key;
  std::uint64_t hash;
};

// One allocation: this header, then the key, then the value.
struct CachedRow {
  static constexpr std::size_t slack = 4;  // revisions and versions in a value get more digits

  std::uint32_t place;  // in the ring of its shard
  std::uint16_t key_size;
  std::uint16_t value_size;
  std::uint16_t room;  // for the value, which may grow a little in place
  Table table;
  bool used : 1 = false;        // since the hand last passed it
  bool held : 1 = false;        // the engine below has an older value
  std::uint8_t put_in : 6 = 0;  // the period of its last put; 0: none

  char* text() { return reinterpret_cast<char*>(this) + sizeof(CachedRow); }
  std::string_view key() { return {text(), key_size}; }
  std::string_view value() { return {text() + key_size, value_size}; }
  bool is(Table of, std::string_view name) { return table == of && key() == name; }
  bool overwrite(std::string_view with) {
    if (with.size() > room || with.size() + 8 * slack < room) return false;
    value_size = static_cast<std::uint16_t>(with.size());
    with.copy(text() + key_size, with.size());  // std::ranges::copy of g++ 12 moves single bytes
    return true;
  }
  void release(Engine& below) {
    if (held) below.put(table, key(), Bytes::copy(value()));
    held = false;
  }
};

// Evicts by the clock algorithm. Of two keys with one hash, it holds the one that was stored last.
class RowShard {
 public:
  CachedRow* with_hash(std::uint64_t hash) {
    const auto found = rows_.find(hash);
    return found == rows_.end() ? nullptr : found->second.get();
  }

  CachedRow* find(const RowName& name) {
    CachedRow* row = with_hash(name.hash);
    return row != nullptr && row->is(name.table, name.key) ? row : nullptr;
  }

  void store(const RowName& name, std::string_view value, std::uint64_t capacity, Engine& below) {
    drop(name.hash, below);
    const std::size_t size = name.key.size() + value.size() + CachedRow::slack;
    if (size > UINT16_MAX || size + overhead > capacity) return;
    while (bytes_ + size + overhead > capacity) evict(below);
    Owned row(new (::operator new(sizeof(CachedRow) + size)) CachedRow{
        static_cast<std::uint32_t>(ring_.size()), static_cast<std::uint16_t>(name.key.size()),
        static_cast<std::uint16_t>(value.size()), static_cast<std::uint16_t>(value.size() + CachedRow::slack),
        name.table});
    name.key.copy(row->text(), name.key.size());
    row->overwrite(value);
    ring_.push_back(row.get());
    rows_.emplace(name.hash, std::move(row));
    bytes_ += size + overhead;
  }

  [[nodiscard]] bool has_room(std::size_t size, std::uint64_t capacity) const {
    return bytes_ + size + CachedRow::slack + overhead <= capacity;
  }

  void shrink_to(std::uint64_t capacity, Engine& below) {
    while (bytes_ > capacity) evict(below);
  }

  void drop(std::uint64_t hash, Engine& below) {
    const auto found = rows_.find(hash);
    if (found == rows_.end()) return;
    CachedRow& row = *found->second;
    row.release(below);
    bytes_ -= overhead + row.key_size + row.room;
    ring_.back()->place = row.place;
    ring_[row.place] = ring_.back();
    ring_.pop_back();
    rows_.erase(found);
  }

 private:
  struct Free {
    void operator()(CachedRow* row) const { ::operator delete(row); }
  };
  using Owned = std::unique_ptr<CachedRow, Free>;
  static constexpr std::size_t overhead = 80;  // header, index, ring, and the allocator's rounding

  void evict(Engine& below) {
    for (;;) {
      hand_ = (hand_ + 1) % ring_.size();
      CachedRow& row = *ring_[hand_];
      if (!row.used) return drop(RowName(row.table, row.key()).hash, below);
      row.used = false;
    }
  }

  boost::unordered_flat_map<std::uint64_t, Owned> rows_;
  std::vector<CachedRow*> ring_;
  std::size_t hand_ = 0;
  std::uint64_t bytes_ = 0;
};

class CachedEngine final : public Engine {
 public:
  CachedEngine(std::unique_ptr<Engine> engine, std::uint64_t bytes)
      : engine_(std::move(engine)), shard_bytes_(bytes / shard_count) {}
  CachedEngine(std::unique_ptr<Engine> engine, std::shared_ptr<RowBudget> budget)
      : engine_(std::move(engine)), shard_bytes_(0), budget_(std::move(budget)) {}
  ~CachedEngine() override {
    if (budget_) budget_->give_back(shard_bytes_ * shard_count);
  }

  bool get(Table table, std::string_view key, std::string& value) const override {
    const RowName name(table, key);
    last_read_ = shard(name).find(name);
    if (last_read_ != nullptr) {
      last_read_->used = true;
      value.assign(last_read_->value());
      return true;
    }
    read_[std::to_underlying(table)] = true;
    if (!engine_->get(table, key, value)) {
      last_missing_ = name.hash;
      return false;
    }
    store(name, value);
    return true;
  }

  void put(Table table, std::string_view key, Bytes value) override {
    CachedRow* row = read_[std::to_underlying(table)] ? update(table, key, value.view()) : nullptr;
    if (row != nullptr && hold(*row)) return;
    engine_->put(table, key, std::move(value));
  }

  void erase(Table table, std::string_view key) override {
    const RowName name(table, key);
    last_read_ = nullptr;
    shard(name).drop(name.hash, *engine_);
    engine_->erase(table, key);
  }

  // Short loops whose steps do not depend on each other: the processor overlaps their waits.
  void prefetch(Table table, std::span<const std::string_view> keys) const override {
    std::vector<std::string_view> passed_on;  // their puts will reach the engine
    passed_on.reserve(keys.size());
    constexpr std::size_t group = 64;
    std::array<std::uint64_t, group> hashes{};
    std::array<CachedRow*, group> rows{};
    while (!keys.empty()) {
      const std::size_t count = std::min(group, keys.size());
      for (std::size_t i = 0; i < count; ++i) hashes[i] = RowName(table, keys[i]).hash;
      for (std::size_t i = 0; i < count; ++i) {
        rows[i] = shards_[hashes[i] % shard_count].with_hash(hashes[i]);
        __builtin_prefetch(rows[i]);
      }
      for (std::size_t i = 0; i < count; ++i) {
        if (rows[i] != nullptr) prefetch_text(rows[i]->value());
        if (rows[i] == nullptr || !may_hold(*rows[i])) passed_on.push_back(keys[i]);
      }
      keys = keys.subspan(count);
    }
    engine_->prefetch(table, passed_on);
  }

  [[nodiscard]] std::unique_ptr<Cursor> cursor(Table table) const override {
    release_all();  // of all tables: a later release would be a put, and end this cursor
    return engine_->cursor(table);
  }
  [[nodiscard]] std::optional<IoError> failure() const override { return engine_->failure(); }
  [[nodiscard]] FlushJob begin_flush() override {
    end_period();
    return engine_->begin_flush();
  }
  [[nodiscard]] std::shared_ptr<const Reader> snapshot() const override {
    end_period();
    return engine_->snapshot();
  }
  [[nodiscard]] std::uint64_t bytes_on_disk() const override { return engine_->bytes_on_disk(); }
  [[nodiscard]] std::uint64_t bytes_in_use() const override { return engine_->bytes_in_use(); }
  [[nodiscard]] std::uint64_t bytes_unflushed() const override {
    return engine_->bytes_unflushed() + held_bytes_;
  }
  [[nodiscard]] Compaction compaction() override { return engine_->compaction(); }

 private:
  // One index of a million rows would stall the thread each time it grows.
  static constexpr std::size_t shard_count = 64;
  static constexpr std::uint64_t shard_portion = RowBudget::portion / shard_count;
  // To release so many rows takes about a millisecond.
  static constexpr std::size_t most_held = 4096;
  static constexpr std::uint8_t periods = 63;  // that a row tells apart; a mix-up only holds a first put

  RowShard& shard(const RowName& name) const { return shards_[name.hash % shard_count]; }

  void store(const RowName& name, std::string_view value) const {
    if (budget_ && !give_back()) {
      const std::size_t size = name.key.size() + value.size();
      const bool wants = size < UINT16_MAX && !shard(name).has_room(size, shard_bytes_);
      if (wants && budget_->take(shard_bytes_ * shard_count)) shard_bytes_ += shard_portion;
    }
    shard(name).store(name, value, shard_bytes_, *engine_);
  }

  // One portion, if the cache holds more than its share.
  bool give_back() const {
    if (!budget_->too_much(shard_bytes_ * shard_count)) return false;
    last_read_ = nullptr;
    shard_bytes_ -= shard_portion;
    for (RowShard& each : shards_) each.shrink_to(shard_bytes_, *engine_);
    budget_->give_back(RowBudget::portion);
    return true;
  }

  // Returns the row if it was here already, and has taken the value in place.
  CachedRow* update(Table table, std::string_view key, std::string_view value) {
    if (last_read_ != nullptr && last_read_->is(table, key) && last_read_->overwrite(value))
      return last_read_;
    const RowName name(table, key);
    CachedRow* row = shard(name).find(name);
    if (row != nullptr ? row->overwrite(value) : name.hash != last_missing_) return row;
    last_read_ = nullptr;
    store(name, value);
    return nullptr;
  }

  [[nodiscard]] bool may_hold(const CachedRow& row) const {
    return row.held || (row.put_in == period_ && held_.size() < most_held);
  }

  // The first put of a period goes through: a row that is seldom put is then not copied again.
  bool hold(CachedRow& row) {
    if (!may_hold(row)) {
      row.put_in = period_ & periods;
      return false;
    }
    if (row.held) return true;
    held_.push_back(RowName(row.table, row.key()).hash);
    held_bytes_ += std::size_t{row.key_size} + row.room;
    row.held = true;
    return true;
  }

  void release_all() const {
    for (const std::uint64_t hash : held_) {
      if (CachedRow* row = shards_[hash % shard_count].with_hash(hash)) row->release(*engine_);
    }
    held_.clear();
    held_bytes_ = 0;
  }

  void end_period() const {
    release_all();
    if (budget_) give_back();  // a cache that has every row stores none
    period_ = static_cast<std::uint8_t>(period_ % periods + 1);
  }

  std::unique_ptr<Engine> engine_;
  mutable std::uint64_t shard_bytes_;
  mutable std::array<RowShard, shard_count> shards_;
  mutable std::array<bool, table_count> read_{};  // the tables that may have rows here
  mutable CachedRow* last_read_ = nullptr;        // most puts replace it; reset where a row may be dropped
  mutable std::uint64_t last_missing_ = 0;        // a row that is created after a lookup counts as read
  mutable std::vector<std::uint64_t> held_;       // hashes of held rows, and of some that were dropped since
  mutable std::uint64_t held_bytes_ = 0;
  mutable std::uint8_t period_ = 1;    // from one flush or snapshot to the next
  std::shared_ptr<RowBudget> budget_;  // none: its size is fixed
};

}  // namespace

std::unique_ptr<Engine> with_row_cache(std::unique_ptr<Engine> engine, std::uint64_t bytes) {
  return std::make_unique<CachedEngine>(std::move(engine), bytes);
}

bool RowBudget::take(std::uint64_t held) {
  for (std::uint64_t left = free(); left >= portion + (held + portion) / factor;) {
    if (free_.compare_exchange_weak(left, left - portion, std::memory_order_relaxed)) return true;
  }
  return false;
}

std::unique_ptr<Engine> with_row_cache(std::unique_ptr<Engine> engine, std::shared_ptr<RowBudget> budget) {
  return std::make_unique<CachedEngine>(std::move(engine), std::move(budget));
}

}  // namespace quorate::storage
