// A list is a tree whose entries have no keys.
#include <algorithm>
#include <utility>

#include "redis/model/blocking.h"
#include "redis/model/handlers.h"
#include "redis/model/tree.h"

namespace quorate::models::redis::handle {
namespace {

std::optional<Tree> list_at(Call& call, std::size_t at) {
  auto key = call.key(at, Type::list);
  return key ? std::optional(Tree(call.store, std::move(*key), Type::list)) : std::nullopt;
}

std::optional<std::uint64_t> list_rank(std::int64_t index, const Tree& list) {
  const auto size = static_cast<std::int64_t>(list.size());
  if (index < -size || index >= size) return std::nullopt;
  return static_cast<std::uint64_t>(index < 0 ? index + size : index);
}

std::uint64_t magnitude(std::int64_t number) {
  return number < 0 ? 0 - static_cast<std::uint64_t>(number) : static_cast<std::uint64_t>(number);
}

Stepwise<bool> tell_elements(Call& call, Tree& list, Ranks ranks, bool backwards) {
  TreeWalk walk(list, ranks.first, ranks.end, backwards);
  while (const Entry* entry = walk.next()) {
    call.reply.bulk(entry->value);
    if (call.too_large()) co_return false;
    co_await Pause(call.store.pace);
  }
  co_return true;
}

Stepwise<bool> erase_elements(Call& call, Tree& list, std::uint64_t first, std::uint64_t count) {
  while (count != 0) {
    count -= list.erase(first, count).size();
    co_await Pause(call.store.pace);
  }
  co_return true;
}

// Writes the elements without a head. Nothing is taken if they do not fit into the reply.
Stepwise<bool> pop_elements(Call& call, Tree& list, bool front, std::uint64_t count) {
  if (count == 0) co_return true;
  const std::uint64_t first = front ? 0 : list.size() - count;
  const Ranks ranks{first, first + count};
  const bool told = co_await tell_elements(call, list, ranks, !front);
  call.refused_for_size = !told;
  if (!told) co_return false;
  co_await erase_elements(call, list, first, count);
  call.store.event = front ? "lpop" : "rpop";
  list.save();
  co_return true;
}

}  // namespace

Stepwise<bool> push(Call& call) {
  auto list = list_at(call, 1);
  if (!list) co_return false;
  if (list->size() != 0 || !call.name.ends_with('x')) {
    for (std::size_t i = 2; i < call.words.size(); ++i) {
      list->insert(call.name.starts_with('l') ? 0 : list->size(), {}, call.words[i]);
      co_await Pause(call.store.pace);
    }
    list->save();
  }
  call.reply.count(list->size());
  co_return true;
}

Stepwise<bool> pop(Call& call) {
  if (call.words.size() > 3) {
    call.reply.wrong_arity(call.name);
    co_return false;
  }
  const bool many = call.words.size() == 3;
  const std::int64_t wanted = many ? integer_of(call.words[2]).value_or(-1) : 1;
  if (wanted < 0) co_return call.fail(not_positive);
  auto list = list_at(call, 1);
  if (!list) co_return false;
  if (list->size() == 0) {
    many ? call.reply.null_array() : call.reply.null();
    co_return true;
  }
  const std::uint64_t count = std::min(magnitude(wanted), list->size());
  if (many) call.reply.array(count);
  co_return co_await pop_elements(call, *list, call.name == "lpop", count);
}

// BLPOP, BRPOP, LMPOP and BLMPOP.
Stepwise<bool> pop_from_first_list(Call& call) {
  const bool many = call.name.ends_with("mpop");
  std::optional<MultiPop> how;
  if (many) {
    how = multi_pop(call, "left", "right");
  } else if (const auto timeout = timeout_at(call, call.words.size() - 1)) {
    how = MultiPop{1, call.words.size() - 1, call.name == "blpop", 1, *timeout};
  }
  if (!how) co_return false;
  for (std::size_t at = how->first_key; at < how->end_of_keys; ++at) {
    co_await Pause(call.store.pace);
    auto list = list_at(call, at);
    if (!list) co_return false;
    if (!may_take(call, call.words[at], list->size())) continue;
    const std::uint64_t count = std::min(how->count, list->size());
    call.reply.array(2);
    call.reply.bulk(call.words[at]);
    if (many) call.reply.array(count);
    co_return co_await pop_elements(call, *list, how->front, count);
  }
  block(call, how->timeout_ms);
  co_return true;
}

// LMOVE, RPOPLPUSH and their blocking forms.
void lmove(Call& call) {
  const bool has_ends = call.name.ends_with("lmove");
  for (std::size_t at = 3; has_ends && at < 5; ++at) {
    if (!is(call.words[at], "left") && !is(call.words[at], "right")) return call.reply.error(syntax_error);
  }
  const bool from_front = has_ends && is(call.words[3], "left");
  const bool to_front = !has_ends || is(call.words[4], "left");
  const auto timeout = call.name.starts_with('b') ? timeout_at(call, call.words.size() - 1) : 0;
  auto from = timeout ? list_at(call, 1) : std::nullopt;
  if (!from) return;
  if (!may_take(call, call.words[1], from->size()))
    return call.waiter != nullptr ? block(call, *timeout) : call.reply.null();
  const bool rotates = call.words[1] == call.words[2];
  auto other = rotates ? std::nullopt : list_at(call, 2);
  if (!rotates && !other) return;
  Tree& to = rotates ? *from : *other;
  const std::vector<Entry> taken = from->erase(from_front ? 0 : from->size() - 1);
  to.insert(to_front ? 0 : to.size(), {}, taken.front().value);
  call.store.event = to_front ? "lpush" : "rpush";
  to.save();
  call.store.event = from_front ? "lpop" : "rpop";
  from->save();
  call.reply.bulk(taken.front().value);
}

void llen(Call& call) {
  if (const auto key = call.key(1, Type::list)) call.reply.count(key->record.size);
}

void lindex(Call& call) {
  auto list = list_at(call, 1);
  if (!list) return;
  const auto index = list->size() == 0 ? 0 : call.integer(2);
  if (!index) return;
  const auto rank = list_rank(*index, *list);
  rank ? call.reply.bulk(list->at(*rank).value) : call.reply.null();
}

void lset(Call& call) {
  auto list = list_at(call, 1);
  if (!list) return;
  if (list->size() == 0) return call.reply.error("ERR no such key");
  const auto index = call.integer(2);
  if (!index) return;
  const auto rank = list_rank(*index, *list);
  if (!rank) return call.reply.error("ERR index out of range");
  list->replace(*rank, call.words[3]);
  list->save();
  call.reply.ok();
}

// LRANGE and LTRIM.
Stepwise<bool> lrange(Call& call) {
  const auto start = call.integer(2);
  const auto stop = start ? call.integer(3) : std::nullopt;
  auto list = stop ? list_at(call, 1) : std::nullopt;
  if (!list) co_return false;
  const Ranks ranks = Ranks::between(*start, *stop, list->size());
  if (call.name == "lrange") {
    call.reply.array(ranks.size());
    co_return co_await tell_elements(call, *list, ranks, false);
  }
  call.reply.ok();
  if (list->size() == 0) co_return true;
  co_await erase_elements(call, *list, ranks.end, list->size() - ranks.end);
  co_await erase_elements(call, *list, 0, ranks.first);
  list->save();
  co_return true;
}

Stepwise<bool> linsert(Call& call) {
  const bool after = is(call.words[2], "after");
  if (!after && !is(call.words[2], "before")) co_return call.fail(syntax_error);
  auto list = list_at(call, 1);
  if (!list) co_return false;
  TreeWalk walk(*list, 0, list->size());
  std::uint64_t rank = 0;
  while (const Entry* entry = walk.next()) {
    if (entry->value == call.words[3]) break;
    ++rank;
    co_await Pause(call.store.pace);
  }
  if (rank == list->size()) {
    call.reply.integer(rank == 0 ? 0 : -1);
    co_return true;
  }
  list->insert(after ? rank + 1 : rank, {}, call.words[4]);
  list->save();
  call.reply.count(list->size());
  co_return true;
}

Stepwise<bool> lrem(Call& call) {
  const auto count = call.integer(2);
  auto list = count ? list_at(call, 1) : std::nullopt;
  if (!list) co_return false;
  const bool backwards = *count < 0;
  const std::uint64_t most = *count == 0 ? UINT64_MAX : magnitude(*count);
  std::uint64_t removed = 0;
  for (std::uint64_t kept = 0; kept < list->size() && removed < most;) {
    const auto next_rank = [&] { return backwards ? list->size() - 1 - kept : kept; };
    for (const Entry& entry : list->slice(next_rank(), UINT64_MAX, backwards)) {
      if (removed < most && entry.value == call.words[3]) {
        list->erase(next_rank());
        ++removed;
      } else {
        ++kept;
      }
    }
    co_await Pause(call.store.pace);
  }
  if (removed != 0) list->save();
  call.reply.count(removed);
  co_return true;
}

Stepwise<bool> lpos(Call& call) {
  std::int64_t rank = 1;
  std::int64_t count = -1;  // not given
  std::int64_t longest = 0;
  for (std::size_t i = 3; i < call.words.size(); i += 2) {
    if (i + 1 == call.words.size()) co_return call.fail(syntax_error);
    if (is(call.words[i], "rank")) {
      const auto given = call.integer(i + 1);
      if (!given) co_return false;
      rank = *given;
      if (rank != 0) continue;
      co_return call.fail(
          "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use "
          "negative "
          "to start from the end of the list");
    }
    const bool counts = is(call.words[i], "count");
    if (!counts && !is(call.words[i], "maxlen")) co_return call.fail(syntax_error);
    const std::int64_t given = integer_of(call.words[i + 1]).value_or(-1);
    if (given < 0)
      co_return call.fail(counts ? "ERR COUNT can't be negative" : "ERR MAXLEN can't be negative");
    (counts ? count : longest) = given;
  }
  auto list = list_at(call, 1);
  if (!list) co_return false;
  const std::uint64_t size = list->size();
  const std::uint64_t looked_at = longest == 0 ? size : std::min(size, magnitude(longest));
  const std::uint64_t most = count == 0 ? UINT64_MAX : magnitude(count);
  const std::size_t begins = call.reply.text.size();
  TreeWalk walk(*list, rank < 0 ? size - looked_at : 0, rank < 0 ? size : looked_at, rank < 0);
  std::uint64_t matches = 0;
  std::uint64_t told = 0;
  for (std::uint64_t i = 0; i < looked_at && told < most && !call.too_large(); ++i) {
    if (walk.next()->value == call.words[2] && ++matches >= magnitude(rank)) {
      call.reply.count(rank < 0 ? size - 1 - i : i);
      ++told;
    }
    co_await Pause(call.store.pace);
  }
  if (count >= 0) call.reply.array_at(begins, told);
  if (count < 0 && told == 0) call.reply.null();
  co_return true;
}

}  // namespace quorate::models::redis::handle
