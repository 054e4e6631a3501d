#include "redis/model/store.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "redis/model/signals.h"

namespace quorate::models::redis {
namespace {

constexpr std::size_t id_bytes = 8;
constexpr std::size_t place_bytes = 6;
// A cursor fits into JavaScript's numbers, and every place is in front of the fence.
constexpr std::uint64_t place_count = std::uint64_t{1} << 47U;
constexpr std::size_t page_bytes = 1U << 20U;
constexpr std::size_t window_rows = 16;

std::string row_at(std::uint64_t id, std::uint64_t place) {
  return big_endian(id).append(big_endian(place), id_bytes - place_bytes);
}

std::uint64_t place_in(std::string_view row) { return number_in(row.substr(id_bytes, place_bytes)); }

// Removed keys share 16,384 graves. Each has the highest revision that one of its keys had.
std::string grave_of(std::string_view row) {
  const std::uint64_t place = place_in(row) + number_in(row);  // differs between databases
  return {static_cast<char>((place >> 8U) & 0x3fU), static_cast<char>(place)};
}

bool is_generic(std::string_view event) {
  return event == "del" || event == "expire" || event == "persist" || event.ends_with("_from") ||
         event.ends_with("_to");
}

char event_class(std::string_view event, Type type) {
  return is_generic(event) ? 'g' : std::string_view("$hslzt").at(static_cast<std::size_t>(type));
}

}  // namespace

std::string big_endian(std::uint64_t number) {
  std::string bytes(id_bytes, '\0');
  for (std::size_t i = id_bytes; i-- != 0; number >>= 8U) bytes[i] = static_cast<char>(number);
  return bytes;
}

std::uint64_t number_in(std::string_view row) {
  std::uint64_t number = 0;
  for (const char byte : row.substr(0, id_bytes)) number = (number << 8U) | static_cast<unsigned char>(byte);
  return number;
}

std::string row_of(std::uint64_t id, std::string_view name) {
  std::string row = row_at(id, XXH3_64bits(name.data(), name.size()) % place_count);
  row += name;
  return row;
}

std::string fence_of(std::uint64_t id) { return big_endian(id) + '\xff'; }

SetHash hash_of_row(storage::Table table, std::string_view key, std::string_view value) {
  const auto seed = XXH3_64bits_withSeed(key.data(), key.size(), static_cast<std::uint64_t>(table));
  const XXH128_hash_t hash = XXH3_128bits_withSeed(value.data(), value.size(), seed);
  return {hash.low64, hash.high64};
}

State load_state(const storage::Reader& meta) {
  std::string row;
  State state;
  if (meta.get(table::meta, state_key, row))
    state = codec::decode<State>(Bytes::adopt(std::move(row))).value_or(State());
  while (state.databases.size() < database_count) state.databases.push_back({.id = ++state.last_id});
  return state;
}

Key Store::open(std::uint8_t database, std::string_view name) {
  return open_row(row_of(state.databases[database].id, name));
}

Key Store::open_row(std::string row) {
  std::string value = get(table::keys, row).value_or("");
  return key_of(std::move(row), std::move(value));
}

Key Store::key_of(std::string row, std::string value) {
  Key key;
  const auto database = std::ranges::find(state.databases, number_in(row), &Database::id);
  if (database != state.databases.end()) key.database = &*database;
  key.row = std::move(row);
  if (value.empty()) return key;
  key.value = Bytes::adopt(std::move(value));
  key.stored = codec::decode<Record>(key.value).value_or(Record());
  const Expiry& expiry = key.stored.expiry;
  key.exists = expiry.none() || expiry.starts_with != 0 || state.now_ms() < expiry.ms;
  if (key.exists) key.record = key.stored;
  return key;
}

void Store::save(Key& key) {
  key.record.revision = ++state.revision;
  if (extension != nullptr && key.database != nullptr) announce_saved(key);
  write(key);
}

// Both see the key before its row changes.
void Store::announce_saved(const Key& key) {
  const auto database = static_cast<std::uint8_t>(key.database - state.databases.data());
  const std::string_view name = std::string_view(key.row).substr(id_bytes + place_bytes);
  const Record& record = key.record;
  // A reader of a stream changes its group, and must not wake itself by that.
  if (record.type == Type::stream &&
      (event == "xadd" || event == "xgroup-destroy" || event == "xgroup-setid" || event.ends_with("_to")))
    extension->wake(database, name, UINT64_MAX);
  if (record.type == Type::list || record.type == Type::sorted_set)
    extension->wake(database, name, record.size);
  if (extension->event_classes.empty()) return;
  if (!key.exists && !key.value.empty()) extension->notify('x', "expired", database, name);
  if (!key.exists) extension->notify('n', "new", database, name);
  const std::string_view its = event == "expire" && record.expiry.none() ? "persist" : event;
  extension->notify(event_class(its, record.type), its, database, name);
  if (!is_generic(its) && !record.expiry.none() && record.expiry != key.stored.expiry)
    extension->notify('g', "expire", database, name);
}

void Store::announce_removed(const Key& key) {
  const auto database = static_cast<std::uint8_t>(key.database - state.databases.data());
  const std::string_view name = std::string_view(key.row).substr(id_bytes + place_bytes);
  if (key.stored.type == Type::stream) extension->wake(database, name, UINT64_MAX);
  if (extension->event_classes.empty()) return;
  if (!key.exists) return extension->notify('x', "expired", database, name);
  if (event.ends_with("_from")) return extension->notify('g', event, database, name);
  const bool emptied = !is_generic(event) && event != "set" && !event.ends_with("store");
  if (emptied) extension->notify(event_class(event, key.stored.type), event, database, name);
  extension->notify('g', "del", database, name);
}

void Store::write(Key& key) {
  const bool fresh = key.value.empty();
  Bytes value = codec::encode(key.record);
  put(table::keys, key.row, fresh ? std::nullopt : std::optional(key.value.view()), value);
  if (fresh) count_key(key, true);
  follow(key, key.record);
  key.value = std::move(value);
  key.exists = true;
}

void Store::remove(Key& key) {
  if (key.value.empty()) return;
  if (key.exists) ++state.revision;
  if (key.database != nullptr) {
    if (extension != nullptr) announce_removed(key);
    const std::string grave = grave_of(key.row);
    const auto before = get(table::graves, grave);
    if (!before || number_in(*before) < key.stored.revision)
      put(table::graves, grave, before, Bytes::copy(big_endian(key.stored.revision)));
  }
  erase(table::keys, key.row, key.value.view());
  count_key(key, false);
  follow(key, {});
  key.value = {};
  key.record = {};
  key.exists = false;
}

void Store::rename(Key& from, Key& to) {
  to.record = from.record;
  from.stored.id = 0;  // its members live on
  const bool moves = event == "move";
  event = moves ? "move_from" : "rename_from";
  remove(from);
  event = moves ? "move_to" : "rename_to";
  save(to);
}

// What is left of the current millisecond does not count.
void Store::start_expiry(Key& key) {
  Expiry& expiry = key.record.expiry;
  expiry = {0, state.now_ms() + 1 + expiry.ms, expiry.unix_ms};
  write(key);
}

std::uint64_t Store::ms_left(const Expiry& expiry) const {
  return expiry.starts_with != 0 ? expiry.ms : expiry.ms - 1 - state.now_ms();
}

void Store::follow(Key& key, const Record& next) {
  if (key.stored.id != 0 && key.stored.id != next.id) throw_away(table::members, key.stored.id);
  if (key.stored.expiry != next.expiry) {
    set_timer(key, key.stored.expiry, false);
    set_timer(key, next.expiry, true);
  }
  key.stored = next;
}

void Store::count_key(Key& key, bool added) {
  if (key.database == nullptr) return;
  Database& database = *key.database;
  if (added && database.keys++ == 0) put(table::keys, fence_of(database.id), std::nullopt, {});
  if (!added && --database.keys == 0) erase(table::keys, fence_of(database.id), {});
}

void Store::set_timer(const Key& key, const Expiry& expiry, bool set) {
  if (expiry.none()) return;
  const bool runs = expiry.starts_with == 0;
  const storage::Table timers = runs ? table::due : table::starting;
  const std::string row = big_endian(runs ? expiry.ms : expiry.starts_with) + key.row;
  set ? put(timers, row, std::nullopt, {}) : erase(timers, row, {});
  if (set && runs) state.next_due = state.due == 0 ? expiry.ms : std::min(state.next_due, expiry.ms);
  std::uint64_t& count = runs ? state.due : state.starting;
  set ? ++count : --count;
  if (key.database != nullptr) set ? ++key.database->expiring : --key.database->expiring;
}

void Store::throw_away(storage::Table table, std::uint64_t id) {
  put(table::trash, big_endian(state.trash_end++), std::nullopt,
      Bytes::copy(big_endian(id) + static_cast<char>(table)));
}

void Store::flush(std::uint8_t database) {
  Database& its = state.databases[database];
  if (its.keys == 0) return;
  throw_away(table::keys, its.id);
  its = {.id = ++state.last_id, .flushed = ++state.revision};
}

// A key that is absent again may have been there in between. Its grave tells, or the flush that took it.
bool Store::changed(const Watched& watched) {
  if (watched.database >= database_count) return true;
  const Key key = open(watched.database, watched.key);
  if (key.exists != watched.existed || key.stored.revision > watched.revision) return true;
  if (key.exists) return false;
  return key.database->flushed > watched.revision ||
         number_in(get(table::graves, grave_of(key.row)).value_or("")) > watched.revision;
}

std::optional<std::string> Store::get(storage::Table table, std::string_view row) {
  std::string value;
  const bool found = reader_.get(table, row, value);
  spend(Pace::of_a_row(row.size() + value.size()));
  return found ? std::optional(std::move(value)) : std::nullopt;
}

void Store::account(storage::Table table, std::string_view row, std::string_view value, bool added) {
  const auto signed_as = [added](std::uint64_t number) { return added ? number : 0 - number; };
  const SetHash hash = hash_of_row(table, row, value);
  state.rows.low += signed_as(hash.low);
  state.rows.high += signed_as(hash.high);
  if (table != table::graves) state.bytes += signed_as(row.size() + value.size());
  spend(Pace::of_a_row(row.size() + value.size()));
}

void Store::put(storage::Table table, std::string_view row, std::optional<std::string_view> before,
                Bytes value) {
  if (before) account(table, row, *before, false);
  account(table, row, value.view(), true);
  ++state.written;
  put_bytes += row.size() + value.size();
  if (savepoint_ != nullptr) savepoint_->note(table, row, before);
  txn_->put(table, row, std::move(value));
}

void Store::erase(storage::Table table, std::string_view row, std::string_view before) {
  account(table, row, before, false);
  if (savepoint_ != nullptr) savepoint_->note(table, row, before);
  txn_->erase(table, row);
}

Page Store::page(storage::Table table, std::uint64_t id, std::uint64_t cursor, std::size_t count) {
  Page page;
  if (cursor >= place_count) return page;
  const std::string fence = fence_of(id);
  const auto at = reader_.cursor(table);
  std::size_t bytes = 0;
  spend(Pace::of_a_command);
  for (at->seek(row_at(id, cursor)); at->valid() && at->key() < fence; at->next()) {
    const std::uint64_t place = place_in(at->key());
    // Names with one hash stay on one page, since no cursor leads between them.
    if (!page.items.empty() && place != cursor && (page.items.size() >= count || bytes >= page_bytes)) {
      page.next = place;
      break;
    }
    cursor = place;
    page.items.push_back({std::string(at->key().substr(id_bytes + place_bytes)), std::string(at->value())});
    bytes += at->key().size() + at->value().size();
  }
  spend(page.items.size() + Pace::of_a_row(bytes));
  return page;
}

std::vector<Item> Store::window(storage::Table table, std::uint64_t id, Rng& rng) {
  Page found = page(table, id, rng.below(place_count), window_rows);
  if (found.next != 0 || found.items.size() >= window_rows) return std::move(found.items);
  const std::size_t behind = found.items.size();
  for (Item& item : page(table, id, 0, window_rows - behind).items) {
    if (behind != 0 && item.name == found.items.front().name) break;
    found.items.push_back(std::move(item));
  }
  return std::move(found.items);
}

std::vector<std::string> Store::rows_from(storage::Table table, std::string_view first, std::size_t count) {
  std::vector<std::string> rows;
  const auto at = reader_.cursor(table);
  std::size_t bytes = 0;
  for (at->seek(first); at->valid(); at->next()) {
    bytes += rows.emplace_back(at->key()).size();
    if (rows.size() >= count || bytes >= page_bytes) break;
  }
  spend(rows.size() + Pace::of_a_row(bytes));
  return rows;
}

Savepoint::Savepoint(Store& store)
    : store_(store),
      state_(store.state),
      messages_(store.extension != nullptr ? store.extension->signals.messages.size() : 0) {
  store.savepoint_ = this;
}

void Savepoint::note(storage::Table table, std::string_view row, std::optional<std::string_view> before) {
  rows_.push_back({table, std::string(row), std::optional<std::string>(before)});
  store_.put_bytes += row.size() + before.value_or("").size();
}

bool Savepoint::undo_one() {
  if (rows_.empty()) {
    store_.state = state_;
    if (store_.extension != nullptr) store_.extension->signals.messages.resize(messages_);
    return false;
  }
  Row& row = rows_.back();
  row.value ? store_.txn_->put(row.table, row.key, *std::move(row.value))
            : store_.txn_->erase(row.table, row.key);
  rows_.pop_back();
  store_.pace.spend(1);
  return true;
}

}  // namespace quorate::models::redis
