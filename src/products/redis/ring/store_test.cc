#include "redis/ring/store.h"

#include <gtest/gtest.h>

#include "core/rng.h"
#include "storage/memory_engine.h"

namespace quorate::eventual {
namespace {

struct Shelf {
  [[nodiscard]] bool is_empty(storage::Table table) {
    store.commit();
    const auto at = engine->cursor(table);
    at->seek({});
    return !at->valid();
  }

  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  Store store{*engine, [this](const storage::Batch& batch) { engine->write(batch); }, 1};
};

struct Stores : testing::Test {
  // Gives the cells that have changed.
  Value write(const std::function<void(Edit&)>& change) {
    ++author.time;
    const Value before = value;
    Edit edit(value, author);
    change(edit);
    edit.apply();
    Value news = value;
    subtract(news, before);
    return news;
  }
  void fill() {
    write([this](Edit& edit) {
      for (int i = 0; i < 40; ++i) edit.put(Kind::field, std::to_string(i), large);
    });
    shelf.store.merge(key, value, author.round);
  }
  [[nodiscard]] bool gives_excerpts() const { return shelf.store.excerpt(key, Parts()).witness.has_value(); }

  const std::string key = key_of(0, "k");
  const Bytes large = Bytes::adopt(std::string(700, 'v'));
  Author author{1};
  Value value;
  Shelf shelf;
};

TEST_F(Stores, EqualValuesHaveEqualRowsHoweverTheyCame) {
  Rng rng(1);
  int changes_of_form = 0;
  bool parted = false;
  for (int i = 0; i < 600; ++i) {
    author.writer = rng.between(1, 2);
    const std::string name = std::to_string(rng.below(24));
    const std::uint64_t choice = rng.below(100);
    const Value news = write([&](Edit& edit) {
      if (choice < 50) return edit.put(Kind::field, name, large);
      if (choice < 85) return edit.remove(slot_of(value, Kind::field, name));
      if (choice < 88) return edit.add(Kind::field, name, "0", "1", 0);
      if (choice < 91) return edit.put(Kind::member, name, {});
      if (choice < 93) return edit.put(Kind::string, "", large);
      if (choice < 99) return edit.expire(static_cast<std::int64_t>(author.time));
      edit.remove_all();
    });
    shelf.store.merge(key, news, 0);
    if (rng.chance(0.3)) shelf.store.commit();
    ASSERT_EQ(shelf.store.get(key), row_of(value));
    Shelf fresh;
    fresh.store.merge(key, value, 0);
    ASSERT_EQ(shelf.store.stored(key), fresh.store.stored(key));
    ASSERT_EQ(shelf.store.totals().bytes, fresh.store.totals().bytes);
    ASSERT_EQ(shelf.store.totals().graves, fresh.store.totals().graves);
    if (parted != head_in(fresh.store.stored(key).view()).has_value()) parted = !parted, ++changes_of_form;
  }
  EXPECT_GT(changes_of_form, 4);
  shelf.store.merge(key, write([](Edit& edit) { edit.remove_all(); }), 0);
  while (shelf.store.collect(rounds_to_forget, 3)) continue;
  for (const auto each : {table::rows, table::parts, table::leaves, table::chores})
    EXPECT_TRUE(shelf.is_empty(each));
  EXPECT_EQ(shelf.store.totals().bytes, 0U);
}

TEST_F(Stores, TheTombstonesOfALargeHashAreCollectedPartByPart) {
  fill();
  shelf.store.merge(key, write([this](Edit& edit) { edit.remove(slot_of(value, Kind::field, "7")); }), 0);
  EXPECT_FALSE(shelf.store.collect(rounds_to_forget - 1, 9));
  EXPECT_TRUE(shelf.store.collect(rounds_to_forget, 9));
  EXPECT_EQ(value_in(shelf.store.get(key)).value().size(), 39U);
  EXPECT_TRUE(shelf.is_empty(table::chores));
}

TEST_F(Stores, AHashWithATimeToLiveTravelsWholeUntilAllKnowOfItsEnd) {
  write([](Edit& edit) { edit.expire(1); });
  fill();
  EXPECT_FALSE(gives_excerpts());
  write([](Edit& edit) { edit.remove_all(); });
  fill();
  EXPECT_FALSE(gives_excerpts());
  shelf.store.collect(rounds_to_forget, 9);
  EXPECT_TRUE(gives_excerpts());
}

}  // namespace
}  // namespace quorate::eventual
