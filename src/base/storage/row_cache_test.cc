#include "storage/row_cache.h"

#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/rng.h"
#include "storage/memory_engine.h"

namespace quorate::storage::row_cache_test {
namespace {

constexpr Table table{1};
constexpr std::uint64_t capacity = 64U << 10U;

class RowCache : public ::testing::Test {
 protected:
  RowCache() {
    auto engine = home_.open_live().value();
    below_ = engine.get();
    cached_ = with_row_cache(std::move(engine), capacity);
  }

  static std::string read(const Reader& reader, const std::string& key, Table from = table) {
    std::string value;
    return reader.get(from, key, value) ? value : "-";
  }
  static std::map<std::string, std::string> rows(const Reader& reader, Table from) {
    std::map<std::string, std::string> all;
    const auto cursor = reader.cursor(from);
    for (cursor->seek(""); cursor->valid(); cursor->next()) all.emplace(cursor->key(), cursor->value());
    return all;
  }
  void read_and_put(const std::string& key) {
    (void)read(*cached_, key);
    cached_->put(table, key, Bytes::copy(std::string(100, 'v')));
  }
  // Removes the row from the engine, so that only the cache can still give it.
  bool holds(const std::string& key) {
    below_->erase(table, key);
    return read(*cached_, key) != "-";
  }

  MemoryHome home_;
  Engine* below_;
  std::unique_ptr<Engine> cached_;
};

TEST_F(RowCache, AlwaysAgreesWithAPlainEngine) {
  MemoryHome other;
  const auto plain = other.open_live().value();
  const auto put = [&](Table to, const std::string& key, const std::string& value) {
    for (Engine* each : {cached_.get(), plain.get()}) each->put(to, key, Bytes::copy(value));
  };
  const auto erase = [&](Table from, const std::string& key) {
    for (Engine* each : {cached_.get(), plain.get()}) each->erase(from, key);
  };
  Rng rng(1);
  for (int step = 0; step < 50'000; ++step) {
    const std::string key = std::to_string(rng.below(500));
    const auto from = static_cast<Table>(rng.below(2));
    const std::size_t size = rng.below(100) == 0 ? 70'000 : 50 * rng.below(3) + rng.below(8);
    char letter = static_cast<char>(step);
    switch (rng.below(6)) {
      case 0: erase(from, key); break;
      case 1: put(from, key, std::string(size, letter)); break;
      case 2: cached_->prefetch(from, std::vector<std::string_view>(70, key)); break;
      case 3:
        (void)read(*cached_, key, from);
        if (rng.below(4) == 0) erase(from, key);
        for (const std::size_t each : {size, size + 20, size, size})
          put(from, key, std::string(each, ++letter));
        break;
      default: ASSERT_EQ(read(*cached_, key, from), read(*plain, key, from)) << step;
    }
    switch (rng.below(3000)) {
      case 0: ASSERT_EQ(rows(*cached_, from), rows(*plain, from)) << step; break;
      case 1: ASSERT_EQ(rows(*cached_->snapshot(), from), rows(*plain, from)) << step; break;
      case 2:
        ASSERT_TRUE(cached_->flush());
        ASSERT_EQ(rows(*below_, from), rows(*plain, from)) << step;
        break;
      default: break;
    }
  }
}

TEST_F(RowCache, HoldsABusyRowBackUntilAFlushMakesItDurable) {
  cached_->put(table, "busy", Bytes::copy("0"));
  (void)read(*cached_, "busy");
  for (const char* value : {"1", "2", "3"}) cached_->put(table, "busy", Bytes::copy(value));
  EXPECT_EQ(read(*below_, "busy"), "1");
  auto job = cached_->begin_flush();
  for (const char* value : {"4", "5"}) cached_->put(table, "busy", Bytes::copy(value));
  ASSERT_TRUE(job());
  cached_.reset();
  home_.crash();
  EXPECT_EQ(read(*home_.open_live().value(), "busy"), "3");
}

TEST_F(RowCache, HoldsOnlySoManyRowsBack) {
  constexpr int count = 10'000;
  MemoryHome other;
  auto opened = other.open_live().value();
  const Engine& below = *opened;
  const auto large = with_row_cache(std::move(opened), 1000 * capacity);
  int held = 0;
  for (int i = 0; i < count; ++i) {
    const std::string key = std::to_string(i);
    (void)read(*large, key);
    for (const char* value : {"1", "2", "3"}) large->put(table, key, Bytes::copy(value));
    held += read(below, key) == "3" ? 0 : 1;
  }
  EXPECT_GT(held, 0);
  EXPECT_LT(held, count / 2);
}

TEST_F(RowCache, LeavesOutRowsThatAreOnlyWritten) {
  read_and_put("read");
  cached_->put(table, "written", Bytes::copy("v"));
  EXPECT_TRUE(holds("read"));
  EXPECT_FALSE(holds("written"));
}

TEST_F(RowCache, StaysWithinItsBoundAndKeepsARowInUse) {
  read_and_put("busy");
  for (int i = 0; i < 5000; ++i) {
    ASSERT_TRUE(holds("busy")) << i;
    read_and_put(std::to_string(i));
  }
  std::uint64_t held = 0;
  for (int i = 0; i < 5000; ++i) held += holds(std::to_string(i)) ? 100 : 0;
  EXPECT_LE(held, capacity);
  EXPECT_GE(held, capacity / 4);
}

// Reads and writes many rows through a cache that lives on a budget.
struct Tenant {
  explicit Tenant(const std::shared_ptr<RowBudget>& budget) {
    auto engine = make_memory_engine();
    below = engine.get();
    cached = with_row_cache(std::move(engine), budget);
  }
  void work(int from, int to) {
    for (int i = from; i < to; ++i) {
      const std::string key = std::to_string(i % rows);
      std::string value;
      const bool found = cached->get(table, key, value);
      ASSERT_EQ(found ? value : "-", last.contains(key) ? last[key] : "-");
      for (int put = 0; put < 3; ++put) {  // the last one is held back
        last[key] = std::to_string(3 * i + put) + std::string(row_bytes, 'v');
        cached->put(table, key, Bytes::copy(last[key]));
      }
    }
  }
  std::uint64_t bytes_cached() {  // ends its use
    (void)cached->cursor(table);
    for (const auto& row : last) below->erase(table, row.first);
    std::string value;
    std::uint64_t bytes = 0;
    for (const auto& row : last) bytes += cached->get(table, row.first, value) ? row_bytes : 0;
    return bytes;
  }

  static constexpr int rows = 6000;
  static constexpr std::size_t row_bytes = 700;
  Engine* below;
  std::unique_ptr<Engine> cached;
  std::map<std::string, std::string> last;
};

TEST(RowBudget, BusyCachesComeToLikeSharesAndGiveAllBack) {
  constexpr std::uint64_t total = 2U << 20U;
  const auto budget = std::make_shared<RowBudget>(total);
  {
    Tenant first(budget);
    Tenant second(budget);
    EXPECT_EQ(budget->free(), total) << "a cache that is not used takes nothing";
    first.work(0, Tenant::rows);
    EXPECT_LT(budget->free(), total / 4) << "one alone gets most";
    for (int i = 0; i < 2 * Tenant::rows; i += 100) {
      second.work(i, i + 100);
      first.work(i, i + 100);
    }
    const std::uint64_t taken = total - budget->free();
    const std::uint64_t of_first = first.bytes_cached();
    const std::uint64_t of_second = second.bytes_cached();
    EXPECT_LE(of_first + of_second, taken);
    EXPECT_GT(of_first, total / 4);
    EXPECT_GT(of_second, total / 4);
  }
  EXPECT_EQ(budget->free(), total);
}

}  // namespace
}  // namespace quorate::storage::row_cache_test
