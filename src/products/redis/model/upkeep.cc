#include "redis/model/upkeep.h"

#include <algorithm>
#include <utility>

namespace quorate::models::redis {
namespace {

constexpr std::size_t upkeep_rows = 128;  // at a time
// A tick erases so many rows, and one more for each that was written since the last. So it holds other
// commands up only briefly, and yet no load outruns it.
constexpr std::uint64_t least_erased = 2'000;
constexpr std::uint64_t most_erased = 50'000;
constexpr std::size_t timer_head = 8;

Stepwise<bool> start_expiries(Store& store) {
  const std::string tick = big_endian(store.state.ticks);
  std::string from = tick;
  while (store.state.starting != 0) {
    const std::vector<std::string> rows = store.rows_from(table::starting, from, upkeep_rows);
    if (rows.empty()) break;
    for (const std::string& row : rows) {
      if (!row.starts_with(tick)) co_return true;
      Key key = store.open_row(row.substr(timer_head));
      store.start_expiry(key);
      co_await Pause(store.pace);
    }
    from = rows.back() + '\0';
  }
  co_return true;
}

// Commands already take these keys for absent.
Stepwise<bool> erase_expired(Store& store, std::uint64_t budget) {
  State& state = store.state;
  std::string from = big_endian(state.next_due);
  while (state.due != 0 && state.next_due <= state.now_ms()) {
    const std::vector<std::string> rows = store.rows_from(table::due, from, upkeep_rows);
    if (rows.empty()) break;
    for (const std::string& row : rows) {
      state.next_due = number_in(row);
      if (state.next_due > state.now_ms() || budget-- == 0) co_return true;
      Key key = store.open_row(row.substr(timer_head));
      store.remove(key);
      co_await Pause(store.pace);
    }
    from = rows.back() + '\0';
  }
  co_return true;
}

Stepwise<bool> empty_trash(Store& store, std::uint64_t budget) {
  State& state = store.state;
  while (state.trash_first != state.trash_end && budget != 0) {
    const std::string row = big_endian(state.trash_first);
    const std::string what = store.get(table::trash, row).value_or("");
    const std::uint64_t id = number_in(what);
    const storage::Table rows = what.ends_with(static_cast<char>(table::keys)) ? table::keys : table::members;
    Page page = store.page(rows, id, state.swept_to, upkeep_rows);
    std::uint64_t cost = 1;
    for (Item& item : page.items) {
      cost += Pace::of_a_row(item.name.size() + item.value.size());
      if (rows == table::members) {
        store.erase(rows, row_of(id, item.name), item.value);
      } else {
        Key key = store.key_of(row_of(id, item.name), std::move(item.value));
        key.exists = false;
        store.remove(key);
      }
    }
    budget -= std::min(budget, cost);
    state.swept_to = page.next;
    if (page.next == 0) {
      store.erase(rows, fence_of(id), {});
      store.erase(table::trash, row, what);
      ++state.trash_first;
    }
    co_await Pause(store.pace);
  }
  co_return true;
}

}  // namespace

Stepwise<bool> keep_up(Store& store) {
  const std::uint64_t budget = std::min(least_erased + store.state.written, most_erased);
  co_await start_expiries(store);
  co_await erase_expired(store, budget);
  co_await empty_trash(store, budget);
  store.state.written = 0;
  co_return true;
}

bool needs_ticks(const State& state) {
  return state.starting != 0 || state.due != 0 || state.trash_first != state.trash_end;
}

Duration until_upkeep(const State& state) {
  if (state.starting != 0 || state.trash_first != state.trash_end || state.next_due <= state.now_ms())
    return {};
  constexpr std::uint64_t far_ms = 3'600'000;
  return std::chrono::milliseconds(std::min(state.next_due - state.now_ms(), far_ms));
}

}  // namespace quorate::models::redis
