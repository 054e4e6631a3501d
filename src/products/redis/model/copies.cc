// COPY, MOVE and SORT: the commands that make one key of another, whatever its type.
#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "redis/model/handlers.h"
#include "redis/model/sorted_set.h"

namespace quorate::models::redis::handle {
namespace {

constexpr std::string_view same_objects = "ERR source and destination objects are the same";

std::optional<std::uint8_t> database_at(Call& call, std::size_t at) {
  const auto number = call.integer(at);
  if (number && *number >= 0 && *number < database_count) return static_cast<std::uint8_t>(*number);
  if (number) call.fail("ERR DB index is out of range");
  return std::nullopt;
}

struct SortOptions {
  std::optional<std::string_view> by{};
  std::vector<std::string_view> gets{};
  std::int64_t offset = 0;
  std::int64_t count = -1;
  bool descending = false;
  bool alpha = false;
  std::size_t store_at = 0;
};

bool read_sort_options(Call& call, SortOptions& options) {
  for (std::size_t at = 2; at < call.words.size(); ++at) {
    const std::string_view word = call.words[at];
    const std::size_t rest = call.words.size() - at - 1;
    if (is(word, "asc") || is(word, "desc")) {
      options.descending = is(word, "desc");
    } else if (is(word, "alpha")) {
      options.alpha = true;
    } else if (rest >= 2 && is(word, "limit")) {
      const auto offset = call.integer(++at);
      const auto count = offset ? call.integer(++at) : std::nullopt;
      if (!count) return false;
      options.offset = *offset;
      options.count = *count;
    } else if (rest >= 1 && is(word, "store") && call.name == "sort") {
      options.store_at = ++at;
    } else if (rest >= 1 && is(word, "by")) {
      options.by = call.words[++at];
    } else if (rest >= 1 && is(word, "get")) {
      options.gets.push_back(call.words[++at]);
    } else {
      return call.fail(syntax_error);
    }
  }
  return true;
}

// What a pattern such as "weight_*" or "user_*->age" names for one element.
std::optional<std::string> look_up(Call& call, std::string_view pattern, std::string_view element) {
  if (pattern == "#") return std::string(element);
  const std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return std::nullopt;
  const std::size_t arrow = pattern.find("->", star);
  const bool has_field = arrow != std::string_view::npos && arrow + 2 < pattern.size();
  std::string name(has_field ? pattern.substr(0, arrow) : pattern);
  Key key = call.store.open(call.database, name.replace(star, 1, element));
  if (!key.exists || key.record.type != (has_field ? Type::hash : Type::string)) return std::nullopt;
  return has_field ? Collection(call.store, std::move(key), Type::hash).get(pattern.substr(arrow + 2))
                   : key.record.body.str();
}

// False: they take more than a reply may.
Stepwise<bool> gather_elements(Call& call, Key key, std::deque<std::string>& elements) {
  const Type type = key.record.type;
  std::size_t bytes = 0;
  const auto add = [&](std::string_view element) { bytes += elements.emplace_back(element).size() + 32; };
  if (type == Type::set) {
    const Collection members(call.store, std::move(key), type);
    Page page;
    do {
      page = members.page(page.next);
      for (const Item& item : page.items) add(item.name);
      co_await Pause(call.store.pace);
    } while (page.next != 0 && bytes <= longest_reply);
    co_return bytes <= longest_reply;
  }
  Tree tree(call.store, std::move(key), type);
  TreeWalk walk(tree, 0, tree.size());
  while (const Entry* entry = walk.next()) {
    add(type == Type::list ? std::string_view(entry->value) : member_in(entry->key));
    if (bytes > longest_reply) co_return false;
    co_await Pause(call.store.pace);
  }
  co_return true;
}

// Equal weights are ordered by their elements. False: the error is written.
Stepwise<bool> sort_elements(Call& call, const SortOptions& options, std::deque<std::string>& elements) {
  std::multiset<std::pair<std::string, std::string>> sorted;  // so that it can pause after each element
  std::size_t bytes = 0;
  for (std::string& element : elements) {
    const auto weight = options.by ? look_up(call, *options.by, element) : element;
    const auto number = options.alpha || !weight || weight->empty() ? 0 : double_of(*weight);
    if (!number) co_return call.fail("ERR One or more scores can't be converted into double");
    bytes += weight ? weight->size() : 0;
    if (bytes > longest_reply) co_return call.fail(reply_too_large);
    sorted.emplace(!options.alpha ? score_key(*number) : weight ? '+' + *weight : "", std::move(element));
    call.store.spend(1);
    co_await Pause(call.store.pace);
  }
  for (std::string& element : elements) element = std::move(sorted.extract(sorted.begin()).value().second);
  co_return true;
}

}  // namespace

Stepwise<bool> copy(Call& call) {
  std::optional<std::uint8_t> database = call.database;
  bool replaces = false;
  for (std::size_t at = 3; at < call.words.size(); ++at) {
    if (is(call.words[at], "replace")) {
      replaces = true;
    } else if (!is(call.words[at], "db") || at + 1 == call.words.size()) {
      co_return call.fail(syntax_error);
    } else if (!(database = database_at(call, ++at))) {
      co_return false;
    }
  }
  if (database == call.database && call.words[1] == call.words[2]) co_return call.fail(same_objects);
  const Key from = call.key(1);
  Key to = call.store.open(*database, call.words[2]);
  const bool copies = from.exists && (replaces || !to.exists);
  call.reply.count(copies ? 1 : 0);
  if (!copies) co_return true;
  to.record = from.record;
  if (from.record.id != 0) {
    const std::uint64_t id = to.record.id = ++call.store.state.last_id;
    call.store.put(table::members, fence_of(id), std::nullopt, {});
    Page page;
    do {
      page = call.store.page(table::members, from.record.id, page.next, 256);
      for (Item& item : page.items)
        call.store.put(table::members, row_of(id, item.name), std::nullopt,
                       Bytes::adopt(std::move(item.value)));
      co_await Pause(call.store.pace);
    } while (page.next != 0);
  }
  call.store.event = "copy_to";
  call.store.save(to);
  co_return true;
}

void move_key(Call& call) {
  const auto database = database_at(call, 2);
  if (!database) return;
  if (database == call.database) return call.reply.error(same_objects);
  Key from = call.key(1);
  Key to = call.store.open(*database, call.words[1]);
  const bool moves = from.exists && !to.exists;
  if (moves) call.store.rename(from, to);
  call.reply.count(moves ? 1 : 0);
}

Stepwise<bool> sort(Call& call) {
  SortOptions options;
  if (!read_sort_options(call, options)) co_return false;
  Key source = call.key(1);
  const Type type = source.record.type;
  if (source.exists && type != Type::list && type != Type::set && type != Type::sorted_set)
    co_return call.fail("WRONGTYPE Operation against a key holding the wrong kind of value");
  std::deque<std::string> elements;
  const bool fit = co_await gather_elements(call, std::move(source), elements);
  if (!fit) co_return call.fail(reply_too_large);
  if (!options.by || options.by->contains('*')) {
    const bool sorted = co_await sort_elements(call, options, elements);
    if (!sorted) co_return false;
  }
  if (options.gets.empty()) options.gets.emplace_back("#");
  const std::uint64_t first = std::min<std::uint64_t>(
      static_cast<std::uint64_t>(std::max<std::int64_t>(options.offset, 0)), elements.size());
  const std::uint64_t count =
      std::min<std::uint64_t>(static_cast<std::uint64_t>(options.count), elements.size() - first);
  std::deque<std::optional<std::string>> results;
  std::size_t bytes = 0;
  for (std::uint64_t i = first; i < first + count; ++i) {
    for (const std::string_view pattern : options.gets) {
      const auto& result = results.emplace_back(
          look_up(call, pattern, elements[options.descending ? elements.size() - 1 - i : i]));
      bytes += 32 + (result ? result->size() : 0);
      if (bytes > longest_reply) co_return call.fail(reply_too_large);
      co_await Pause(call.store.pace);
    }
  }
  if (options.store_at == 0) {
    call.reply.array(results.size());
    for (const auto& result : results) result ? call.reply.bulk(*result) : call.reply.null();
    co_return true;
  }
  Key key = call.key(options.store_at);
  key.record = Record();
  Tree list(call.store, std::move(key), Type::list);
  for (const auto& result : results) {
    list.insert(list.size(), {}, result.value_or(""));
    co_await Pause(call.store.pace);
  }
  list.save();
  call.reply.count(results.size());
  co_return true;
}

}  // namespace quorate::models::redis::handle
