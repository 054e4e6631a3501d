// The commands of sorted sets that name members, or take them from an end.
#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "redis/model/blocking.h"
#include "redis/model/handlers.h"
#include "redis/model/sorted_set.h"

namespace quorate::models::redis::handle {
namespace {

constexpr std::int64_t most_repeated_scored_picks = 100'000;

struct AddOptions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  bool ch = false;
  bool incr = false;
  std::size_t first_score = 2;

  [[nodiscard]] bool* named(std::string_view word) {
    if (is(word, "nx") || is(word, "xx")) return is(word, "nx") ? &nx : &xx;
    if (is(word, "gt") || is(word, "lt")) return is(word, "gt") ? &gt : &lt;
    return is(word, "ch") ? &ch : is(word, "incr") ? &incr : nullptr;
  }
};

bool read_add_options(Call& call, AddOptions& options) {
  options.incr = call.name == "zincrby";
  for (; options.first_score < call.words.size(); ++options.first_score) {
    bool* option = options.named(call.words[options.first_score]);
    if (option == nullptr) break;
    *option = true;
  }
  const std::size_t rest = call.words.size() - options.first_score;
  if (rest == 0 || rest % 2 != 0) return call.fail(syntax_error);
  if (options.nx && options.xx) return call.fail("ERR XX and NX options at the same time are not compatible");
  if ((options.nx && (options.gt || options.lt)) || (options.gt && options.lt))
    return call.fail("ERR GT, LT, and/or NX options at the same time are not compatible");
  if (options.incr && rest > 2) return call.fail("ERR INCR option supports a single increment-element pair");
  for (std::size_t i = options.first_score; i < call.words.size(); i += 2) {
    if (!double_of(call.words[i])) return call.fail(not_a_float);
  }
  return true;
}

// Writes the members without a head. Nothing is taken if they do not fit into the reply.
Stepwise<bool> pop_scored(Call& call, SortedSet& set, bool lowest, std::uint64_t count, bool nested) {
  if (count == 0) co_return true;
  const Ranks ranks{lowest ? 0 : set.size() - count, lowest ? count : set.size()};
  TreeWalk walk(set.tree, ranks.first, ranks.end, !lowest);
  while (const Entry* entry = walk.next()) {
    tell_scored(call, entry->key, true, nested);
    call.refused_for_size = call.too_large();
    if (call.refused_for_size) co_return false;
    co_await Pause(call.store.pace);
  }
  co_await set.erase_ranks(ranks);
  call.store.event = lowest ? "zpopmin" : "zpopmax";
  set.tree.save();
  co_return true;
}

}  // namespace

// ZADD and ZINCRBY.
Stepwise<bool> zadd(Call& call) {
  AddOptions options;
  if (!read_add_options(call, options)) co_return false;
  auto set = SortedSet::at(call, 1);
  if (!set) co_return false;
  std::uint64_t added = 0;
  std::uint64_t updated = 0;
  std::optional<double> last;
  for (std::size_t i = options.first_score; i < call.words.size(); i += 2) {
    co_await Pause(call.store.pace);
    const auto before = set->score(call.words[i + 1]);
    if (before ? options.nx : options.xx) continue;
    double score = *double_of(call.words[i]);
    if (options.incr && before) score += *before;
    if (std::isnan(score)) co_return call.fail("ERR resulting score is not a number (NaN)");
    if (before && ((options.gt && score <= *before) || (options.lt && score >= *before))) continue;
    last = score;
    if (before == score) continue;
    set->put(call.words[i + 1], before, score);
    ++(before ? updated : added);
  }
  if (options.incr) call.store.event = "zincr";
  if (added + updated != 0) set->tree.save();
  if (options.incr) {
    last ? tell_score(call, *last) : call.reply.null();
  } else {
    call.reply.count(options.ch ? added + updated : added);
  }
  co_return true;
}

Stepwise<bool> zrem(Call& call) {
  auto set = SortedSet::at(call, 1);
  if (!set) co_return false;
  std::uint64_t erased = 0;
  for (std::size_t i = 2; i < call.words.size(); ++i) {
    if (set->erase(call.words[i])) ++erased;
    co_await Pause(call.store.pace);
  }
  if (erased != 0) set->tree.save();
  call.reply.count(erased);
  co_return true;
}

void zcard(Call& call) {
  if (const auto key = call.key(1, Type::sorted_set)) call.reply.count(key->record.size);
}

// ZSCORE and ZMSCORE.
Stepwise<bool> zscore(Call& call) {
  auto set = SortedSet::at(call, 1);
  if (!set) co_return false;
  if (call.name == "zmscore") call.reply.array(call.words.size() - 2);
  for (std::size_t i = 2; i < call.words.size(); ++i) {
    const auto score = set->score(call.words[i]);
    score ? tell_score(call, *score) : call.reply.null();
    co_await Pause(call.store.pace);
  }
  co_return true;
}

void zrank(Call& call) {
  auto set = SortedSet::at(call, 1);
  if (!set) return;
  const auto score = set->score(call.words[2]);
  if (!score) return call.reply.null();
  const std::uint64_t rank = set->tree.rank_of(score_key(*score) + std::string(call.words[2]));
  call.reply.count(call.name == "zrank" ? rank : set->size() - 1 - rank);
}

Stepwise<bool> zpop(Call& call) {
  if (call.words.size() > 3) co_return call.fail(syntax_error);
  const bool many = call.words.size() == 3;
  const std::int64_t wanted = many ? integer_of(call.words[2]).value_or(-1) : 1;
  if (wanted < 0) co_return call.fail(not_positive);
  auto set = SortedSet::at(call, 1);
  if (!set) co_return false;
  const std::uint64_t count = std::min(static_cast<std::uint64_t>(wanted), set->size());
  const bool nested = many && call.reply.resp3;
  call.reply.array(nested ? count : 2 * count);
  co_return co_await pop_scored(call, *set, call.name == "zpopmin", count, nested);
}

// BZPOPMIN, BZPOPMAX, ZMPOP and BZMPOP.
Stepwise<bool> pop_from_first_sorted_set(Call& call) {
  const bool many = call.name.ends_with("mpop");
  std::optional<MultiPop> how;
  if (many) {
    how = multi_pop(call, "min", "max");
  } else if (const auto timeout = timeout_at(call, call.words.size() - 1)) {
    how = MultiPop{1, call.words.size() - 1, call.name == "bzpopmin", 1, *timeout};
  }
  if (!how) co_return false;
  for (std::size_t at = how->first_key; at < how->end_of_keys; ++at) {
    co_await Pause(call.store.pace);
    auto set = SortedSet::at(call, at);
    if (!set) co_return false;
    if (!may_take(call, call.words[at], set->size())) continue;
    const std::uint64_t count = std::min(how->count, set->size());
    call.reply.array(many ? 2 : 3);
    call.reply.bulk(call.words[at]);
    if (many) call.reply.array(count);
    co_return co_await pop_scored(call, *set, how->front, count, many);
  }
  block(call, how->timeout_ms);
  co_return true;
}

Stepwise<bool> zrandmember(Call& call) {
  const bool many = call.words.size() > 2;
  const auto wanted = many ? call.integer(2) : 1;
  if (!wanted) co_return false;
  const bool scores = call.words.size() > 3;
  if (call.words.size() > 4 || (scores && !is(call.words[3], "withscores")))
    co_return call.fail(syntax_error);
  if (*wanted < -most_repeated_scored_picks) co_return call.fail("ERR value is out of range");
  auto set = SortedSet::at(call, 1);
  if (!set) co_return false;
  const std::uint64_t size = set->size();
  const bool repeats = *wanted < 0;
  const auto asked = static_cast<std::uint64_t>(std::abs(*wanted));
  const std::uint64_t count = repeats && size != 0 ? asked : std::min(asked, size);
  if (many) call.reply.array(scores && !call.reply.resp3 ? 2 * count : count);
  if (!many && count == 0) call.reply.null();
  std::set<std::uint64_t> picked;  // Floyd's algorithm for a sample without repetition
  for (std::uint64_t i = 0; i < count && !call.too_large(); ++i) {
    const std::uint64_t highest = repeats ? size - 1 : size - count + i;
    std::uint64_t rank = call.rng.below(highest + 1);
    if (!repeats && !picked.insert(rank).second) picked.insert(rank = highest);
    tell_scored(call, set->tree.at(rank).key, scores, call.reply.resp3);
    co_await Pause(call.store.pace);
  }
  co_return true;
}

void zscan(Call& call) {
  const auto cursor = call.cursor(2);
  auto set = cursor ? SortedSet::at(call, 1) : std::nullopt;
  if (!set) return;
  const auto options = set->size() == 0 ? Scan() : call.scan_options(3);
  if (!options) return;
  Page page = set->page(*cursor, options->count);
  call.keep_matching(page.items, options->pattern);
  call.reply.array(2);
  call.reply.bulk(std::to_string(page.next));
  call.reply.array(2 * page.items.size());
  for (const Item& item : page.items) {
    call.reply.bulk(item.name);
    call.reply.bulk(text_of_double(score_in(item.value)));
  }
}

}  // namespace quorate::models::redis::handle
