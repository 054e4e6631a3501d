// Counts are exact, whatever the census remembers; and what it remembers makes them cheap.
#include "storage/census.h"

#include <map>
#include <set>
#include <thread>

#include <fmt/format.h>

#include "etcd/model/count.h"
#include "etcd/model/reference.h"

namespace quorate::models::etcd::test {
namespace {

// A store whose census is so small that runs are joined, the journal overflows and revisions are dropped.
class SmallCensus : public testing::TestWithParam<std::uint64_t> {
 protected:
  // A count over a snapshot. It may be carried out long after it was asked for.
  struct Question {
    std::shared_ptr<const storage::Reader> reader;
    std::int64_t newest = 0;
    std::int64_t revision = 0;
    KeyRange range;
    std::int64_t expected = 0;
    std::int64_t counted = 0;
  };

  std::string key() {
    std::string text;
    for (auto n = 1 + rng.below(4); n > 0; --n) text += std::string_view("\0ab\xff", 4)[rng.below(4)];
    return text;
  }
  void write() {
    storage::Transaction txn(*engine);
    Writer writer(state, txn, nullptr, scratch, &census);
    const bool erases = rng.below(3) == 0;
    std::set<std::string> chosen;
    for (auto n = 1 + rng.below(rng.below(10) == 0 ? 100 : 3); n > 0; --n) chosen.insert(key());
    for (const auto& one : chosen) {
      std::string old;
      const bool exists = read_current(txn, one, old);
      if (!erases) writer.put(one, "v", 0, old);
      if (erases && exists) writer.erase(one, old);
      erases ? void(live.erase(one)) : void(live.insert(one));
    }
    writer.finish();
    states[state.revision] = live;
  }
  Question ask() {
    const auto back = static_cast<std::int64_t>(rng.below(2) * rng.below(rng.below(4) == 0 ? 200 : 8));
    Question question{engine->snapshot(), state.revision, std::max<std::int64_t>(state.revision - back, 1),
                      KeyRange::of(key(), rng.below(4) == 0 ? all : key())};
    question.expected = std::ranges::count_if(states.at(question.revision),
                                              [&](const auto& one) { return question.range.contains(one); });
    return question;
  }
  bool go_on(Question& question, std::size_t units) {
    const View view{*question.reader, question.newest, 0, nullptr, true, &census};
    Pace pace(units);
    if (!count_keys(view, question.revision, question.range, pace, question.counted)) return false;
    EXPECT_EQ(question.counted, question.expected) << "at " << question.revision << " of " << question.newest;
    return true;
  }

  Rng rng{GetParam()};
  const storage::CensusLimits limits{.run_units = 1 + GetParam() % 4,
                                     .runs_bytes = GetParam() % 3 == 0 ? 3'000U : 100'000U,
                                     .journal_bytes = GetParam() % 2 == 0 ? 2'000U : 100'000U,
                                     .revisions = 3};
  storage::Census census{1, limits};
  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  State state;
  Scratch scratch;
  std::set<std::string> live;
  std::map<std::int64_t, std::set<std::string>> states{{1, {}}};
};

TEST_P(SmallCensus, CountsAsTheKeysOfEachRevisionDo) {
  std::vector<Question> open;
  for (int round = 0; round < 400 && !HasFailure(); ++round) {
    write();
    for (auto n = rng.below(4); n > 0; --n) open.push_back(ask());
    std::erase_if(open, [&](Question& question) {
      return rng.below(2) == 0 && go_on(question, rng.below(2) == 0 ? Pace::unlimited : 1 + rng.below(40));
    });
    ASSERT_LE(census.bytes(), limits.runs_bytes + limits.journal_bytes);
  }
}

TEST_P(SmallCensus, CountsOnOtherThreadsWhileKeysComeAndGo) {
  for (int round = 0; round < 10; ++round) {
    std::vector<std::jthread> readers;
    for (int reader = 0; reader < 2; ++reader) {
      std::vector<Question> questions;
      for (int i = 0; i < 20; ++i) questions.push_back(ask());
      readers.emplace_back([this, questions = std::move(questions)]() mutable {
        for (Question& question : questions) go_on(question, Pace::unlimited);
      });
    }
    for (int i = 0; i < 10; ++i) write();
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, SmallCensus, testing::Range<std::uint64_t>(1, 13));

std::string numbered(std::uint64_t n) { return fmt::format("k{:06}", n); }

pb::RangeRequest page_from(std::uint64_t first, std::int64_t limit, std::int64_t revision = 0) {
  pb::RangeRequest request;
  request.set_key(numbered(first));
  request.set_range_end("l");
  request.set_limit(limit);
  request.set_count_only(limit == 0);
  request.set_revision(revision);
  return request;
}

pb::RangeResponse in_parts(EtcdModel& model, const pb::RangeRequest& request) {
  std::string body;
  for (RangeCursor cursor; !cursor.done;) {
    const Result part = model.range_part(request, cursor, 100);
    EXPECT_EQ(part.error, Error::none);
    if (part.error != Error::none) break;
    body += part.body.view();
  }
  return body_of<pb::RangeResponse>({.body = Bytes::copy(body)});
}

// The whole model with its usual limits, in each way to read.
class ManyKeys : public testing::TestWithParam<std::uint64_t> {
 protected:
  static constexpr std::uint64_t keys = 1'500;

  pb::RangeRequest request(std::int64_t newest) {
    auto made = page_from(rng.below(keys), static_cast<std::int64_t>(rng.below(4)));
    if (rng.below(2) == 0) made.set_range_end(rng.below(4) == 0 ? all : numbered(rng.below(keys)));
    const auto back = static_cast<std::int64_t>(rng.below(10));
    if (rng.below(2) == 0) made.set_revision(std::max({newest - back, reference.compacted, std::int64_t{1}}));
    return made;
  }
  std::string expected(pb::RangeRequest asked, std::int64_t newest) {
    if (asked.revision() == 0) asked.set_revision(newest);
    return reference.range(asked).ShortDebugString();
  }
  void read() {
    const std::int64_t newest = store.model().revision();
    const auto asked = request(newest);
    const std::string wanted = expected(asked, newest);
    pb::TxnRequest txn;
    *txn.add_success()->mutable_request_range() = asked;
    pb::RangeResponse response;
    switch (rng.below(4)) {
      case 0: response = store.range(asked); break;
      case 1: response = in_parts(store.model(), asked); break;
      case 2:
        response = body_of<pb::TxnResponse>(store.model().read_txn(txn)).responses(0).response_range();
        response.clear_header();
        break;
      default: {
        Reading reading = store.model().begin_range(asked);
        if (auto* later = std::get_if<LongRead>(&reading))
          return void(waiting.emplace_back(std::move(*later), wanted));
        response = body_of<pb::RangeResponse>(std::get<Result>(reading));
      }
    }
    EXPECT_EQ(response.ShortDebugString(), wanted) << asked.ShortDebugString();
  }
  // A transaction that counts between its writes.
  void write(bool deletes) {
    pb::TxnRequest txn;
    std::vector<std::int64_t> counts;
    const auto count = [&] {
      const auto& asked = *txn.add_success()->mutable_request_range() = request(reference.revision);
      counts.push_back(reference.range(asked).count());
    };
    count();
    const std::uint64_t first = rng.below(keys);
    if (deletes) {
      auto& deletion = *txn.add_success()->mutable_request_delete_range();
      deletion.set_key(numbered(first));
      deletion.set_range_end(numbered(first + rng.below(200)));
      reference.del(deletion);
    }
    for (std::uint64_t n = 0, many = deletes ? 0 : rng.below(400); n < many; ++n) {
      auto& put = *txn.add_success()->mutable_request_put();
      put.set_key(numbered((first + n) % keys));
      put.set_value(std::string(n % 50 == 0 ? 9'000 : 1, 'v'));
      reference.write(put.key(), put.value(), 0);
      if (n % 150 == 0) count();
    }
    count();
    reference.commit();
    std::vector<std::int64_t> told;
    const auto response = body_of<pb::TxnResponse>(store.apply(Op::txn, txn));
    for (const auto& one : response.responses()) {
      if (one.has_response_range()) told.push_back(one.response_range().count());
    }
    EXPECT_EQ(told, counts);
  }

  Rng rng{GetParam()};
  Reference reference;
  Replica store;
  std::vector<std::pair<LongRead, std::string>> waiting;
};

TEST_P(ManyKeys, AreCountedAsTheReferenceDoes) {
  store.between = [&] { read(); };
  for (int round = 0; round < 80 && !HasFailure(); ++round) {
    store.units = rng.below(2) == 0 ? Pace::unlimited : 300;
    write(rng.below(3) == 0);
    for (int i = 0; i < 4; ++i) read();
    if (rng.below(20) == 0) store.reopen();
    if (rng.below(10) == 0 && reference.revision - 5 > reference.compacted)
      store.compact(reference.compacted = reference.revision - 5);
    if (rng.below(3) != 0) continue;
    for (auto& [later, wanted] : std::exchange(waiting, {}))
      EXPECT_EQ(body_of<pb::RangeResponse>(later()).ShortDebugString(), wanted);
  }
  EXPECT_GT(store.pauses, 20);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ManyKeys, testing::Range<std::uint64_t>(1, 4));

// Counts the rows that are read through it and its snapshots.
class Metered final : public storage::Engine {
 public:
  explicit Metered(storage::Engine& engine) : engine_(engine), reader_(engine, rows) {}
  bool get(storage::Table table, std::string_view key, std::string& value) const override {
    return reader_.get(table, key, value);
  }
  std::unique_ptr<storage::Cursor> cursor(storage::Table table) const override {
    return reader_.cursor(table);
  }
  std::shared_ptr<const Reader> snapshot() const override {
    const auto kept = engine_.snapshot();
    return std::make_shared<Meter>(*kept, rows, kept);
  }
  void put(storage::Table table, std::string_view key, Bytes value) override {
    engine_.put(table, key, std::move(value));
  }
  void erase(storage::Table table, std::string_view key) override { engine_.erase(table, key); }
  FlushJob begin_flush() override { return engine_.begin_flush(); }
  std::uint64_t bytes_on_disk() const override { return 0; }
  std::uint64_t bytes_in_use() const override { return 0; }
  std::uint64_t bytes_unflushed() const override { return 0; }
  Compaction compaction() override { return engine_.compaction(); }

  mutable std::size_t rows = 0;

 private:
  struct Walk final : storage::Cursor {
    Walk(std::unique_ptr<Cursor> of, std::size_t& count) : below(std::move(of)), rows(count) {}
    Cursor& moved() { return ++rows, *below; }
    void seek(std::string_view key) override { moved().seek(key); }
    void seek_last(std::string_view key) override { moved().seek_last(key); }
    void next() override { moved().next(); }
    void prev() override { moved().prev(); }
    bool valid() const override { return below->valid(); }
    std::string_view key() const override { return below->key(); }
    std::string_view value() const override { return below->value(); }
    std::unique_ptr<Cursor> below;
    std::size_t& rows;
  };
  struct Meter final : Reader {
    Meter(const Reader& of, std::size_t& count, std::shared_ptr<const Reader> keep = {})
        : below(of), rows(count), kept(std::move(keep)) {}
    bool get(storage::Table table, std::string_view key, std::string& value) const override {
      return ++rows, below.get(table, key, value);
    }
    std::unique_ptr<storage::Cursor> cursor(storage::Table table) const override {
      return std::make_unique<Walk>(below.cursor(table), rows);
    }
    const Reader& below;
    std::size_t& rows;
    std::shared_ptr<const Reader> kept;
  };
  storage::Engine& engine_;
  Meter reader_;
};

class CountCost : public testing::Test {
 protected:
  static constexpr std::int64_t keys = 20'000;
  static constexpr std::size_t few = 400;  // rows: a page of ten and some runs

  CountCost() {
    put(0, keys, "");
    store.model().open(engine);
  }
  void put(std::uint64_t first, std::uint64_t end, const std::string& suffix, std::uint64_t step = 1) {
    pb::TxnRequest txn;
    for (auto n = first; n < end; n += step)
      txn.add_success()->mutable_request_put()->set_key(numbered(n) + suffix);
    ASSERT_EQ(store.apply(Op::txn, txn).error, Error::none);
  }
  // The rows that it takes to give the right count.
  std::size_t cost(const pb::RangeRequest& request, std::int64_t count) {
    engine.rows = 0;
    Reading reading = store.model().begin_range(request);
    auto* later = std::get_if<LongRead>(&reading);
    EXPECT_EQ(body_of<pb::RangeResponse>(later != nullptr ? (*later)() : std::get<Result>(reading)).count(),
              count);
    return engine.rows;
  }

  Replica store;
  Metered engine{store.engine()};
};

TEST_F(CountCost, OnlyTheFirstPageReadsTheRest) {
  EXPECT_GE(cost(page_from(0, 10), keys), std::size_t{keys});
  for (std::int64_t first = 0; first < keys; first += 997) {
    EXPECT_LT(cost(page_from(static_cast<std::uint64_t>(first), 10), keys - first), few);
    EXPECT_LT(cost(page_from(static_cast<std::uint64_t>(first), 0), keys - first), few);
  }
}

TEST_F(CountCost, ASmallRangeOfALargeStoreCostsItsOwnKeys) {
  auto request = page_from(10'000, 0);
  request.set_range_end(numbered(10'100));
  EXPECT_LT(cost(request, 100), 110U);
}

TEST_F(CountCost, StreamsAndTransactionsAreAsCheap) {
  in_parts(store.model(), page_from(0, 0));
  engine.rows = 0;
  EXPECT_EQ(in_parts(store.model(), page_from(7, 10)).count(), keys - 7);
  pb::TxnRequest txn;
  *txn.add_success()->mutable_request_range() = page_from(7, 10);
  EXPECT_TRUE(std::holds_alternative<Result>(store.model().begin_read_txn(txn)));
  EXPECT_LT(engine.rows, 2 * few);
  txn.add_success()->mutable_request_put()->set_key("k9");
  *txn.add_success()->mutable_request_range() = page_from(7, 0);
  store.units = 2 * few;
  EXPECT_EQ(body_of<pb::TxnResponse>(store.apply(Op::txn, txn)).responses(2).response_range().count(),
            keys - 6);
  EXPECT_EQ(store.pauses, 0);
}

TEST_F(CountCost, AnEarlierRevisionIsAsCheap) {
  cost(page_from(0, 0), keys);
  put(0, keys, "a", 10);
  const std::int64_t then = store.model().revision();
  put(0, keys, "b", 10);
  store.del(numbered(5'000), numbered(9'000));
  put(0, 5'000, "", 10);
  EXPECT_LT(cost(page_from(100, 10, then), (keys - 100) / 10 * 11), 2 * few);
  EXPECT_LT(cost(page_from(100, 10, then - 1), keys - 100), 2 * few);
}

TEST_F(CountCost, ARevisionBeforeTheStartIsReadOnce) {
  const std::int64_t then = store.model().revision();
  store.del(numbered(5'000), numbered(6'000));
  store.model().open(engine);
  EXPECT_GE(cost(page_from(0, 10, then), keys), std::size_t{keys});
  EXPECT_LT(cost(page_from(10, 10, then), keys - 10), few);
}

TEST_F(CountCost, WhatALongReadHasCountedServesLaterRevisions) {
  Reading reading = store.model().begin_range(page_from(0, 0));
  put(0, keys, "a", 100);
  std::get<LongRead>(reading)();
  EXPECT_LT(cost(page_from(0, 10), keys + keys / 100), few);
}

TEST_F(CountCost, ARunThatHasGrownIsReadOnce) {
  cost(page_from(0, 0), keys);
  put(keys, 2 * keys, "");
  EXPECT_LT(cost(page_from(0, 10), 2 * keys), few);
  cost(page_from(keys, 10), keys);
  EXPECT_LT(cost(page_from(keys + 5'000, 10), keys - 5'000), few);
}

TEST_F(CountCost, KeysThatOutgrowTheMemoryMakeLongerRuns) {
  const storage::CensusLimits limits{.run_units = 1, .runs_bytes = 50'000};
  storage::Census census(store.model().revision(), limits);
  const View view{engine, store.model().revision(), 0, nullptr, true, &census};
  for (const std::int64_t first : {0, 1'234, 17'000}) {
    auto range = KeyRange::of(numbered(static_cast<std::uint64_t>(first)), "l");
    Pace unlimited;
    std::int64_t counted = 0;
    engine.rows = 0;
    count_keys(view, view.revision, range, unlimited, counted);
    EXPECT_EQ(counted, keys - first);
    EXPECT_LE(census.bytes(), limits.runs_bytes);
    EXPECT_TRUE(first == 0 || engine.rows < few) << engine.rows;
  }
}

// The results of signed commands are part of the state, so 0.2 and 0.3 must refuse the same.
TEST_F(CountCost, WhereCountsAreChargedItDoesNotMatterWhatIsRemembered) {
  storage::Census census(store.model().revision());
  for (const std::size_t rows : {keys - 1, keys, keys - 1, keys}) {
    Effort effort(rows, 1'000);
    std::string body;
    const View view{engine, store.model().revision(), 0, &effort, true, &census, true};
    EXPECT_EQ(read_range(page_from(0, 10), view, body), rows < keys ? Error::too_large : Error::none);
  }
}

}  // namespace
}  // namespace quorate::models::etcd::test
