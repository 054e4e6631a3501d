#include "check/serializability.h"

#include <algorithm>
#include <array>

#include <gmock/gmock.h>

#include "core/rng.h"

namespace quorate::check {
namespace {

using Transactions = std::vector<Transaction>;
using End = Transaction::End;
using Store = std::array<Transaction::Value, 3>;

std::string anomaly_of(const Transactions& history) {
  return strict_serializability_violation(history).value_or("");
}

// Tries every order, and every choice of those whose end is unknown.
bool has_serial_order(const Transactions& history, unsigned placed, const Store& store) {
  const auto is_due = [&](std::size_t i) {
    return (placed >> i & 1U) == 0 && history[i].end == End::committed;
  };
  bool all_placed = true;
  for (std::size_t i = 0; i < history.size(); ++i) all_placed = all_placed && !is_due(i);
  for (std::size_t i = 0; i < history.size() && !all_placed; ++i) {
    const Transaction& next = history[i];
    bool fits = (placed >> i & 1U) == 0 && next.end != End::aborted;
    for (std::size_t other = 0; other < history.size(); ++other)
      fits = fits && !(is_due(other) && history[other].returned < next.called);
    for (const auto& read : next.reads) fits = fits && store[read.key] == read.value;
    Store after = store;
    for (const auto& write : next.writes) {
      fits = fits && store[write.key] == write.replaced.value_or(store[write.key]);
      after[write.key] = write.value;
    }
    if (fits && has_serial_order(history, placed | 1U << i, after)) return true;
  }
  return all_placed;
}

// A serial run with blurred times, in which a transaction now and then sees an earlier state.
Transactions draw_transactions(Rng& rng, bool all_told) {
  Transactions history;
  std::vector<Store> states(1);
  for (std::uint64_t i = 1, count = rng.between(2, 7); i <= count; ++i) {
    const auto moment = static_cast<std::int64_t>(4 * i);
    Transaction next{moment - static_cast<std::int64_t>(rng.below(9)),
                     moment + static_cast<std::int64_t>(rng.below(9)),
                     rng.chance(0.7)   ? End::committed
                     : rng.chance(0.7) ? End::unknown
                                       : End::aborted};
    Store after = states.back();
    for (Transaction::Key key = 0; key < after.size(); ++key) {
      const Transaction::Value seen =
          (rng.chance(0.15) ? states[rng.below(states.size())] : states.back())[key];
      if (rng.chance(0.5)) next.reads.push_back({key, seen});
      if (!rng.chance(0.4)) continue;
      next.writes.push_back({key, i, all_told || rng.chance(0.5) ? std::optional(seen) : std::nullopt});
      after[key] = i;
    }
    if (next.end == End::committed || rng.chance(next.end == End::unknown ? 0.5 : 0.1))
      states.push_back(after);
    history.push_back(next);
  }
  return history;
}

TEST(Serializability, AgreesWithBruteForce) {
  Rng rng(1);
  int serial = 0;
  constexpr int histories = 20'000;
  for (int i = 0; i < histories; ++i) {
    const Transactions history = draw_transactions(rng, true);
    const bool expected = has_serial_order(history, 0, {});
    ASSERT_EQ(anomaly_of(history).empty(), expected) << i << ": " << anomaly_of(history);
    serial += expected ? 1 : 0;
  }
  EXPECT_GT(serial, histories / 5);
  EXPECT_LT(serial, histories * 9 / 10);
}

TEST(Serializability, InventsNoAnomalyWhereWritesDoNotTellWhatTheyReplaced) {
  Rng rng(2);
  for (int i = 0; i < 10'000; ++i) {
    const Transactions history = draw_transactions(rng, false);
    ASSERT_TRUE(!has_serial_order(history, 0, {}) || anomaly_of(history).empty()) << i;
  }
}

TEST(Serializability, NamesWriteSkewAndAStaleRead) {
  EXPECT_EQ(anomaly_of({{0, 9, End::committed, {{0, 0}}, {{1, 1, 0}}},
                        {0, 9, End::committed, {{1, 0}}, {{0, 2, 0}}}}),
            "a cycle: T0 missed the write of T1 missed the write of T0");
  EXPECT_EQ(anomaly_of({{0, 1, End::committed, {}, {{0, 1, 0}}}, {2, 3, End::committed, {{0, 0}}, {}}}),
            "a cycle: T0 returned before the call of T1 missed the write of T0");
}

}  // namespace
}  // namespace quorate::check
