// The commands of sorted sets that work on a range, or combine several sets.
#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "redis/model/handlers.h"
#include "redis/model/sorted_set.h"

namespace quorate::models::redis::handle {
namespace {

constexpr std::int64_t most_combined_sorted_sets = 1024;

enum class RangeBy : std::uint8_t { rank, score, lex };

// One end of a range.
struct RangeEnd {
  std::int64_t index = 0;
  double score = 0;
  std::string_view member{};
  char mark = '[';  // '(': exclusive; by lex also '-' or '+'
};

std::optional<RangeEnd> range_end(Call& call, std::size_t at, RangeBy by) {
  const std::string_view word = call.words[at];
  if (by == RangeBy::rank) {
    const auto index = call.integer(at);
    return index ? std::optional(RangeEnd{.index = *index}) : std::nullopt;
  }
  if (by == RangeBy::score) {
    const bool exclusive = word.starts_with('(');
    const std::string_view number = word.substr(exclusive ? 1 : 0);
    const auto score = number.empty() ? 0 : double_of(number);
    if (score) return RangeEnd{.score = *score, .mark = exclusive ? '(' : '['};
  } else if (word == "-" || word == "+" || word.starts_with('(') || word.starts_with('[')) {
    return RangeEnd{.member = word.substr(1), .mark = word.front()};
  }
  call.fail(by == RangeBy::score ? "ERR min or max is not a float"
                                 : "ERR min or max not valid string range item");
  return std::nullopt;
}

// The rank at which a range begins, or the one after its end. A range by lex assumes that all scores are
// equal.
std::uint64_t rank_at_end(SortedSet& set, const RangeEnd& end, RangeBy by, bool upper) {
  if (set.size() == 0 || end.mark == '-') return 0;
  if (end.mark == '+') return set.size();
  const bool after = upper == (end.mark == '[');
  if (by == RangeBy::score)
    return set.tree.rank_of(big_endian(number_in(score_key(end.score)) + (after ? 1 : 0)));
  std::string key = set.tree.at(0).key.substr(0, 8).append(end.member);
  if (after) key += '\0';
  return set.tree.rank_of(key);
}

Ranks ranks_between(SortedSet& set, const RangeEnd& low, const RangeEnd& high, RangeBy by) {
  if (by == RangeBy::rank) return Ranks::between(low.index, high.index, set.size());
  const std::uint64_t first = rank_at_end(set, low, by, false);
  return {first, std::max(first, rank_at_end(set, high, by, true))};
}

RangeBy range_by(std::string_view name) {
  if (name.contains("lex")) return RangeBy::lex;
  return name.ends_with("score") || name == "zcount" ? RangeBy::score : RangeBy::rank;
}

struct RangeOptions {
  RangeBy by = RangeBy::rank;
  bool reversed = false;
  bool scores = false;
  std::int64_t offset = 0;
  std::int64_t limit = -1;
};

bool read_range_options(Call& call, std::size_t from, RangeOptions& options) {
  const bool stores = call.name == "zrangestore";
  const bool general = stores || call.name == "zrange";
  options.by = range_by(call.name);
  options.reversed = call.name.starts_with("zrev");
  for (std::size_t i = from; i < call.words.size(); ++i) {
    const std::string_view word = call.words[i];
    if (!stores && is(word, "withscores")) {
      options.scores = true;
    } else if (is(word, "limit") && i + 2 < call.words.size()) {
      const auto offset = call.integer(++i);
      const auto limit = offset ? call.integer(++i) : std::nullopt;
      if (!limit) return false;
      options.offset = *offset;
      options.limit = *limit;
    } else if (general && !options.reversed && is(word, "rev")) {
      options.reversed = true;
    } else if (general && options.by == RangeBy::rank && (is(word, "bylex") || is(word, "byscore"))) {
      options.by = is(word, "bylex") ? RangeBy::lex : RangeBy::score;
    } else {
      return call.fail(syntax_error);
    }
  }
  if (options.limit != -1 && options.by == RangeBy::rank)
    return call.fail("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  if (options.scores && options.by == RangeBy::lex)
    return call.fail("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  return true;
}

Ranks limited(Ranks ranks, const RangeOptions& options, std::uint64_t size) {
  if (options.by == RangeBy::rank)
    return options.reversed ? Ranks{size - ranks.end, size - ranks.first} : ranks;
  const auto offset = static_cast<std::uint64_t>(options.offset);
  if (offset >= ranks.size()) return {};
  const std::uint64_t count = std::min(ranks.size() - offset, static_cast<std::uint64_t>(options.limit));
  const std::uint64_t first = options.reversed ? ranks.end - offset - count : ranks.first + offset;
  return {first, first + count};
}

// The keys of a result, which are held in memory until the command ends. They may take as much as a reply.
struct ScoredResult {
  std::set<std::string> keys;
  std::size_t bytes = 0;

  [[nodiscard]] bool add(std::string key) {
    bytes += key.size() + 32;
    keys.insert(std::move(key));
    return bytes <= longest_reply;
  }
};

Stepwise<bool> store_scored(Call& call, const ScoredResult& result) {
  Key key = call.key(1);
  key.record = Record();
  SortedSet set(call.store, std::move(key));
  for (const std::string& each : result.keys) {
    set.put(member_in(each), std::nullopt, score_in(each));
    co_await Pause(call.store.pace);
  }
  set.tree.save();
  call.reply.count(result.keys.size());
  co_return true;
}

// A sorted set, or a set whose members have the score 1.
struct Operand {
  std::optional<SortedSet> sorted{};
  std::optional<Collection> plain{};
  double weight = 1;

  [[nodiscard]] std::uint64_t size() const { return sorted ? sorted->size() : plain->size(); }
  [[nodiscard]] Page page(std::uint64_t cursor) {
    return sorted ? sorted->page(cursor, 256) : plain->page(cursor);
  }
  [[nodiscard]] double score_of(const Item& item) const { return sorted ? score_in(item.value) : 1; }
  [[nodiscard]] std::optional<double> find(std::string_view member) {
    if (sorted) return sorted->score(member);
    return plain->get(member) ? std::optional(1.0) : std::nullopt;
  }
};

struct Combination {
  std::vector<Operand> operands;
  std::string aggregate = "sum";
  bool scores = false;
  std::uint64_t limit = 0;

  [[nodiscard]] double of(double one, double other) const {
    if (aggregate == "sum") return std::isnan(one + other) ? 0 : one + other;
    return (aggregate == "min" ? other < one : other > one) ? other : one;
  }
};

bool read_combination(Call& call, Combination& all) {
  const bool stores = call.name.ends_with("store");
  const bool counts = call.name == "zintercard";
  const bool weighs = !counts && !call.name.starts_with("zdiff");
  std::size_t at = stores ? 2 : 1;
  const auto count = call.integer(at++);
  if (!count) return false;
  if (*count < 1)
    return call.fail("ERR at least 1 input key is needed for '" + std::string(call.name) + "' command");
  if (std::cmp_greater(*count, call.words.size() - at)) return call.fail(syntax_error);
  if (*count > most_combined_sorted_sets) return call.fail("ERR at most 1024 sets can be combined at once");
  for (; std::ssize(all.operands) < *count; ++at) {
    Key key = call.key(at);
    Operand& operand = all.operands.emplace_back();
    if (key.exists && key.record.type == Type::set) {
      operand.plain.emplace(call.store, std::move(key), Type::set);
    } else if (!(operand.sorted = SortedSet::at(call, at))) {
      return false;
    }
  }
  while (at < call.words.size()) {
    const std::string_view word = call.words[at++];
    const std::size_t rest = call.words.size() - at;
    if (weighs && rest >= all.operands.size() && is(word, "weights")) {
      for (Operand& operand : all.operands) {
        const auto weight = double_of(call.words[at++]);
        if (!weight) return call.fail("ERR weight value is not a float");
        operand.weight = *weight;
      }
    } else if (weighs && rest != 0 && is(word, "aggregate")) {
      all.aggregate = lower(call.words[at++].substr(0, 4));
      if (all.aggregate != "sum" && all.aggregate != "min" && all.aggregate != "max")
        return call.fail(syntax_error);
    } else if (!stores && !counts && is(word, "withscores")) {
      all.scores = true;
    } else if (counts && rest != 0 && is(word, "limit")) {
      const std::int64_t limit = integer_of(call.words[at++]).value_or(-1);
      if (limit < 0) return call.fail("ERR LIMIT can't be negative");
      all.limit = static_cast<std::uint64_t>(limit);
    } else {
      return call.fail(syntax_error);
    }
  }
  if (!call.name.starts_with("zdiff")) std::ranges::stable_sort(all.operands, {}, &Operand::size);
  return true;
}

// The score of a member of the operand `first` in the result. Nothing: it is not in the result, or an earlier
// operand has brought it there.
Stepwise<std::optional<double>> combined_score(Call& call, Combination& all, std::size_t first,
                                               const Item& item) {
  const bool unites = call.name.starts_with("zunion");
  const bool subtracts = call.name.starts_with("zdiff");
  const auto weighted = [](double its, const Operand& operand) {
    const double product = its * operand.weight;
    return std::isnan(product) ? 0 : product;
  };
  double score = weighted(all.operands[first].score_of(item), all.operands[first]);
  for (std::size_t i = 0; i < all.operands.size(); ++i) {
    if (i == first) continue;
    co_await Pause(call.store.pace);
    const auto other = all.operands[i].find(item.name);
    if (other ? subtracts || i < first : !unites && !subtracts) co_return std::nullopt;
    if (other) score = all.of(score, weighted(*other, all.operands[i]));
  }
  co_return score;
}

}  // namespace

// ZRANGE, its older forms, and ZRANGESTORE.
Stepwise<bool> zrange(Call& call) {
  const bool stores = call.name == "zrangestore";
  const std::size_t source = stores ? 2 : 1;
  RangeOptions options;
  if (!read_range_options(call, source + 3, options)) co_return false;
  const bool high_first = options.reversed && options.by != RangeBy::rank;
  const auto low = range_end(call, source + (high_first ? 2 : 1), options.by);
  const auto high = low ? range_end(call, source + (high_first ? 1 : 2), options.by) : std::nullopt;
  auto set = high ? SortedSet::at(call, source) : std::nullopt;
  if (!set) co_return false;
  const Ranks ranks = limited(ranks_between(*set, *low, *high, options.by), options, set->size());
  if (!stores) call.reply.array(options.scores && !call.reply.resp3 ? 2 * ranks.size() : ranks.size());
  ScoredResult result;
  TreeWalk walk(set->tree, ranks.first, ranks.end, options.reversed);
  while (const Entry* entry = walk.next()) {
    if (!stores) tell_scored(call, entry->key, options.scores, call.reply.resp3);
    if (stores && !result.add(entry->key)) co_return call.fail(reply_too_large);
    if (!stores && call.too_large()) break;
    co_await Pause(call.store.pace);
  }
  if (stores) co_await store_scored(call, result);
  co_return true;
}

// ZCOUNT, ZLEXCOUNT and the three ZREMRANGEBY commands.
Stepwise<bool> zcount(Call& call) {
  const RangeBy by = range_by(call.name);
  const auto low = range_end(call, 2, by);
  const auto high = low ? range_end(call, 3, by) : std::nullopt;
  auto set = high ? SortedSet::at(call, 1) : std::nullopt;
  if (!set) co_return false;
  const Ranks ranks = ranks_between(*set, *low, *high, by);
  if (call.name.starts_with("zrem") && ranks.size() != 0) {
    co_await set->erase_ranks(ranks);
    set->tree.save();
  }
  call.reply.count(ranks.size());
  co_return true;
}

// ZUNION, ZINTER, ZDIFF, their STORE forms, and ZINTERCARD.
Stepwise<bool> zcombine(Call& call) {
  Combination all;
  if (!read_combination(call, all)) co_return false;
  const bool counts = call.name == "zintercard";
  const std::uint64_t most = all.limit == 0 ? UINT64_MAX : all.limit;
  std::uint64_t found = 0;
  ScoredResult result;
  for (std::size_t i = 0; i < (call.name.starts_with("zunion") ? all.operands.size() : 1); ++i) {
    Page page;
    do {
      page = all.operands[i].page(page.next);
      for (const Item& item : page.items) {
        const auto score = co_await combined_score(call, all, i, item);
        if (score) ++found;
        if (score && !counts && !result.add(score_key(*score) + item.name))
          co_return call.fail(reply_too_large);
      }
      co_await Pause(call.store.pace);
    } while (page.next != 0 && found < most);
  }
  if (call.name.ends_with("store")) co_return co_await store_scored(call, result);
  counts ? call.reply.count(std::min(found, most))
         : call.reply.array(all.scores && !call.reply.resp3 ? 2 * found : found);
  for (const std::string& key : result.keys) {
    tell_scored(call, key, all.scores, call.reply.resp3);
    call.store.spend(1);
    co_await Pause(call.store.pace);
  }
  co_return true;
}

}  // namespace quorate::models::redis::handle
