// A large hash or set is stored in *parts*, so that a command on a few members costs only theirs. The hash of
// a member's name chooses its part. The key's own row is then a *head*. How a value is stored follows from
// its cells alone, so equal values have equal rows at all members.
//
// An *excerpt* is a value with only some of its parts. It merges like any other value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "redis/ring/value.h"

namespace quorate::eventual {

inline constexpr std::size_t largest_row = 8U << 20U;  // of a value; then a hash or a set takes nothing more

using Part = std::uint16_t;
using Parts = std::vector<Part>;
inline constexpr Part part_count = 1024;

[[nodiscard]] Part part_of(std::string_view member);
[[nodiscard]] Parts parts_of(const Value& value);
[[nodiscard]] std::uint64_t bytes_of_members(const Value& value);

struct Head {
  Value cells{};             // of the string and of the time to live
  std::int64_t ends_ms = 0;  // see Shape
  // Sums over the parts.
  std::uint64_t hash = 0;
  std::uint64_t bytes = 0;
  std::uint64_t fields = 0;  // cells, tombstones too
  std::uint64_t members = 0;
  // A bit for each part.
  std::string used = std::string(part_count / 8, '\0');
  std::string live = std::string(part_count / 8, '\0');

  void count(Part part, std::uint64_t its_hash, const Value& its_cells, bool added);
  [[nodiscard]] bool has(Part part) const;
  [[nodiscard]] Parts parts() const;
  [[nodiscard]] std::optional<Part> first_live() const;
  [[nodiscard]] bool is_plain() const;  // see shows_shape()
};
BOOST_DESCRIBE_STRUCT(Head, (), (cells, ends_ms, hash, bytes, fields, members, used, live))

[[nodiscard]] Bytes row_of_head(const Head& head);
[[nodiscard]] std::optional<Head> head_in(std::string_view row);  // nothing: the row has the value itself
[[nodiscard]] std::size_t bytes_behind(std::string_view row);     // with its parts

// Whether excerpts that all have the part `witness` may stand for their values, once they are merged. A live
// member there proves that the key exists. And the key must have had no time to live and only one type
// lately: tombstones of an earlier type must reach a copy in one piece, or its members would show again.
[[nodiscard]] bool shows_shape(const Value& merged, Part witness);

}  // namespace quorate::eventual
