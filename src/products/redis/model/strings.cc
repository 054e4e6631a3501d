#include <algorithm>
#include <utility>

#include "redis/model/handlers.h"

namespace quorate::models::redis::handle {
namespace {

// Of SET and GETEX. Within each group one option may be given, and be repeated.
struct SetOptions {
  std::string condition;  // nx, xx, ifeq, ifne
  std::string_view compared;
  std::string lifetime;  // ex, px, exat, pxat, keepttl, persist
  std::size_t amount_at = 0;
  bool get = false;
};

std::optional<SetOptions> set_options(Call& call, std::size_t from) {
  const bool sets = call.name == "set";
  SetOptions options;
  for (std::size_t i = from; i < call.words.size(); ++i) {
    const std::string word = lower(call.words[i].substr(0, 8));
    const bool more = i + 1 < call.words.size();
    std::string* group = nullptr;
    if (sets && word == "get") {
      options.get = true;
      continue;
    }
    if (sets && (word == "nx" || word == "xx")) {
      group = &options.condition;
    } else if (sets && more && (word == "ifeq" || word == "ifne")) {
      group = &options.condition;
      options.compared = call.words[++i];
    } else if (word == (sets ? "keepttl" : "persist")) {
      group = &options.lifetime;
    } else if (more && (word == "ex" || word == "px" || word == "exat" || word == "pxat")) {
      group = &options.lifetime;
      options.amount_at = ++i;
    }
    if (group == nullptr || (!group->empty() && *group != word)) {
      call.fail(syntax_error);
      return std::nullopt;
    }
    *group = word;
  }
  return options;
}

// False: it is not valid. `end` stays empty where no time is given.
bool read_deadline(Call& call, const SetOptions& options, std::optional<Deadline>& end) {
  if (options.amount_at == 0) return true;
  const auto amount = call.integer(options.amount_at);
  if (!amount) return false;
  if (*amount <= 0) return call.fail("ERR invalid expire time in '" + std::string(call.name) + "' command");
  end = call.deadline(*amount, options.lifetime.starts_with('e'), options.lifetime.ends_with("at"));
  return end.has_value();
}

bool holds(const SetOptions& options, const Key& key) {
  if (options.condition.empty()) return true;
  if (!options.condition.starts_with("if")) return key.exists == (options.condition == "xx");
  return (key.exists && key.record.body == options.compared) == (options.condition == "ifeq");
}

void tell_string(Call& call, const Key& key) {
  key.exists ? call.reply.bulk(key.record.body.view()) : call.reply.null();
}

void replace_string(Call& call, Key& key, std::string_view value) {
  key.record = {.body = Bytes::copy(value)};
  call.store.save(key);
}

// It keeps its time to live.
void change_string(Call& call, Key& key, std::string value) {
  key.record.body = Bytes::adopt(std::move(value));
  call.store.save(key);
}

void set_with(Call& call, const SetOptions& options, std::string_view value) {
  std::optional<Deadline> end;
  if (!read_deadline(call, options, end)) return;
  const bool looks = options.get || options.condition.starts_with("if");
  auto key = looks ? call.key(1, Type::string) : call.key(1);
  if (!key) return;
  const bool sets = holds(options, *key);
  options.get ? tell_string(call, *key) : sets ? call.reply.ok() : call.reply.null();
  if (!sets) return;
  const Expiry kept = options.lifetime == "keepttl" ? key->record.expiry : Expiry();
  key->record = {.expiry = kept, .body = Bytes::copy(value)};
  end ? call.end_at(*key, *end) : call.store.save(*key);
}

void add_to_string(Call& call, std::int64_t more) {
  auto key = call.key(1, Type::string);
  if (!key) return;
  const auto sum = call.add(key->exists ? key->record.body.view() : "0", more, not_an_integer);
  if (!sum) return;
  change_string(call, *key, std::to_string(*sum));
  call.reply.integer(*sum);
}

void overwrite(Call& call, Key& key, std::uint64_t offset, std::string_view part) {
  if (offset + part.size() > call.batch.longest_string)
    return call.reply.error("ERR string exceeds maximum allowed size (max_request_bytes)");
  std::string value = key.record.body.str();
  value.resize(std::max<std::size_t>(value.size(), offset + part.size()));
  value.replace(offset, part.size(), part);
  call.reply.count(value.size());
  change_string(call, key, std::move(value));
}

}  // namespace

void get(Call& call) {
  if (const auto key = call.key(1, Type::string)) tell_string(call, *key);
}

void set(Call& call) {
  if (const auto options = set_options(call, 3)) set_with(call, *options, call.words[2]);
}

void setex(Call& call) {
  SetOptions options;
  options.lifetime = call.name == "setex" ? "ex" : "px";
  options.amount_at = 2;
  set_with(call, options, call.words[3]);
}

void getset(Call& call) {
  SetOptions options;
  options.get = true;
  set_with(call, options, call.words[2]);
}

void setnx(Call& call) {
  Key key = call.key(1);
  call.reply.count(key.exists ? 0 : 1);
  if (!key.exists) replace_string(call, key, call.words[2]);
}

void getdel(Call& call) {
  auto key = call.key(1, Type::string);
  if (!key) return;
  tell_string(call, *key);
  call.store.remove(*key);
}

// Of Redis 8.4. It releases a lock without a script.
void delex(Call& call) {
  SetOptions options;
  if (call.words.size() != 2) {
    if (call.words.size() != 4) return call.reply.wrong_arity(call.name);
    if (!is(call.words[2], "ifeq") && !is(call.words[2], "ifne"))
      return call.reply.error("ERR the condition must be IFEQ or IFNE");
    options.condition = lower(call.words[2]);
    options.compared = call.words[3];
  }
  auto key = options.condition.empty() ? call.key(1) : call.key(1, Type::string);
  if (!key) return;
  const bool removes = key->exists && holds(options, *key);
  if (removes) call.store.remove(*key);
  call.reply.count(removes ? 1 : 0);
}

void getex(Call& call) {
  const auto options = set_options(call, 2);
  if (!options) return;
  auto key = call.key(1, Type::string);
  if (!key) return;
  std::optional<Deadline> end;
  if (key->exists && !read_deadline(call, *options, end)) return;
  tell_string(call, *key);
  if (end) return call.end_at(*key, *end);
  if (options->lifetime != "persist" || key->record.expiry.none()) return;
  key->record.expiry = {};
  call.store.save(*key);
}

Stepwise<bool> mget(Call& call) {
  call.reply.array(call.words.size() - 1);
  for (std::size_t i = 1; i < call.words.size() && !call.too_large(); ++i) {
    const Key key = call.key(i);
    key.record.type == Type::string ? tell_string(call, key) : call.reply.null();
    co_await Pause(call.store.pace);
  }
  co_return true;
}

Stepwise<bool> mset(Call& call) {
  if (call.words.size() % 2 == 0) {
    call.reply.wrong_arity(call.name);
    co_return false;
  }
  const bool only_new = call.name == "msetnx";
  bool sets = true;
  for (std::size_t i = 1; i < call.words.size() && only_new && sets; i += 2) {
    sets = !call.key(i).exists;
    co_await Pause(call.store.pace);
  }
  for (std::size_t i = 1; i < call.words.size() && sets; i += 2) {
    Key key = call.key(i);
    replace_string(call, key, call.words[i + 1]);
    co_await Pause(call.store.pace);
  }
  only_new ? call.reply.count(sets ? 1 : 0) : call.reply.ok();
  co_return true;
}

void strlen(Call& call) {
  if (const auto key = call.key(1, Type::string)) call.reply.count(key->record.body.size());
}

void append(Call& call) {
  if (auto key = call.key(1, Type::string)) overwrite(call, *key, key->record.body.size(), call.words[2]);
}

void setrange(Call& call) {
  const auto offset = call.integer(2);
  if (!offset) return;
  if (*offset < 0) return call.reply.error("ERR offset is out of range");
  auto key = call.key(1, Type::string);
  if (!key) return;
  if (call.words[3].empty()) return call.reply.count(key->record.body.size());
  overwrite(call, *key, static_cast<std::uint64_t>(*offset), call.words[3]);
}

void getrange(Call& call) {
  const auto start = call.integer(2);
  const auto end = start ? call.integer(3) : std::nullopt;
  const auto key = end ? call.key(1, Type::string) : std::nullopt;
  if (!key) return;
  const std::string_view value = key->record.body.view();
  const auto from_front = [&value](std::int64_t at) {
    return static_cast<std::size_t>(at >= 0 ? at : std::max<std::int64_t>(at + std::ssize(value), 0));
  };
  const std::size_t first = from_front(*start);
  const std::size_t last = from_front(*end);
  const bool empty = (*start < 0 && *end < *start) || first > last || first >= value.size();
  call.reply.bulk(empty ? "" : value.substr(first, last - first + 1));
}

void incr(Call& call) {
  if (const auto more = call.words.size() == 2 ? 1 : call.integer(2)) add_to_string(call, *more);
}

void decr(Call& call) {
  const auto less = call.words.size() == 2 ? 1 : call.integer(2);
  if (less == INT64_MIN) return call.reply.error("ERR decrement would overflow");
  if (less) add_to_string(call, -*less);
}

void incrbyfloat(Call& call) {
  auto key = call.key(1, Type::string);
  if (!key) return;
  auto sum = call.add_float(key->exists ? key->record.body.view() : "0", call.words[2], not_a_float);
  if (!sum) return;
  call.reply.bulk(*sum);
  change_string(call, *key, std::move(*sum));
}

}  // namespace quorate::models::redis::handle
