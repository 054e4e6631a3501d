// A range of seeds, as people type it.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace quorate::sim {

struct Seeds {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

[[nodiscard]] inline std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// "17" or "1..1000".
[[nodiscard]] inline std::optional<Seeds> parse_seeds(std::string_view text) {
  const std::size_t dots = text.find("..");
  const auto first = whole_number(text.substr(0, dots));
  const auto last = dots == std::string_view::npos ? first : whole_number(text.substr(dots + 2));
  if (!first || !last || *first > *last) return std::nullopt;
  return Seeds{*first, *last};
}

}  // namespace quorate::sim
