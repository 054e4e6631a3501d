#include "eventual/store.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <xxhash.h>

#include "core/codec.h"
#include "models/redis/store.h"

namespace quorate::eventual {
namespace {

using models::redis::big_endian;

constexpr std::string_view totals_key = "totals";
constexpr std::size_t chore_head_bytes = 9;
// So many are left to the next write of a key that lives: else most writes would cost a second one.
constexpr std::ptrdiff_t spare_tombstones = 4;

std::string chore_key(std::size_t chore, std::uint64_t due, std::string_view key) {
  return (static_cast<char>(chore) + big_endian(due)) += key;
}

}  // namespace

std::uint64_t hash_of(std::string_view key, std::string_view row) {
  return row.empty() ? 0 : XXH3_64bits_withSeed(row.data(), row.size(), XXH3_64bits(key.data(), key.size()));
}

Store::Store(const storage::Reader& state, Write write, std::uint64_t new_writer)
    : state_(&state), write_(std::move(write)), leaves_(leaf_count) {
  if (std::string row; state.get(table::meta, totals_key, row))
    totals_ = codec::decode<Totals>(Bytes::adopt(std::move(row))).value_or(Totals());
  if (totals_.writer == 0) totals_.writer = new_writer;
  const auto at = state.cursor(table::leaves);
  for (at->seek({}); at->valid(); at->next()) {
    const auto leaf = models::redis::number_in(at->key()) % leaf_count;
    leaves_[leaf] = models::redis::number_in(at->value());
    ranges_[leaf / (leaf_count / range_count)] += leaves_[leaf];
  }
  for (const Chore chore : {Chore::tombstones, Chore::expiry}) (void)due(chore, 0, 0);
}

Bytes Store::get(std::string_view key) const {
  if (const auto found = changed_.find(key); found != changed_.end()) return found->second;
  std::string row;
  return state_->get(table::rows, key, row) ? Bytes::adopt(std::move(row)) : Bytes();
}

// A tombstone that is past its time still does its work, and is not kept. Else members would hand it back and
// forth.
Bytes Store::merge(std::string_view key, const Value& other, Round now) {
  return update(key, [&](Value& value) {
    eventual::merge(value, other);
    collect_tombstones(value, now);
  });
}

Bytes Store::update(std::string_view key, const std::function<void(Value&)>& change) {
  const Bytes before = get(key);
  Value value = value_in(before).value_or(Value());
  const Dues were_due = dues_of(value);
  const bool was_grave = !value.empty() && std::ranges::none_of(value, &Cell::live);
  change(value);
  Bytes row = row_of(value);
  if (row == before) return row;
  const Dues are_due = dues_of(value);
  for (std::size_t chore = 0; chore < are_due.size(); ++chore) {
    if (were_due[chore] == are_due[chore]) continue;
    if (were_due[chore] != 0) batch_.erase(table::chores, chore_key(chore, were_due[chore], key));
    if (are_due[chore] == 0) continue;
    batch_.put(table::chores, chore_key(chore, are_due[chore], key), {});
    next_due_[chore] = std::min(next_due_[chore], are_due[chore]);
  }
  if (was_grave) --totals_.graves;
  if (!value.empty() && std::ranges::none_of(value, &Cell::live)) ++totals_.graves;
  account(key, before, UINT64_MAX);
  account(key, row, 1);
  last_change_ = std::max(last_change_, eventual::last_change(value));
  changed_.insert_or_assign(std::string(key), row);
  dirty_ = true;
  return row;
}

// `sign` is 1, or -1 as it wraps around.
void Store::account(std::string_view key, const Bytes& row, std::uint64_t sign) {
  if (row.empty()) return;
  const std::uint64_t hash = sign * hash_of(key, row.view());
  leaves_[leaf_of(key)] += hash;
  ranges_[range_of(key)] += hash;
  changed_leaves_.insert(leaf_of(key));
  totals_.rows += sign;
  totals_.bytes += sign * (key.size() + row.size());
}

Store::Dues Store::dues_of(const Value& value) {
  Round oldest = UINT64_MAX;
  std::ptrdiff_t tombstones = 0;
  for (const Cell& cell : value) {
    if (cell.live()) continue;
    oldest = std::min(oldest, cell.round);
    ++tombstones;
  }
  const bool swept = tombstones > spare_tombstones || (tombstones != 0 && tombstones == std::ssize(value));
  return {swept ? oldest + rounds_to_forget : 0, static_cast<std::uint64_t>(shape_of(value).ends_ms)};
}

void Store::commit() {
  if (!std::exchange(dirty_, false)) return;
  for (const auto& [key, row] : std::exchange(changed_, {}))
    row.empty() ? batch_.erase(table::rows, key) : batch_.put(table::rows, key, row.str());
  for (const std::uint32_t leaf : std::exchange(changed_leaves_, {})) {
    std::string key = big_endian(leaf).substr(6);
    leaves_[leaf] == 0 ? batch_.erase(table::leaves, std::move(key))
                       : batch_.put(table::leaves, std::move(key), big_endian(leaves_[leaf]));
  }
  batch_.put(table::meta, std::string(totals_key), codec::encode(totals_).str());
  write_(std::exchange(batch_, {}));
}

std::unique_ptr<storage::Cursor> Store::cursor() {
  commit();
  return state_->cursor(table::rows);
}

std::uint64_t Store::sum(std::uint32_t level, std::uint32_t index) const {
  if (level == range_level) return ranges_[index];
  if (level == leaf_level) return leaves_[index];
  const auto first = leaves_.begin() + static_cast<std::ptrdiff_t>(index) * tree_fanout;
  return std::accumulate(first, first + tree_fanout, std::uint64_t{0});
}

std::vector<std::string> Store::due(Chore chore, std::uint64_t upto, std::size_t most) {
  const auto kind = static_cast<std::size_t>(chore);
  std::vector<std::string> keys;
  if (next_due_[kind] > upto) return keys;
  commit();
  const auto at = state_->cursor(table::chores);
  at->seek(chore_key(kind, std::exchange(next_due_[kind], UINT64_MAX), {}));
  for (; at->valid() && at->key().front() == static_cast<char>(kind); at->next()) {
    const std::uint64_t when = models::redis::number_in(at->key().substr(1));
    next_due_[kind] = std::min(next_due_[kind], when);
    if (when > upto || keys.size() == most) break;
    keys.emplace_back(at->key().substr(chore_head_bytes));
  }
  return keys;
}

}  // namespace quorate::eventual
