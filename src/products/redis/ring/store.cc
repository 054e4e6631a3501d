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
constexpr std::size_t garbage_counted_at_once = 4096;  // rows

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

std::uint64_t bytes_of_tombstones(const Value& cells) {
  std::uint64_t bytes = 0;
  for (const Cell& cell : cells) bytes += cell.live() ? 0 : codec::encoded_size(cell);
  return bytes;
}

bool has_string(const Value& value) {
  return std::ranges::any_of(slot_of(value, Kind::string, ""), &Cell::live);
}

}  // namespace

struct Store::Due {
  std::uint64_t when = 0;   // 0: there is no such chore
  std::uint64_t frees = 0;  // bytes

  static Due of_part(const Value& cells) { return {tombstones_due(cells), bytes_of_tombstones(cells)}; }
};

// What the store keeps in step with a key's own row.
struct Store::RowFacts {
  bool grave = false;
  Due tombstones{};
  Due expiry{};
};

Store::RowFacts Store::facts_of(std::string_view key, const Bytes& row, const std::optional<Head>& head,
                                const Value& value) {
  const Value& cells = head ? head->cells : value;
  RowFacts facts;
  facts.grave = (head ? !head->first_live() : !cells.empty()) && std::ranges::none_of(cells, &Cell::live);
  facts.tombstones.when = tombstones_due(cells, head || facts.grave ? 0 : spare_tombstones);
  if (facts.tombstones.when != 0)
    facts.tombstones.frees = facts.grave ? key.size() + row.size() : bytes_of_tombstones(cells);
  facts.expiry = {static_cast<std::uint64_t>(head ? head->ends_ms : shape_of(value).ends_ms),
                  key.size() + row.size() + (head ? head->bytes : 0) - facts.tombstones.frees};
  return facts;
}

// A key, with some of its parts.
struct Store::Loaded {
  struct Was {
    Bytes row{};
    Due due{};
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
    it.parts[part] = {row, Due::of_part(cells)};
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
  bool stray = false;
  const auto change = [&](Value& value) {
    eventual::merge(value, other);
    collect_tombstones(value, now);
    stray = is_stray_persist(value);
  };
  Bytes row = rewrite(key, has_string(other) ? std::nullopt : std::optional(parts_of(other)), change);
  if (!stray) return row;
  // No time would ever end this row. The parts that were not loaded may still have members.
  return rewrite(key, std::nullopt, [now](Value& value) {
    Author nobody{.round = now};
    Edit edit(value, nobody);
    if (is_stray_persist(value)) edit.remove_all();
    edit.apply();
  });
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
  const RowFacts before = facts_of(key, it.row, it.rest, it.value);
  if (it.rest) load(it, has_string(it.value) ? std::nullopt : parts);
  change(it.value);
  const std::optional<Head> head = write_parts(it);
  Bytes cells = row_of(it.value);
  const Bytes row = head ? row_of_head(*head) : cells;
  if (row == it.row) return cells;
  const RowFacts after = facts_of(key, row, head, it.value);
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
    move_chore(Chore::parts, key, was.due, Due::of_part(cells));
    changed_parts_.insert_or_assign(key, row);
  }
  return head;
}

void Store::move_chore(Chore chore, std::string_view key, const Due& from, const Due& to) {
  const auto kind = static_cast<std::size_t>(chore);
  Garbage& garbage = garbage_[kind];
  const auto counted = [&](const Due& its) {
    const bool is = its.when != 0 && !garbage.counted_below.empty() &&
                    chore_key(kind, its.when, key) < garbage.counted_below;
    return is ? its.frees : 0;
  };
  garbage.bytes += counted(to) - counted(from);
  if (from.when == to.when) return;
  if (from.when != 0) batch_.erase(table::chores, chore_key(kind, from.when, key));
  if (to.when == 0) return;
  batch_.put(table::chores, chore_key(kind, to.when, key), {});
  next_due_[kind] = std::min(next_due_[kind], to.when);
}

bool Store::reaches(std::uint64_t quota, std::int64_t unix_ms) {
  const auto is_reached = [&] {
    std::uint64_t bytes = totals_.bytes;
    for (const Garbage& each : garbage_) bytes -= std::min(bytes, each.bytes);
    return bytes >= quota;
  };
  if (totals_.bytes < quota) return false;
  const auto expiry = static_cast<std::size_t>(Chore::expiry);
  const std::string unexpired = chore_key(expiry, static_cast<std::uint64_t>(unix_ms) + 1, {});
  if (garbage_[expiry].counted_below > unexpired) garbage_[expiry] = {};  // the clock was set back
  if (!is_reached()) return false;
  count_garbage(Chore::expiry, unexpired);
  for (const Chore chore : {Chore::tombstones, Chore::parts})
    count_garbage(chore, chore_key(static_cast<std::size_t>(chore), UINT64_MAX, {}));
  return is_reached();
}

void Store::count_garbage(Chore chore, const std::string& below) {
  const auto kind = static_cast<std::size_t>(chore);
  Garbage& garbage = garbage_[kind];
  if (garbage.counted_below == below) return;
  commit();
  const auto at = state_->cursor(table::chores);
  at->seek(std::max(garbage.counted_below, chore_key(kind, 0, {})));
  for (std::size_t rows = 0; at->valid() && at->key() < below; at->next()) {
    if (++rows > garbage_counted_at_once) return void(garbage.counted_below = at->key());
    const std::string_view key = at->key().substr(chore_head_bytes);
    if (chore == Chore::parts) {
      garbage.bytes +=
          bytes_of_tombstones(value_in(read(table::parts, changed_parts_, key)).value_or(Value()));
      continue;
    }
    const Loaded it(key, stored(key));
    const RowFacts facts = facts_of(key, it.row, it.rest, it.value);
    garbage.bytes += (chore == Chore::expiry ? facts.expiry : facts.tombstones).frees;
  }
  garbage.counted_below = below;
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
