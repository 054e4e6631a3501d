// A sorted set: a tree whose keys are a score and a member. Once the tree has more than its root, each member
// also has a row with its score.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "models/stepwise.h"
#include "redis/model/call.h"
#include "redis/model/tree.h"

namespace quorate::models::redis {

[[nodiscard]] std::optional<double> double_of(std::string_view word);  // never NaN
[[nodiscard]] std::string text_of_double(double number);

// Eight bytes that sort as the scores do.
[[nodiscard]] std::string score_key(double score);
[[nodiscard]] double score_in(std::string_view key);
[[nodiscard]] inline std::string_view member_in(std::string_view key) { return key.substr(8); }

class SortedSet {
 public:
  // `key` is absent, or has that type.
  SortedSet(Store& store, Key key) : tree(store, std::move(key), Type::sorted_set) {}
  [[nodiscard]] static std::optional<SortedSet> at(Call& call, std::size_t word);

  [[nodiscard]] std::uint64_t size() const { return tree.size(); }
  [[nodiscard]] std::optional<double> score(std::string_view member);
  // Names with their score_key(), in the order of a scan. A small set is one page, in the order of its
  // scores.
  [[nodiscard]] Page page(std::uint64_t cursor, std::size_t count);

  void put(std::string_view member, std::optional<double> before, double score);
  bool erase(std::string_view member);  // true: it was there
  Stepwise<bool> erase_ranks(Ranks ranks);

  Tree tree;

 private:
  [[nodiscard]] bool indexed() const { return tree.key().record.id != 0; }
  [[nodiscard]] std::string row_of_member(std::string_view member) const;
};

// Writes one member, or a member and its score. Under RESP3 those two are `nested` in an array of their own.
void tell_scored(Call& call, std::string_view key, bool with_score, bool nested);
void tell_score(Call& call, double score);

}  // namespace quorate::models::redis
