#include "redis/model/blocking.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "redis/model/signals.h"
#include "redis/model/sorted_set.h"

namespace quorate::models::redis {
namespace {

constexpr std::size_t token_bytes = 8;
constexpr std::size_t longest_queue = 4096;  // further clients wait without a place
constexpr char blocked_mark = '\0';          // no reply of RESP begins so

// A queue is a string of tokens in a database that clients can not select. No real one has the id 0.
Key queue_of(Call& call, std::string_view key) {
  return call.store.open_row(row_of(0, static_cast<char>(call.database) + std::string(key)));
}

// The offset of the client's token, or the size of the queue.
std::size_t place_in_queue(const Call& call, std::string_view queue) {
  std::size_t at = 0;
  while (at < queue.size() && number_in(queue.substr(at)) != call.waiter->attempt.token) at += token_bytes;
  return at;
}

void save_queue(Call& call, Key& queue, std::string tokens) {
  if (tokens.empty()) return call.store.remove(queue);
  queue.record.body = Bytes::adopt(std::move(tokens));
  queue.record.expiry = call.store.expiry_in(static_cast<std::uint64_t>(queue_lifetime / 1ms), 0);
  call.store.save(queue);
}

}  // namespace

Bytes words_of_attempt(const Attempt& attempt, std::string_view command) {
  std::string words;
  pack(words, big_endian(attempt.token) + static_cast<char>(attempt.kind));
  return Bytes::adopt(std::move(words.append(command)));
}

std::optional<Attempt> take_attempt(std::string_view& words) {
  const auto word = take_word(words);
  if (!word || word->size() != token_bytes + 1) return std::nullopt;
  return Attempt{number_in(*word), static_cast<Attempt::Kind>(word->back())};
}

std::string reply_of(const Blocked& blocked) {
  return blocked_mark + big_endian(blocked.timeout_ms) + (blocked.deferred ? '1' : '0') + blocked.command;
}

std::optional<Blocked> blocked_in(const Bytes& reply) {
  const std::string_view text = reply.view();
  if (text.size() < 10 || text.front() != blocked_mark) return std::nullopt;
  return Blocked{number_in(text.substr(1)), text[9] == '1', std::string(text.substr(10))};
}

Words awaited_keys(std::string_view name, Words words) {
  if (name == "blmove" || name == "brpoplpush") return words.subspan(1, 1);
  if (name.ends_with("mpop")) {
    const std::int64_t count = integer_of(words[2]).value_or(0);
    return count > 0 && count <= std::ssize(words) - 3 ? words.subspan(3, static_cast<std::size_t>(count))
                                                       : Words();
  }
  if (!name.starts_with('x')) return words.subspan(1, words.size() - 2);
  bool blocks = false;
  for (std::size_t at = 1; at < words.size(); ++at) {
    if (is(words[at], "streams"))
      return blocks ? words.subspan(at + 1, (words.size() - at - 1) / 2) : Words();
    blocks = blocks || is(words[at], "block");
    if (is(words[at], "group")) at += 2;
  }
  return {};
}

std::optional<std::uint64_t> timeout_at(Call& call, std::size_t at) {
  const auto seconds = double_of(call.words[at]);
  const double ms = std::ceil(seconds.value_or(0) * 1000);
  if (seconds && ms >= 0 && ms < 0x1p62) return static_cast<std::uint64_t>(ms);
  call.fail(!seconds ? "ERR timeout is not a float or out of range"
            : ms < 0 ? "ERR timeout is negative"
                     : "ERR timeout is out of range");
  return std::nullopt;
}

bool may_take(Call& call, std::string_view key, std::uint64_t elements) {
  if (call.waiter == nullptr || elements == 0) return elements != 0;
  Key queue = queue_of(call, key);
  const std::size_t place = place_in_queue(call, queue.record.body.view());
  if (place / token_bytes < elements) return true;
  if (call.waiter->attempt.kind != Attempt::Kind::overtaking) {
    call.waiter->deferred = true;
    return false;
  }
  save_queue(call, queue, std::string(queue.record.body.view().substr(place)));
  return true;
}

void block(Call& call, std::uint64_t timeout_ms, std::string command) {
  if (call.waiter == nullptr) return call.reply.null_array();
  call.waiter->blocked = Blocked{timeout_ms, call.waiter->deferred, std::move(command)};
}

void update_queue(Call& call, std::string_view key) {
  Key queue = queue_of(call, key);
  std::string tokens = queue.record.body.str();
  const std::size_t place = place_in_queue(call, tokens);
  if (call.waiter->blocked) {
    if (place == tokens.size() && place < longest_queue * token_bytes)
      tokens += big_endian(call.waiter->attempt.token);
    return save_queue(call, queue, std::move(tokens));
  }
  if (place == tokens.size()) return;
  tokens.erase(place, token_bytes);
  // The next client may have left an element to this one.
  const std::uint64_t elements = tokens.empty() ? 0 : call.store.open(call.database, key).record.size;
  if (elements != 0 && call.store.extension != nullptr)
    call.store.extension->wake(call.database, key, elements);
  save_queue(call, queue, std::move(tokens));
}

std::optional<MultiPop> multi_pop(Call& call, std::string_view front, std::string_view back) {
  const auto refuse_pop = [&call](std::string_view error) {
    call.fail(error);
    return std::nullopt;
  };
  const bool blocks = call.name.starts_with('b');
  MultiPop pop{.first_key = blocks ? 3U : 2U};
  const std::int64_t keys = integer_of(call.words[pop.first_key - 1]).value_or(0);
  if (keys < 1) return refuse_pop("ERR numkeys should be greater than 0");
  if (static_cast<std::uint64_t>(keys) >= call.words.size() - pop.first_key) return refuse_pop(syntax_error);
  pop.end_of_keys = pop.first_key + static_cast<std::size_t>(keys);
  const Words rest = call.words.subspan(pop.end_of_keys);
  pop.front = is(rest[0], front);
  if (!pop.front && !is(rest[0], back)) return refuse_pop(syntax_error);
  if (rest.size() >= 3 && is(rest[1], "count")) {
    const std::int64_t count = integer_of(rest[2]).value_or(0);
    if (count < 1) return refuse_pop("ERR count should be greater than 0");
    pop.count = static_cast<std::uint64_t>(count);
    if (rest.size() > 3) return refuse_pop(syntax_error);
  } else if (rest.size() > 1) {
    return refuse_pop(syntax_error);
  }
  const auto timeout = blocks ? timeout_at(call, 1) : 0;
  if (!timeout) return std::nullopt;
  pop.timeout_ms = *timeout;
  return pop;
}

}  // namespace quorate::models::redis
