#include <utility>

#include "redis/model/decimal.h"
#include "redis/model/handlers.h"

namespace quorate::models::redis::handle {
namespace {

void tell_field(Call& call, const Collection& hash, std::size_t at) {
  const auto value = hash.get(call.words[at]);
  value ? call.reply.bulk(*value) : call.reply.null();
}

}  // namespace

Stepwise<bool> hset(Call& call) {
  if (call.words.size() % 2 != 0) {
    call.reply.wrong_arity(call.name);
    co_return false;
  }
  auto hash = call.collection(1);
  if (!hash) co_return false;
  const std::uint64_t before = hash->size();
  for (std::size_t i = 2; i < call.words.size(); i += 2) {
    hash->put(call.words[i], call.words[i + 1]);
    co_await Pause(call.store.pace);
  }
  hash->save();
  call.name == "hmset" ? call.reply.ok() : call.reply.count(hash->size() - before);
  co_return true;
}

void hsetnx(Call& call) {
  auto hash = call.collection(1);
  if (!hash) return;
  if (hash->get(call.words[2])) return call.reply.count(0);
  hash->put(call.words[2], call.words[3]);
  hash->save();
  call.reply.count(1);
}

void hget(Call& call) {
  if (const auto hash = call.collection(1)) tell_field(call, *hash, 2);
}

Stepwise<bool> hmget(Call& call) {
  const auto hash = call.collection(1);
  if (!hash) co_return false;
  call.reply.array(call.words.size() - 2);
  for (std::size_t i = 2; i < call.words.size() && !call.too_large(); ++i) {
    tell_field(call, *hash, i);
    co_await Pause(call.store.pace);
  }
  co_return true;
}

void hstrlen(Call& call) {
  if (const auto hash = call.collection(1)) call.reply.count(hash->get(call.words[2]).value_or("").size());
}

void hincrby(Call& call) {
  const auto more = call.integer(3);
  if (!more) return;
  auto hash = call.collection(1);
  if (!hash) return;
  const auto sum =
      call.add(hash->get(call.words[2]).value_or("0"), *more, "ERR hash value is not an integer");
  if (!sum) return;
  hash->put(call.words[2], std::to_string(*sum));
  hash->save();
  call.reply.integer(*sum);
}

void hincrbyfloat(Call& call) {
  if (!Decimal::of(call.words[3])) return call.reply.error(not_a_float);
  auto hash = call.collection(1);
  if (!hash) return;
  const auto sum =
      call.add_float(hash->get(call.words[2]).value_or("0"), call.words[3], "ERR hash value is not a float");
  if (!sum) return;
  hash->put(call.words[2], *sum);
  hash->save();
  call.reply.bulk(*sum);
}

void count_members(Call& call) {
  if (const auto members = call.collection(1)) call.reply.count(members->size());
}

void has_member(Call& call) {
  if (const auto members = call.collection(1)) call.reply.count(members->get(call.words[2]) ? 1 : 0);
}

Stepwise<bool> erase_members(Call& call) {
  auto members = call.collection(1);
  if (!members) co_return false;
  std::uint64_t erased = 0;
  for (std::size_t i = 2; i < call.words.size(); ++i) {
    if (members->erase(call.words[i])) ++erased;
    co_await Pause(call.store.pace);
  }
  if (erased != 0) members->save();
  call.reply.count(erased);
  co_return true;
}

Stepwise<bool> list_members(Call& call) {
  const auto members = call.collection(1);
  if (!members) co_return false;
  const bool names = call.name != "hvals";
  const bool values = call.name == "hvals" || call.name == "hgetall";
  if (names && values) {
    call.reply.map(members->size());
  } else {
    call.name == "smembers" ? call.reply.set(members->size()) : call.reply.array(members->size());
  }
  Page page;
  do {
    page = members->page(page.next);
    for (const Item& item : page.items) {
      if (names) call.reply.bulk(item.name);
      if (values) call.reply.bulk(item.value);
    }
    co_await Pause(call.store.pace);
  } while (page.next != 0 && !call.too_large());
  co_return true;
}

void scan_members(Call& call) {
  const auto cursor = call.cursor(2);
  if (!cursor) return;
  const auto members = call.collection(1);
  if (!members) return;
  const auto options = members->size() == 0 ? Scan() : call.scan_options(3);
  if (!options) return;
  Page page = members->page(*cursor, options->count);
  call.keep_matching(page.items, options->pattern);
  const bool values = call.name == "hscan";
  call.reply.array(2);
  call.reply.bulk(std::to_string(page.next));
  call.reply.array(page.items.size() * (values ? 2 : 1));
  for (const Item& item : page.items) {
    call.reply.bulk(item.name);
    if (values) call.reply.bulk(item.value);
  }
}

}  // namespace quorate::models::redis::handle
