// What the pictures of the page need as data and not as words: votes, blocks, and who knows what.
// viewer/film.ts describes the results.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <boost/json/fwd.hpp>

namespace quorate::lab {

struct Fact {
  std::string_view event;
  std::string json;
};

// What a message of a Byzantine log stands for; "null" for other messages.
[[nodiscard]] std::string claim_in(const boost::json::value& message);

// Of what a protocol tells its host.
[[nodiscard]] std::optional<Fact> fact_in(const boost::json::value& told);

// Of a record that a node writes to its disk.
[[nodiscard]] std::optional<Fact> block_in(const boost::json::object& record);

}  // namespace quorate::lab
