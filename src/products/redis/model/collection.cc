#include "redis/model/collection.h"

#include <utility>

#include "redis/model/words.h"

namespace quorate::models::redis {
namespace {

constexpr std::uint64_t most_small_members = 128;
constexpr std::size_t most_small_bytes = 2048;

}  // namespace

Collection::Collection(Store& store, Key key, Type type)
    : store_(&store), key_(std::move(key)), packed_(key_.record.body.view()) {
  key_.record.type = type;
}

std::optional<Collection::Found> Collection::find(std::string_view name) const {
  store_->pace.spend(1);
  for (std::string_view rest = packed_;;) {
    const std::size_t before = rest.size();
    const auto its = take_word(rest);
    const auto value = take_word(rest);
    if (!its || !value) return std::nullopt;
    if (*its == name) return Found{packed_.size() - before, before - rest.size(), *value};
  }
}

std::optional<std::string> Collection::get(std::string_view name) const {
  if (!small()) return store_->get(table::members, row_of(key_.record.id, name));
  const auto found = find(name);
  return found ? std::optional<std::string>(found->value) : std::nullopt;
}

Page Collection::page(std::uint64_t cursor, std::size_t count) const {
  if (!small()) return store_->page(table::members, key_.record.id, cursor, count);
  Page all;
  std::string_view rest = packed_;
  while (const auto name = take_word(rest))
    all.items.push_back({std::string(*name), std::string(take_word(rest).value_or(""))});
  store_->pace.spend(1 + all.items.size() / 8);
  return all;
}

Item Collection::any(Rng& rng) const {
  std::vector<Item> some = small() ? page(0).items : store_->window(table::members, key_.record.id, rng);
  return std::move(some[rng.below(some.size())]);
}

bool Collection::put(std::string_view name, std::string_view value) {
  bool fresh = false;
  if (small()) {
    std::string pair;
    pack(pair, name);
    pack(pair, value);
    const auto found = find(name);
    fresh = !found;
    fresh ? packed_.append(pair) : packed_.replace(found->begin, found->length, pair);
  } else {
    const std::string row = row_of(key_.record.id, name);
    const auto before = store_->get(table::members, row);
    fresh = !before;
    if (before != value) store_->put(table::members, row, before, Bytes::copy(value));
  }
  if (fresh) ++key_.record.size;
  if (small() && (size() > most_small_members || packed_.size() > most_small_bytes)) spread();
  return fresh;
}

void Collection::spread() {
  const Page all = page(0);
  const std::uint64_t id = key_.record.id = ++store_->state.last_id;
  store_->put(table::members, fence_of(id), std::nullopt, {});
  for (const Item& item : all.items)
    store_->put(table::members, row_of(id, item.name), std::nullopt, Bytes::copy(item.value));
  packed_.clear();
}

bool Collection::erase(std::string_view name) {
  if (small()) {
    const auto found = find(name);
    if (!found) return false;
    packed_.erase(found->begin, found->length);
  } else {
    const std::string row = row_of(key_.record.id, name);
    const auto before = store_->get(table::members, row);
    if (!before) return false;
    store_->erase(table::members, row, *before);
  }
  --key_.record.size;
  return true;
}

void Collection::save() {
  if (size() == 0) return store_->remove(key_);
  key_.record.body = Bytes::copy(packed_);
  store_->save(key_);
}

}  // namespace quorate::models::redis
