#include "redis/ring/value.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/codec.h"
#include "redis/model/decimal.h"
#include "redis/model/words.h"

namespace quorate::eventual {
namespace {

using models::redis::Decimal;

// Totals wrap around, and their differences are right all the same.
__extension__ using Total = unsigned __int128;

auto identity(const Cell& cell) { return std::tuple(cell.kind, cell.name.view(), cell.writer, cell.run); }
bool in_front(const Cell& a, const Cell& b) { return identity(a) < identity(b); }
bool is_malformed(const Cell& cell) {
  return !cell.is_member() && (cell.kind > Kind::expiry || !cell.name.empty());
}
bool is_later(const Cell& a, const Cell* b) {
  return b == nullptr || std::tie(a.time, a.writer) > std::tie(b->time, b->writer);
}

Total total_in(const Bytes& bytes) {
  Total total = 0;
  for (const char byte : bytes.view()) total = total << 8U | static_cast<unsigned char>(byte);
  return total;
}

Bytes bytes_of(Total total) {
  std::string bytes;
  for (; total != 0; total >>= 8U) bytes.insert(bytes.begin(), static_cast<char>(total));
  return Bytes::copy(bytes);
}

std::optional<Total> number_in(std::string_view text) {
  const auto number = Decimal::of(text);
  const auto units = number ? number->units() : std::nullopt;
  return units ? std::optional(static_cast<Total>(*units)) : std::nullopt;
}

bool has_news(const Cell& cell, const Cell& for_this) {
  return cell.serial > for_this.serial || cell.removed > for_this.removed || cell.round > for_this.round;
}

void merge_cell(Cell& into, const Cell& other) {
  if (other.serial > into.serial) {
    into.serial = other.serial;
    into.time = other.time;
    into.value = other.value;
  }
  if (other.removed > into.removed) {
    into.removed = other.removed;
    into.taken = other.taken;
  }
  into.round = std::max(into.round, other.round);
  if (!into.live() && into.run == 0) into.value = {};
}

const Cell* last_put(Cells slot) {
  const Cell* last = nullptr;
  for (const Cell& cell : slot) {
    if (cell.live() && cell.run == 0 && is_later(cell, last)) last = &cell;
  }
  return last;
}

// Cells are timed in microseconds.
std::uint64_t cell_time_at(std::int64_t unix_ms) {
  return std::min(static_cast<std::uint64_t>(unix_ms), UINT64_MAX / 1000) * 1000;
}

// Content with a later time than this survives the time to live.
std::uint64_t last_time_that_expires(const Value& value) {
  const Cell* expiry = last_put(slot_of(value, Kind::expiry, ""));
  if (expiry == nullptr) return 0;
  return std::max(expiry->time, cell_time_at(models::redis::integer_of(expiry->value.view()).value_or(0)));
}

const Cell* last_content(const Value& value) {
  const Cell* last = nullptr;
  for (const Cell& cell : value) {
    if (cell.live() && cell.kind != Kind::expiry && is_later(cell, last)) last = &cell;
  }
  return last;
}

}  // namespace

Bytes row_of(const Value& value) { return value.empty() ? Bytes() : codec::encode(value); }

std::optional<Value> value_in(const Bytes& row) {
  if (row.empty()) return Value();
  auto value = codec::decode<Value>(row);
  const auto unordered = [](const Cell& a, const Cell& b) { return !in_front(a, b); };
  if (!value || std::ranges::adjacent_find(*value, unordered) != value->end() ||
      std::ranges::any_of(*value, is_malformed))
    return std::nullopt;
  return *std::move(value);
}

void put_in_order(Value& cells) { std::ranges::sort(cells, in_front); }

bool merge(Value& into, const Value& other) {
  bool changed = false;
  const std::size_t own = into.size();
  std::size_t at = 0;
  for (const Cell& cell : other) {
    while (at < own && in_front(into[at], cell)) ++at;
    if (at == own || in_front(cell, into[at])) {
      into.push_back(cell);
    } else if (has_news(cell, into[at])) {
      merge_cell(into[at], cell);
      changed = true;
    }
  }
  std::inplace_merge(into.begin(), into.begin() + static_cast<std::ptrdiff_t>(own), into.end(), in_front);
  return changed || into.size() != own;
}

void subtract(Value& from, const Value& known) {
  std::erase_if(from, [&known](const Cell& cell) {
    const auto same = std::lower_bound(known.begin(), known.end(), cell, in_front);
    return same != known.end() && !in_front(cell, *same) && !has_news(cell, *same);
  });
}

void collect_tombstones(Value& value, Round now) {
  std::erase_if(value,
                [now](const Cell& cell) { return !cell.live() && cell.round + rounds_to_forget <= now; });
}

Round last_change(const Value& value) {
  Round last = 0;
  for (const Cell& cell : value) last = std::max(last, cell.round);
  return last;
}

// Of two types the later one shows. A later string ends a time to live, as SET does.
Shape shape_of(const Value& value) {
  const Cell* last = last_content(value);
  Shape shape;
  if (last != nullptr) shape.kind = last->kind;
  const Cell* expiry = last_put(slot_of(value, Kind::expiry, ""));
  if (expiry == nullptr) return shape;
  const Cell* string = shape.kind == Kind::string ? last_put(slot_of(value, Kind::string, "")) : nullptr;
  if (string == nullptr || string->time <= expiry->time)
    shape.ends_ms = models::redis::integer_of(expiry->value.view()).value_or(0);
  return shape;
}

Shape shape_at(const Value& value, std::int64_t unix_ms) {
  const Shape shape = shape_of(value);
  if (!shape.kind) return {};
  if (shape.ends_ms == 0 || shape.ends_ms > unix_ms) return shape;
  return last_content(value)->time > last_time_that_expires(value) ? Shape{shape.kind} : Shape();
}

bool has_expired(const Value& value, std::int64_t unix_ms) {
  if (slot_of(value, Kind::expiry, "").empty()) return false;
  const std::int64_t ends_ms = shape_of(value).ends_ms;
  return ends_ms != 0 && ends_ms <= unix_ms;
}

bool is_stray_persist(const Value& value) {
  const Cell* expiry = last_put(slot_of(value, Kind::expiry, ""));
  return expiry != nullptr && expiry->value == "0" && last_content(value) == nullptr;
}

Cells slot_of(const Value& value, Kind kind, std::string_view name) {
  const auto found = std::ranges::equal_range(value, std::pair(kind, name), {}, [](const Cell& cell) {
    return std::pair(cell.kind, cell.name.view());
  });
  return {found.begin(), found.end()};
}

// Increments count on top of the last string, if that is a number.
std::optional<Bytes> text_of(Cells slot) {
  std::optional<Total> sum;
  for (const Cell& cell : slot) {
    if (cell.live() && cell.run != 0) sum = sum.value_or(0) + total_in(cell.value) - total_in(cell.taken);
  }
  const Cell* last = last_put(slot);
  if (!sum) return last != nullptr ? std::optional(last->value) : std::nullopt;
  const auto base = number_in(last != nullptr ? last->value.view() : "0");
  if (!base) return last->value;
  return Bytes::adopt(Decimal::text_of(static_cast<Decimal::Units>(*base + *sum)));
}

void for_each_slot(const Value& value, Kind kind,
                   const std::function<bool(std::string_view, const Bytes&)>& visit) {
  for (auto first = value.begin(); first != value.end();) {
    const auto end = std::find_if(first, value.end(), [&first](const Cell& cell) {
      return cell.kind != first->kind || cell.name != first->name;
    });
    const auto text = first->kind == kind ? text_of({first, end}) : std::nullopt;
    if (text && !visit(first->name.view(), *text)) return;
    first = end;
  }
}

void Edit::remove(Cells cells) {
  for (const Cell& cell : cells) {
    if (!cell.live()) continue;
    Cell& tombstone = changes_.emplace_back(cell);
    tombstone.removed = cell.serial;
    tombstone.round = std::max(cell.round, author_->round);
    (cell.run != 0 ? tombstone.taken : tombstone.value) = cell.run != 0 ? cell.value : Bytes();
  }
}

void Edit::remove_all() {
  has_removed_all_ = true;
  remove(*value_);
}

void Edit::remove_all_but(Kind kind) {
  for (const Cell& cell : *value_) {
    if (cell.kind != kind && cell.kind != Kind::expiry) remove({&cell, 1});
  }
}

void Edit::remove_expired() {
  const std::uint64_t last_time = last_time_that_expires(*value_);
  for (const Cell& cell : *value_) {
    if (cell.kind == Kind::expiry || cell.time <= last_time) remove({&cell, 1});
  }
}

void Edit::end_with(std::int64_t unix_ms) { latest_time_ = cell_time_at(unix_ms); }

Cell& Edit::write(Kind kind, std::string_view name, Bytes text) {
  return changes_.emplace_back(Cell{.kind = kind,
                                    .name = Bytes::copy(name),
                                    .writer = author_->writer,
                                    .serial = ++author_->serial,
                                    .time = std::min(author_->time, latest_time_),
                                    .round = author_->round,
                                    .value = std::move(text)});
}

void Edit::put(Kind kind, std::string_view name, Bytes text) {
  remove(slot_of(*value_, kind, name));
  write(kind, name, std::move(text));
  has_put_ = true;
}

// PERSIST writes the end 0, so that it wins over an earlier EXPIRE which it has not seen. A new string needs
// no such mark: it ends every earlier time to live by itself.
void Edit::expire(std::int64_t unix_ms) {
  remove(slot_of(*value_, Kind::expiry, ""));
  if (unix_ms == 0 && has_put_) return;
  Cell& cell = write(Kind::expiry, "", Bytes::copy(std::to_string(unix_ms)));
  // The content that it is meant for may come from a clock that is ahead, and must not survive it.
  const Cell* content = has_put_ ? nullptr : last_content(*value_);
  if (content != nullptr) cell.time = std::max(cell.time, content->time);
}

void Edit::add(Kind kind, std::string_view name, std::string_view before, std::string_view after,
               std::uint64_t trusted_above) {
  const Cell* own = nullptr;
  for (const Cell& cell : slot_of(*value_, kind, name)) {
    if (cell.writer == author_->writer && cell.run != 0 && cell.serial > trusted_above) own = &cell;
  }
  const Total more = number_in(after).value_or(0) - number_in(before).value_or(0);
  Cell& cell = write(kind, name, bytes_of((own != nullptr ? total_in(own->value) : 0) + more));
  cell.run = own != nullptr ? own->run : cell.serial;
}

bool Edit::apply() {
  put_in_order(changes_);
  Value changes;
  for (Cell& cell : std::exchange(changes_, {})) {
    if (changes.empty() || in_front(changes.back(), cell)) {
      changes.push_back(std::move(cell));
    } else {
      merge_cell(changes.back(), cell);
    }
  }
  return merge(*value_, changes);
}

}  // namespace quorate::eventual
