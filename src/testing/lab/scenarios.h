// The scenarios that everybody has: the famous ones in lab/scenarios, those of tests/scenarios, and a short
// one for each protocol.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorate::lab {

struct Scenario {
  std::string_view name;
  std::string_view text;
};

[[nodiscard]] std::span<const Scenario> scenarios();

enum class Room : std::uint8_t { terminal, page };  // a page has room for many more nodes

// A short run of a protocol; none if there is no such protocol.
[[nodiscard]] std::optional<std::string> calm_scenario(std::string_view protocol, Room room);

// What it is about.
[[nodiscard]] std::string first_sentence(std::string_view scenario);
// Without what happened when it was run last.
[[nodiscard]] std::string commands_of(std::string_view scenario);

}  // namespace quorate::lab
