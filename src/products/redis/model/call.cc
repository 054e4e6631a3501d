#include "redis/model/call.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "redis/model/decimal.h"
#include "redis/model/signals.h"
#include "redis/model/table.h"

namespace quorate::models::redis {
namespace {

constexpr std::int64_t most_scanned = 1000;  // COUNT is only a hint

std::nullopt_t refuse(Reply& reply, std::string_view error) {
  reply.error(error);
  return std::nullopt;
}

}  // namespace

void Call::begin(const Spec& spec, Words its_words) {
  name = spec.name;
  words = its_words;
  if (store.extension == nullptr) return;
  store.event = store.extension->event_classes.empty() ? name : event_of(name);
  if (spec.has(flag::added)) store.extension->mark_used(store);
}

void Call::bound_reply(const Spec& spec, std::size_t begins) {
  const bool wrote = !std::exchange(refused_for_size, false) && spec.has(flag::writes);
  if (std::exchange(too_costly, false)) {
    reply.text.resize(begins);
    return reply.error("ERR the pattern takes too long on these names. Use a shorter one");
  }
  if (!too_large()) return;
  if (wrote && reply.text.size() - begins < reply_too_large.size()) return;
  reply.text.resize(begins);
  reply.error(wrote ? "ERR the command was executed, but the replies have more than 64 MiB"
                    : reply_too_large);
}

void Call::no_subcommand(std::string_view there_are) {
  reply.error("ERR unknown subcommand '" + std::string(words[1].substr(0, 128)) +
              "', or wrong arguments for it. Quorate has " + std::string(there_are));
}

std::optional<Key> Call::key(std::size_t at, Type type) {
  Key found = key(at);
  if (!found.exists || found.record.type == type) return found;
  return refuse(reply, "WRONGTYPE Operation against a key holding the wrong kind of value");
}

std::optional<Collection> Call::collection(std::size_t at) {
  const Type type = name.starts_with('h') ? Type::hash : Type::set;
  auto found = key(at, type);
  if (!found) return std::nullopt;
  return Collection(store, std::move(*found), type);
}

std::optional<std::int64_t> Call::integer(std::size_t at) {
  const auto number = integer_of(words[at]);
  return number ? number : refuse(reply, not_an_integer);
}

std::optional<std::uint64_t> Call::cursor(std::size_t at) {
  const std::string_view word = words[at];
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(word.data(), word.data() + word.size(), number);
  if (parsed.ec != std::errc() || parsed.ptr != word.data() + word.size())
    return refuse(reply, "ERR invalid cursor");
  return number;
}

std::optional<std::string_view> Call::pattern(std::size_t at) {
  if (words[at].size() <= longest_pattern) return words[at];
  return refuse(reply, "ERR a pattern may have at most 1024 bytes");
}

// A page is matched at a stretch, and a pattern may cost its length for each byte of a name.
void Call::keep_matching(std::vector<Item>& page, std::string_view pattern) {
  constexpr std::int64_t most_steps = 32'000'000;
  std::int64_t steps = most_steps;
  std::erase_if(page, [&](const Item& item) { return !matches(pattern, item.name, steps); });
  store.pace.spend(static_cast<std::size_t>(most_steps - steps) / 256);
  too_costly = too_costly || steps < 0;
}

std::optional<Scan> Call::scan_options(std::size_t from) {
  Scan scan;
  for (std::size_t i = from; i < words.size(); i += 2) {
    if (i + 1 == words.size()) return refuse(reply, syntax_error);
    if (is(words[i], "count")) {
      const auto count = integer(i + 1);
      if (!count) return std::nullopt;
      if (*count < 1) return refuse(reply, syntax_error);
      scan.count = static_cast<std::size_t>(std::min(*count, most_scanned));
    } else if (is(words[i], "match")) {
      if (!pattern(i + 1)) return std::nullopt;
      scan.pattern = words[i + 1];
    } else if (is(words[i], "type") && name == "scan") {
      scan.type = words[i + 1];
    } else {
      return refuse(reply, syntax_error);
    }
  }
  return scan;
}

std::optional<Deadline> Call::deadline(std::int64_t amount, bool seconds, bool absolute) {
  std::int64_t end = 0;
  if (__builtin_mul_overflow(amount, seconds ? 1000 : 1, &end) ||
      __builtin_add_overflow(end, absolute ? 0 : batch.unix_ms, &end))
    return refuse(reply, "ERR invalid expire time in '" + std::string(name) + "' command");
  return Deadline{end, end <= batch.unix_ms};
}

void Call::end_at(Key& key, const Deadline& end) {
  if (end.passed) return store.remove(key);
  key.record.expiry = store.expiry_in(static_cast<std::uint64_t>(end.unix_ms - batch.unix_ms), end.unix_ms);
  store.save(key);
}

std::optional<std::int64_t> Call::add(std::string_view held, std::int64_t more, std::string_view unfit) {
  auto sum = integer_of(held);
  if (!sum) return refuse(reply, unfit);
  if (__builtin_add_overflow(*sum, more, &*sum))
    return refuse(reply, "ERR increment or decrement would overflow");
  return sum;
}

std::optional<std::string> Call::add_float(std::string_view held, std::string_view more,
                                           std::string_view unfit) {
  const auto one = Decimal::of(held);
  const auto other = Decimal::of(more);
  if (!one || !other) return refuse(reply, other ? unfit : not_a_float);
  auto sum = one->plus(*other);
  if (!sum) return refuse(reply, "ERR a float must be between -1e20 and 1e20");
  return sum;
}

}  // namespace quorate::models::redis
