// Which members hold a key: consistent hashing with virtual nodes, over ranges of equal size (DeCandia et
// al., "Dynamo", 2007, §6.2). A member that comes or goes moves only its own share.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "redis/ring/charter.h"

namespace quorate::eventual {

// The key of a row is its *place*, its database and its name. The place is 48 bits of the name's hash, and
// its first byte names the range.
inline constexpr std::size_t range_count = 256;
inline constexpr std::uint64_t place_count = std::uint64_t{1} << 48U;
inline constexpr std::size_t key_head_bytes = 7;

[[nodiscard]] std::string key_at(std::uint64_t place);  // in front of all keys that have it
[[nodiscard]] std::string key_of(std::uint8_t database, std::string_view name);
[[nodiscard]] std::uint64_t place_of(std::string_view key);
[[nodiscard]] inline std::size_t range_of(std::string_view key) { return static_cast<unsigned char>(key[0]); }
[[nodiscard]] inline std::uint8_t database_of(std::string_view key) {
  return static_cast<std::uint8_t>(key[key_head_bytes - 1]);
}

using Nodes = std::vector<NodeId>;
[[nodiscard]] inline bool among(const Nodes& nodes, NodeId id) {
  return std::find(nodes.begin(), nodes.end(), id) != nodes.end();
}

struct Range {
  Nodes owners;       // of the current layout, in as many zones as there are
  Nodes holders;      // these, and the owners of the next layout
  Nodes substitutes;  // all that are no owners, in the order of the ring
};
using Ring = std::array<Range, range_count>;

[[nodiscard]] Ring ring_of(const Charter& charter);

}  // namespace quorate::eventual
