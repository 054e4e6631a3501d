#include "storage/row_cache.h"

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

TEST_F(RowCache, AlwaysAgreesWithItsEngine) {
  Rng rng(1);
  for (int step = 0; step < 50'000; ++step) {
    const std::string key = std::to_string(rng.below(500));
    const auto from = static_cast<Table>(rng.below(2));
    const std::size_t size = rng.below(100) == 0 ? 70'000 : 50 * rng.below(3) + rng.below(8);
    switch (rng.below(6)) {
      case 0: cached_->erase(from, key); break;
      case 1: cached_->put(from, key, Bytes::copy(std::string(size, static_cast<char>(step)))); break;
      case 2: cached_->prefetch(from, std::vector<std::string_view>(70, key)); break;
      case 3:
        (void)read(*cached_, key, from);
        if (rng.below(4) == 0) cached_->erase(from, key);
        for (const std::size_t each : {size, size + 20, size})
          cached_->put(from, key, Bytes::copy(std::string(each, static_cast<char>(step))));
        break;
      default: ASSERT_EQ(read(*cached_, key, from), read(*below_, key, from)) << step;
    }
  }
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

}  // namespace
}  // namespace quorate::storage::row_cache_test
