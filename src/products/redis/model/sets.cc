#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "redis/model/handlers.h"

namespace quorate::models::redis::handle {
namespace {

constexpr std::size_t most_combined_sets = 1024;
constexpr std::int64_t most_repeated_picks = 100'000;

// Members that are held in memory until the command ends. They may take as much as a reply.
struct Gathered {
  std::deque<Item> items;
  std::size_t bytes = 0;

  void add(Item item) {
    bytes += item.name.size() + item.value.size() + 32;
    items.push_back(std::move(item));
  }
  [[nodiscard]] bool fits() const { return bytes <= longest_reply; }
};

Stepwise<bool> tell_gathered(Call& call, const Gathered& gathered, bool values) {
  for (const Item& item : gathered.items) {
    if (values && call.reply.resp3) call.reply.array(2);
    call.reply.bulk(item.name);
    if (values) call.reply.bulk(item.value);
    call.store.pace.spend(Pace::of_a_row(item.name.size() + item.value.size()));
    co_await Pause(call.store.pace);
  }
  co_return true;
}

// Few of many are drawn one by one. Else each member is looked at once (Knuth's algorithm S).
Stepwise<bool> pick_distinct(Call& call, const Collection& from, std::uint64_t count, Gathered& picked) {
  count = std::min(count, from.size());
  if (!from.small() && count < from.size() / 16) {
    std::set<std::string> seen;
    // Where values are large, some members are in few windows or none. The walk below finds them.
    for (std::uint64_t tries = 4 * count; seen.size() < count && tries != 0 && picked.fits(); --tries) {
      Item item = from.any(call.rng);
      if (seen.insert(item.name).second) picked.add(std::move(item));
      co_await Pause(call.store.pace);
    }
    if (seen.size() == count || !picked.fits()) co_return true;
    picked = Gathered();
  }
  std::uint64_t left = from.size();
  for (Page page; picked.items.size() < count && picked.fits();) {
    page = from.page(page.next);
    for (Item& item : page.items) {
      if (call.rng.below(left--) >= count - picked.items.size()) continue;
      picked.add(std::move(item));
      std::swap(picked.items.back(), picked.items[call.rng.below(picked.items.size())]);
    }
    co_await Pause(call.store.pace);
  }
  co_return true;
}

// `keys` of them, from that word on.
Stepwise<bool> open_sets(Call& call, std::size_t first, std::size_t keys, std::vector<Collection>& sets) {
  if (keys > most_combined_sets) co_return call.fail("ERR at most 1024 sets can be combined");
  for (std::size_t i = first; i < first + keys; ++i) {
    auto members = call.collection(i);
    if (!members) co_return false;
    sets.push_back(std::move(*members));
    co_await Pause(call.store.pace);
  }
  co_return true;
}

// Counts the members of the first set that all others have, or that none has. It stops at `limit`.
Stepwise<std::uint64_t> sift(Call& call, const std::vector<Collection>& sets, bool in_all,
                             std::uint64_t limit, Gathered* into) {
  std::uint64_t found = 0;
  Page page;
  do {
    page = sets.front().page(page.next);
    for (Item& item : page.items) {
      bool wanted = true;
      for (std::size_t i = 1; i < sets.size() && wanted; ++i)
        wanted = sets[i].get(item.name).has_value() == in_all;
      if (wanted && into != nullptr) into->add(std::move(item));
      if (wanted && ++found == limit) co_return found;
      co_await Pause(call.store.pace);
    }
  } while (page.next != 0 && (into == nullptr || into->fits()));
  co_return found;
}

Stepwise<bool> unite(Call& call, const std::vector<Collection>& sets, Gathered& into) {
  std::set<std::string_view> seen;  // a deque does not move its items
  for (const Collection& members : sets) {
    Page page;
    do {
      page = members.page(page.next);
      for (Item& item : page.items) {
        if (seen.contains(item.name)) continue;
        into.add(std::move(item));
        seen.insert(into.items.back().name);
      }
      if (!into.fits()) co_return false;
      co_await Pause(call.store.pace);
    } while (page.next != 0);
  }
  co_return true;
}

void smallest_first(std::vector<Collection>& sets) {
  std::iter_swap(sets.begin(), std::ranges::min_element(sets, {}, &Collection::size));
}

Stepwise<bool> gather(Call& call, std::size_t first, Gathered& into) {
  std::vector<Collection> sets;
  const bool opened = co_await open_sets(call, first, call.words.size() - first, sets);
  if (!opened) co_return false;
  if (call.name.starts_with("sunion")) {
    co_await unite(call, sets, into);
  } else {
    const bool in_all = call.name.starts_with("sinter");
    if (in_all) smallest_first(sets);
    co_await sift(call, sets, in_all, 0, &into);
  }
  co_return into.fits() || call.fail("ERR the combined set would take more than 64 MiB");
}

}  // namespace

Stepwise<bool> sadd(Call& call) {
  auto members = call.collection(1);
  if (!members) co_return false;
  std::uint64_t added = 0;
  for (std::size_t i = 2; i < call.words.size(); ++i) {
    if (members->put(call.words[i], "")) ++added;
    co_await Pause(call.store.pace);
  }
  if (added != 0) members->save();
  call.reply.count(added);
  co_return true;
}

Stepwise<bool> smismember(Call& call) {
  const auto members = call.collection(1);
  if (!members) co_return false;
  call.reply.array(call.words.size() - 2);
  for (std::size_t i = 2; i < call.words.size(); ++i) {
    call.reply.count(members->get(call.words[i]) ? 1 : 0);
    co_await Pause(call.store.pace);
  }
  co_return true;
}

void smove(Call& call) {
  if (!call.key(1).exists) return call.reply.count(0);
  auto from = call.collection(1);
  if (!from) return;
  auto to = call.collection(2);
  if (!to) return;
  const std::string_view member = call.words[3];
  if (call.words[1] == call.words[2]) return call.reply.count(from->get(member) ? 1 : 0);
  if (!from->erase(member)) return call.reply.count(0);
  call.store.event = "srem";
  from->save();
  call.store.event = "sadd";
  if (to->put(member, "")) to->save();
  call.reply.count(1);
}

Stepwise<bool> spop(Call& call) {
  if (call.words.size() > 3) co_return call.fail(syntax_error);
  const bool many = call.words.size() == 3;
  const std::int64_t count = many ? integer_of(call.words[2]).value_or(-1) : 1;
  if (count < 0) co_return call.fail("ERR value is out of range, must be positive");
  auto members = call.collection(1);
  if (!members) co_return false;
  Gathered picked;
  co_await pick_distinct(call, *members, static_cast<std::uint64_t>(count), picked);
  if (!picked.fits()) co_return call.fail(reply_too_large);
  for (const Item& item : picked.items) {
    members->erase(item.name);
    co_await Pause(call.store.pace);
  }
  if (!picked.items.empty()) members->save();
  if (many) call.reply.set(picked.items.size());
  if (!many && picked.items.empty()) call.reply.null();
  co_await tell_gathered(call, picked, false);
  co_return true;
}

Stepwise<bool> random_members(Call& call) {
  const std::size_t words = call.words.size();
  const bool of_hash = call.name == "hrandfield";
  if (words > 3 && !of_hash) co_return call.fail(syntax_error);
  std::optional<std::int64_t> count = 1;
  if (words > 2) count = call.integer(2);
  if (!count) co_return false;
  const bool values = words == 4 && is(call.words[3], "withvalues");
  if (words > 3 && !values) co_return call.fail(syntax_error);
  if (*count < -most_repeated_picks)
    co_return call.fail("ERR value is out of range, must be -100000 or more");
  const auto members = call.collection(1);
  if (!members) co_return false;
  Gathered picked;
  if (*count > 0) co_await pick_distinct(call, *members, static_cast<std::uint64_t>(*count), picked);
  for (std::int64_t i = *count; i < 0 && members->size() != 0 && picked.fits(); ++i) {
    picked.add(members->any(call.rng));
    co_await Pause(call.store.pace);
  }
  if (!picked.fits()) co_return call.fail(reply_too_large);
  if (words > 2) call.reply.array(picked.items.size() * (values && !call.reply.resp3 ? 2 : 1));
  if (words == 2 && picked.items.empty()) call.reply.null();
  co_await tell_gathered(call, picked, values);
  co_return true;
}

Stepwise<bool> combine(Call& call) {
  Gathered result;
  const bool gathered = co_await gather(call, 1, result);
  if (!gathered) co_return false;
  call.reply.set(result.items.size());
  co_await tell_gathered(call, result, false);
  co_return true;
}

Stepwise<bool> combine_and_store(Call& call) {
  Gathered result;
  const bool gathered = co_await gather(call, 2, result);
  if (!gathered) co_return false;
  Key key = call.key(1);
  key.record = Record();
  Collection members(call.store, std::move(key), Type::set);
  for (const Item& item : result.items) {
    members.put(item.name, "");
    co_await Pause(call.store.pace);
  }
  members.save();
  call.reply.count(result.items.size());
  co_return true;
}

Stepwise<bool> sintercard(Call& call) {
  const std::int64_t given = integer_of(call.words[1]).value_or(0);
  if (given < 1) co_return call.fail("ERR numkeys should be greater than 0");
  const auto count = static_cast<std::size_t>(given);
  if (count > call.words.size() - 2)
    co_return call.fail("ERR Number of keys can't be greater than number of args");
  std::int64_t limit = 0;
  for (std::size_t i = 2 + count; i < call.words.size(); i += 2) {
    if (!is(call.words[i], "limit") || i + 1 == call.words.size()) co_return call.fail(syntax_error);
    limit = integer_of(call.words[i + 1]).value_or(-1);
    if (limit < 0) co_return call.fail("ERR LIMIT can't be negative");
  }
  std::vector<Collection> sets;
  const bool opened = co_await open_sets(call, 2, count, sets);
  if (!opened) co_return false;
  smallest_first(sets);
  const std::uint64_t found = co_await sift(call, sets, true, static_cast<std::uint64_t>(limit), nullptr);
  call.reply.count(found);
  co_return true;
}

}  // namespace quorate::models::redis::handle
