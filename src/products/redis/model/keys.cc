#include <array>
#include <utility>

#include "redis/model/handlers.h"

namespace quorate::models::redis::handle {
namespace {

std::string_view type_name(const Key& key) {
  if (!key.exists) return "none";
  constexpr std::array<std::string_view, 6> names{"string", "hash", "set", "list", "zset", "stream"};
  return names.at(static_cast<std::size_t>(key.record.type));
}

Database& database_of(Call& call) { return call.store.state.databases[call.database]; }

Key key_in(Call& call, Item& item) {
  return call.store.key_of(row_of(database_of(call).id, item.name), std::move(item.value));
}

// Writes the keys of one page that are wanted, counts them, and gives the next cursor.
std::uint64_t tell_keys(Call& call, std::uint64_t cursor, const Scan& scan, std::size_t& told) {
  if (database_of(call).keys == 0) return 0;
  Page page = call.store.page(table::keys, database_of(call).id, cursor, scan.count);
  call.keep_matching(page.items, scan.pattern);
  if (call.too_costly) return 0;
  for (Item& item : page.items) {
    const Key key = key_in(call, item);
    if (!key.exists || (scan.type && !is(*scan.type, type_name(key)))) continue;
    call.reply.bulk(item.name);
    ++told;
  }
  return page.next;
}

struct ExpireOptions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
};

bool read_expire_options(Call& call, ExpireOptions& options) {
  for (const std::string_view word : call.words.subspan(3)) {
    bool* option = is(word, "nx")   ? &options.nx
                   : is(word, "xx") ? &options.xx
                   : is(word, "gt") ? &options.gt
                   : is(word, "lt") ? &options.lt
                                    : nullptr;
    if (option == nullptr) return call.fail("ERR Unsupported option " + std::string(word.substr(0, 128)));
    *option = true;
  }
  if (options.nx && (options.xx || options.gt || options.lt))
    return call.fail("ERR NX and XX, GT or LT options at the same time are not compatible");
  if (options.gt && options.lt) return call.fail("ERR GT and LT options at the same time are not compatible");
  return true;
}

// A date is compared with the date that was given, and a length with the time that is left.
bool allows(Call& call, const ExpireOptions& options, const Expiry& now, const Deadline& end) {
  if (now.none()) return !options.xx && !options.gt;
  auto order = end.unix_ms <=> now.unix_ms;
  if (!call.name.ends_with("at")) {
    order = end.passed
                ? std::strong_ordering::less
                : static_cast<std::uint64_t>(end.unix_ms - call.batch.unix_ms) <=> call.store.ms_left(now);
  }
  return !options.nx && (!options.gt || std::is_gt(order)) && (!options.lt || std::is_lt(order));
}

}  // namespace

void ping(Words words, Reply& reply) {
  if (words.size() > 2) return reply.wrong_arity("ping");
  words.size() == 2 ? reply.bulk(words[1]) : reply.status("PONG");
}

void echo(Words words, Reply& reply) { reply.bulk(words[1]); }

// The port keeps what is watched. Within a transaction nothing is left to do.
void unwatch(Words /*words*/, Reply& reply) { reply.ok(); }

Stepwise<bool> del(Call& call) {
  std::uint64_t removed = 0;
  for (std::size_t i = 1; i < call.words.size(); ++i) {
    Key key = call.key(i);
    if (key.exists) ++removed;
    call.store.remove(key);
    co_await Pause(call.store.pace);
  }
  call.reply.count(removed);
  co_return true;
}

Stepwise<bool> exists(Call& call) {
  std::uint64_t found = 0;
  for (std::size_t i = 1; i < call.words.size(); ++i) {
    if (call.key(i).exists) ++found;
    co_await Pause(call.store.pace);
  }
  call.reply.count(found);
  co_return true;
}

void type(Call& call) { call.reply.status(type_name(call.key(1))); }

void rename(Call& call) {
  Key from = call.key(1);
  if (!from.exists) return call.reply.error("ERR no such key");
  Key to = call.key(2);
  const bool only_new = call.name == "renamenx";
  const bool renames = call.words[1] != call.words[2] && !(only_new && to.exists);
  if (renames) call.store.rename(from, to);
  only_new ? call.reply.count(renames ? 1 : 0) : call.reply.ok();
}

void expire(Call& call) {
  ExpireOptions options;
  if (!read_expire_options(call, options)) return;
  const auto amount = call.integer(2);
  if (!amount) return;
  const auto end = call.deadline(*amount, !call.name.starts_with('p'), call.name.ends_with("at"));
  if (!end) return;
  Key key = call.key(1);
  const bool sets = key.exists && allows(call, options, key.record.expiry, *end);
  if (sets) call.end_at(key, *end);
  call.reply.count(sets ? 1 : 0);
}

void ttl(Call& call) {
  const Key key = call.key(1);
  const Expiry& expiry = key.record.expiry;
  if (expiry.none()) return call.reply.integer(key.exists ? -1 : -2);
  const std::uint64_t ms =
      call.name.ends_with("ttl") ? call.store.ms_left(expiry) : static_cast<std::uint64_t>(expiry.unix_ms);
  call.reply.count(call.name.starts_with('p') ? ms : (ms + 500) / 1000);
}

void persist(Call& call) {
  Key key = call.key(1);
  const bool had = !std::exchange(key.record.expiry, {}).none();
  if (had) call.store.save(key);
  call.reply.count(had ? 1 : 0);
}

Stepwise<bool> keys(Call& call) {
  if (!call.pattern(1)) co_return false;
  Scan all;
  all.pattern = call.words[1];
  all.count = 256;
  const std::size_t begins = call.reply.text.size();
  std::size_t told = 0;
  std::uint64_t cursor = 0;
  do {
    cursor = tell_keys(call, cursor, all, told);
    co_await Pause(call.store.pace);
  } while (cursor != 0 && !call.too_large());
  call.reply.array_at(begins, told);
  co_return true;
}

void scan(Call& call) {
  const auto cursor = call.cursor(1);
  const auto options = cursor ? call.scan_options(2) : std::nullopt;
  if (!options) return;
  const std::size_t begins = call.reply.text.size();
  std::size_t told = 0;
  Reply head;
  head.array(2);
  head.bulk(std::to_string(tell_keys(call, *cursor, *options, told)));
  head.array(told);
  call.reply.text.insert(begins, head.text);
}

// Where a whole window has expired, the first key that has not will do.
Stepwise<bool> randomkey(Call& call) {
  Page page;
  bool more = database_of(call).keys != 0;
  if (more) page.items = call.store.window(table::keys, database_of(call).id, call.rng);
  for (;;) {
    std::erase_if(page.items, [&call](Item& item) { return !key_in(call, item).exists; });
    if (!page.items.empty() || !more) break;
    page = call.store.page(table::keys, database_of(call).id, page.next, 256);
    more = page.next != 0;
    co_await Pause(call.store.pace);
  }
  page.items.empty() ? call.reply.null()
                     : call.reply.bulk(page.items[call.rng.below(page.items.size())].name);
  co_return true;
}

void dbsize(Call& call) { call.reply.count(database_of(call).keys); }

void flush(Call& call) {
  const Words& words = call.words;
  if (words.size() > 2 || (words.size() == 2 && !is(words[1], "sync") && !is(words[1], "async")))
    return call.reply.error(syntax_error);
  for (std::uint8_t database = 0; database < database_count; ++database) {
    if (database == call.database || call.name == "flushall") call.store.flush(database);
  }
  call.reply.ok();
}

}  // namespace quorate::models::redis::handle
