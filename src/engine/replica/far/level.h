// How fresh a read must be (docs/guide/consistency.md).
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "core/go_duration.h"
#include "core/time.h"

namespace quorate::replica {

struct ReadLevel {
  enum class Kind : std::uint8_t { linearizable, lease, stale, revision, local };
  Kind kind = Kind::linearizable;
  Duration stale{};
  std::int64_t revision = 0;  // the model's
  friend bool operator==(const ReadLevel&, const ReadLevel&) = default;
};

// "linearizable", "lease", "stale=200ms", "revision=17" or "local". The error says what is allowed.
[[nodiscard]] inline std::expected<ReadLevel, std::string> parse_read_level(std::string_view text) {
  using enum ReadLevel::Kind;
  const auto trimmed = [](std::string_view part) {
    part.remove_prefix(std::min(part.find_first_not_of(" \t\r\n"), part.size()));
    return part.substr(0, part.find_last_not_of(" \t\r\n") + 1);
  };
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  const std::size_t equals = lower.find('=');
  const std::string_view name = trimmed(std::string_view(lower).substr(0, equals));
  const std::string_view value =
      equals == std::string::npos ? "" : trimmed(std::string_view(lower).substr(equals + 1));
  if (name == "stale") {
    const auto bound = parse_go_duration(value);
    if (!bound || *bound > 1h) return std::unexpected("stale needs a time of at most 1h, as in stale=200ms");
    return ReadLevel{.kind = stale, .stale = *bound};
  }
  if (name == "revision") {
    ReadLevel level{.kind = revision};
    const auto [end, error] = std::from_chars(value.begin(), value.end(), level.revision);
    if (error != std::errc() || end != value.end() || level.revision < 0)
      return std::unexpected("revision needs a number from 0, as in revision=17");
    return level;
  }
  if (equals == std::string::npos) {
    if (name == "linearizable") return ReadLevel();
    if (name == "lease") return ReadLevel{.kind = lease};
    if (name == "local") return ReadLevel{.kind = local};
  }
  return std::unexpected("a level of reads is linearizable, lease, stale=TIME, revision=NUMBER or local");
}

}  // namespace quorate::replica
