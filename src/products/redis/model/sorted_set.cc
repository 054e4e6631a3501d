#include "redis/model/sorted_set.h"

#include <array>
#include <bit>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <utility>

namespace quorate::models::redis {
namespace {

constexpr std::uint64_t sign_bit = std::uint64_t{1} << 63U;
constexpr char member_mark = 'm';  // the names of the tree's nodes begin with another letter

}  // namespace

std::optional<double> double_of(std::string_view word) {
  if (word.empty() || word.size() > 5000 || static_cast<unsigned char>(word.front()) <= ' ')
    return std::nullopt;
  const std::string text(word);
  char* end = nullptr;
  errno = 0;
  const double number = std::strtod(text.c_str(), &end);
  const bool out_of_range = errno == ERANGE && (std::isinf(number) || number == 0);
  if (end != text.c_str() + text.size() || std::isnan(number) || out_of_range) return std::nullopt;
  return number;
}

std::string text_of_double(double number) {
  if (std::isnan(number)) return "nan";  // its sign differs between processors
  std::array<char, 32> text{};
  return {text.data(),
          std::to_chars(text.data(), text.data() + text.size(), number, std::chars_format::general, 17).ptr};
}

std::string score_key(double score) {
  const auto bits = std::bit_cast<std::uint64_t>(score == 0 ? 0.0 : score);
  return big_endian((bits & sign_bit) != 0 ? ~bits : bits | sign_bit);
}

double score_in(std::string_view key) {
  const std::uint64_t bits = number_in(key);
  return std::bit_cast<double>((bits & sign_bit) != 0 ? bits ^ sign_bit : ~bits);
}

std::optional<SortedSet> SortedSet::at(Call& call, std::size_t word) {
  auto key = call.key(word, Type::sorted_set);
  return key ? std::optional(SortedSet(call.store, std::move(*key))) : std::nullopt;
}

std::string SortedSet::row_of_member(std::string_view member) const {
  return row_of(tree.key().record.id, member_mark + std::string(member));
}

std::optional<double> SortedSet::score(std::string_view member) {
  if (indexed()) {
    const auto row = tree.store().get(table::members, row_of_member(member));
    return row ? std::optional(score_in(*row)) : std::nullopt;
  }
  for (TreeWalk walk(tree, 0, size()); const Entry* entry = walk.next();) {
    if (member_in(entry->key) == member) return score_in(entry->key);
  }
  return std::nullopt;
}

Page SortedSet::page(std::uint64_t cursor, std::size_t count) {
  Page page;
  if (indexed()) {
    page = tree.store().page(table::members, tree.key().record.id, cursor, count);
    std::erase_if(page.items, [](const Item& item) { return !item.name.starts_with(member_mark); });
    for (Item& item : page.items) item.name.erase(0, 1);
    return page;
  }
  for (TreeWalk walk(tree, 0, size()); const Entry* entry = walk.next();)
    page.items.push_back({std::string(member_in(entry->key)), entry->key.substr(0, 8)});
  return page;
}

void SortedSet::put(std::string_view member, std::optional<double> before, double score) {
  const std::optional<std::string> old_key = before ? std::optional(score_key(*before)) : std::nullopt;
  const bool was_indexed = indexed();
  if (old_key) tree.erase(tree.rank_of(*old_key + std::string(member)));
  const std::string key = score_key(score) + std::string(member);
  tree.insert(tree.rank_of(key), key, {});
  Store& store = tree.store();
  if (was_indexed)
    return store.put(table::members, row_of_member(member), old_key, Bytes::copy(score_key(score)));
  if (!indexed()) return;
  for (TreeWalk walk(tree, 0, size()); const Entry* entry = walk.next();) {
    store.put(table::members, row_of_member(member_in(entry->key)), std::nullopt,
              Bytes::copy(entry->key.substr(0, 8)));
  }
}

bool SortedSet::erase(std::string_view member) {
  const auto its = score(member);
  if (!its) return false;
  if (indexed()) tree.store().erase(table::members, row_of_member(member), score_key(*its));
  return tree.remove(score_key(*its) + std::string(member));
}

Stepwise<bool> SortedSet::erase_ranks(Ranks ranks) {
  for (std::uint64_t left = ranks.size(); left != 0;) {
    for (const Entry& entry : tree.erase(ranks.first, left)) {
      if (indexed())
        tree.store().erase(table::members, row_of_member(member_in(entry.key)), entry.key.substr(0, 8));
      --left;
    }
    co_await Pause(tree.store().pace);
  }
  co_return true;
}

void tell_score(Call& call, double score) { call.reply.number(text_of_double(score)); }

void tell_scored(Call& call, std::string_view key, bool with_score, bool nested) {
  if (with_score && nested) call.reply.array(2);
  call.reply.bulk(member_in(key));
  if (with_score) tell_score(call, score_in(key));
}

}  // namespace quorate::models::redis
