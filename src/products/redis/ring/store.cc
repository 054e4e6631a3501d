#include "redis/ring/store.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <xxhash.h>

#include "core/codec.h"
#include "redis/model/store.h"

namespace quorate::eventual {
namespace {

using models::redis::big_endian;

constexpr std::string_view totals_key = "totals";
constexpr std::size_t chore_head_bytes = 9;
// So many are left to the next write of a key that lives: else most writes would cost a second one.
constexpr std::ptrdiff_t spare_tombstones = 4;
constexpr std::uint64_t parted_above = 8U << 10U;  // bytes of members
constexpr std::size_t longest_parted_key = 1024;   // each part repeats it
constexpr std::size_t part_tail_bytes = 2;

std::string chore_key(std::size_t chore, std::uint64_t due, std::string_view key) {
  return (static_cast<char>(chore) + big_endian(due)) += key;
}

std::string key_of_part(std::string_view key, Part part) {
  return std::string(key) + big_endian(part).substr(8 - part_tail_bytes);
}

// The round at which they are to be collected; 0: there are no more than `spare`.
std::uint64_t tombstones_due(const Value& cells, std::ptrdiff_t spare = 0) {
  Round oldest = UINT64_MAX;
  std::ptrdiff_t tombstones = 0;
  for (const Cell& cell : cells) {
    if (cell.live()) continue;
    oldest = std::min(oldest, cell.round);
    ++tombstones;
  }
  return tombstones > spare ? oldest + rounds_to_forget : 0;
}

// What the store keeps in step with a key's own row.
struct RowFacts {
  bool grave = false;
  std::uint64_t tombstones = 0;
  std::uint64_t expiry = 0;
};

RowFacts facts_of(const std::optional<Head>& head, const Value& value) {
  if (head) {
    return {!head->first_live() && std::ranges::none_of(head->cells, &Cell::live),
            tombstones_due(head->cells), static_cast<std::uint64_t>(head->ends_ms)};
  }
  const bool grave = !value.empty() && std::ranges::none_of(value, &Cell::live);
  return {grave, tombstones_due(value, grave ? 0 : spare_tombstones),
          static_cast<std::uint64_t>(shape_of(value).ends_ms)};
}

bool has_string(const Value& value) {
  return std::ranges::any_of(slot_of(value, Kind::string, ""), &Cell::live);
}

}  // namespace

// A key, with some of its parts.
struct Store::Loaded {
  struct Was {
    Bytes row{};
    std::uint64_t due = 0;
  };

  Loaded(std::string_view its_key, Bytes its_row)
      : key(its_key),
        row(std::move(its_row)),
        rest(head_in(row.view())),
        value(rest ? rest->cells : value_in(row).value_or(Value())) {}

  std::string_view key;
  Bytes row;
  std::optional<Head> rest;  // its sums and bits are of the parts that are not loaded
  Value value;
  std::map<Part, Was> parts;
};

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
  for (const Chore chore : {Chore::tombstones, Chore::expiry, Chore::parts}) (void)due(chore, 0, 0);
}

Bytes Store::read(storage::Table table, const Rows& changed, std::string_view key) const {
  if (const auto found = changed.find(key); found != changed.end()) return found->second;
  std::string row;
  return state_->get(table, key, row) ? Bytes::adopt(std::move(row)) : Bytes();
}

void Store::load(Loaded& it, const std::optional<Parts>& parts) const {
  if (!it.rest) return;
  for (const Part part : parts ? *parts : it.rest->parts()) {
    if (!it.rest->has(part)) continue;
    const std::string key = key_of_part(it.key, part);
    const Bytes row = read(table::parts, changed_parts_, key);
    const Value cells = value_in(row).value_or(Value());
    it.rest->count(part, hash_of(key, row.view()), cells, false);
    it.parts[part] = {row, tombstones_due(cells)};
    it.value.insert(it.value.end(), cells.begin(), cells.end());
  }
  put_in_order(it.value);
}

// A full key is given whole, so that its coordinator sees that it is full.
Excerpt Store::excerpt(std::string_view key, const std::optional<Parts>& parts) const {
  const Bytes row = stored(key);
  const auto head = head_in(row.view());
  if (!head) return {row, std::nullopt, row};
  Loaded it(key, row);
  std::optional<Part> witness;
  if (parts && head->is_plain() && head->bytes < largest_row) {
    load(it, parts);
    witness = it.rest->first_live();
  }
  load(it, witness ? std::optional(Parts{*witness}) : std::nullopt);
  return {row_of(it.value), witness, row};
}

void Store::add_hashes(std::string_view key, std::string_view row, std::vector<std::uint64_t>& to) const {
  const auto head = head_in(row);
  for (const Part part : head ? head->parts() : Parts()) {
    const std::string its = key_of_part(key, part);
    to.push_back(hash_of(its, read(table::parts, changed_parts_, its).view()));
  }
}

Bytes Store::get_without(std::string_view key, const std::set<std::uint64_t>& hashes) const {
  Bytes row = stored(key);
  const auto head = head_in(row.view());
  if (!head) return row;
  Parts parts = head->parts();
  std::erase_if(parts, [&](Part part) {
    const std::string its = key_of_part(key, part);
    return hashes.contains(hash_of(its, read(table::parts, changed_parts_, its).view()));
  });
  Loaded it(key, row);
  load(it, parts);
  return row_of(it.value);
}

// A tombstone that is past its time still does its work, and is not kept. Else members would hand it back and
// forth.
Bytes Store::merge(std::string_view key, const Value& other, Round now) {
  const auto change = [&](Value& value) {
    eventual::merge(value, other);
    collect_tombstones(value, now);
  };
  return rewrite(key, has_string(other) ? std::nullopt : std::optional(parts_of(other)), change);
}

void Store::subtract(std::string_view key, const Value& known) {
  rewrite(key, parts_of(known), [&known](Value& value) { eventual::subtract(value, known); });
}

void Store::update(std::string_view key, const std::function<void(Value&)>& change) {
  rewrite(key, std::nullopt, change);
}

bool Store::collect(Round now, std::size_t most) {
  const auto change = [now](Value& value) { collect_tombstones(value, now); };
  const std::vector<std::string> keys = due(Chore::tombstones, now, most);
  for (const std::string& key : keys) rewrite(key, Parts(), change);
  const std::vector<std::string> parts = due(Chore::parts, now, most);
  for (const std::string_view both : parts) {
    const std::string_view key = both.substr(0, both.size() - part_tail_bytes);
    rewrite(key, Parts{static_cast<Part>(models::redis::number_in(both.substr(key.size())))}, change);
  }
  return !keys.empty() || !parts.empty();
}

// `change` must add no member of another part. Beside a string, the time to live depends on all members.
Bytes Store::rewrite(std::string_view key, const std::optional<Parts>& parts,
                     const std::function<void(Value&)>& change) {
  Loaded it(key, stored(key));
  const RowFacts before = facts_of(it.rest, it.value);
  if (it.rest) load(it, has_string(it.value) ? std::nullopt : parts);
  change(it.value);
  const std::optional<Head> head = write_parts(it);
  Bytes cells = row_of(it.value);
  const Bytes row = head ? row_of_head(*head) : cells;
  if (row == it.row) return cells;
  const RowFacts after = facts_of(head, it.value);
  move_chore(Chore::tombstones, key, before.tombstones, after.tombstones);
  move_chore(Chore::expiry, key, before.expiry, after.expiry);
  if (before.grave) --totals_.graves;
  if (after.grave) ++totals_.graves;
  account(key, it.row, UINT64_MAX);
  account(key, row, 1);
  last_change_ = std::max(last_change_, eventual::last_change(it.value));
  changed_.insert_or_assign(std::string(key), row);
  dirty_ = true;
  return cells;
}

// Gives the new head. Where there is to be none, the parts are erased and the value is whole.
std::optional<Head> Store::write_parts(Loaded& it) {
  const std::uint64_t bytes = bytes_of_members(it.value) + (it.rest ? it.rest->bytes : 0);
  std::optional<Head> head;
  std::map<Part, Value> parts;
  if (bytes > parted_above && it.key.size() <= longest_parted_key) {
    head = it.rest.value_or(Head());
    head->cells.clear();
    head->ends_ms = shape_of(it.value).ends_ms;
    for (const Cell& cell : it.value)
      (cell.is_member() ? parts[part_of(cell.name.view())] : head->cells).push_back(cell);
  } else {
    load(it, std::nullopt);
  }
  for (const auto& [part, was] : it.parts) parts.try_emplace(part);
  for (const auto& [part, cells] : parts) {
    const std::string key = key_of_part(it.key, part);
    const Bytes row = row_of(cells);
    if (head) head->count(part, hash_of(key, row.view()), cells, true);
    const Loaded::Was& was = it.parts[part];
    if (row == was.row) continue;
    move_chore(Chore::parts, key, was.due, tombstones_due(cells));
    changed_parts_.insert_or_assign(key, row);
  }
  return head;
}

void Store::move_chore(Chore chore, std::string_view key, std::uint64_t from, std::uint64_t to) {
  const auto kind = static_cast<std::size_t>(chore);
  if (from == to) return;
  if (from != 0) batch_.erase(table::chores, chore_key(kind, from, key));
  if (to == 0) return;
  batch_.put(table::chores, chore_key(kind, to, key), {});
  next_due_[kind] = std::min(next_due_[kind], to);
}

// `sign` is 1, or -1 as it wraps around.
void Store::account(std::string_view key, const Bytes& row, std::uint64_t sign) {
  if (row.empty()) return;
  const std::uint64_t hash = sign * hash_of(key, row.view());
  leaves_[leaf_of(key)] += hash;
  ranges_[range_of(key)] += hash;
  changed_leaves_.insert(leaf_of(key));
  totals_.rows += sign;
  totals_.bytes += sign * (key.size() + bytes_behind(row.view()));
}

void Store::commit() {
  if (!std::exchange(dirty_, false)) return;
  for (const auto& [key, row] : std::exchange(changed_, {}))
    row.empty() ? batch_.erase(table::rows, key) : batch_.put(table::rows, key, row.str());
  for (const auto& [key, row] : std::exchange(changed_parts_, {}))
    row.empty() ? batch_.erase(table::parts, key) : batch_.put(table::parts, key, row.str());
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
