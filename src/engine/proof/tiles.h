// A tree as c2sp.org/tlog-tiles serves it. A tile of level L holds the roots of up to 256 subtrees, each of
// 256^L leaves.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "proof/merkle.h"

namespace quorate::proof {

inline constexpr unsigned tile_height = 8;
inline constexpr std::uint64_t tile_width = 1U << tile_height;

struct Tile {
  unsigned level = 0;
  std::uint64_t index = 0;
  std::uint64_t width = tile_width;
  bool entries = false;  // the bundle of entries whose hashes the tile of level 0 holds
  friend bool operator==(const Tile&, const Tile&) = default;
};

// "tile/0/x001/234.p/17"
[[nodiscard]] std::string tile_path(const Tile& tile);
[[nodiscard]] std::optional<Tile> parse_tile_path(std::string_view path);

// The subtrees of a tree of `size` leaves. It reads each tile once, and keeps it.
using ReadTile = std::function<std::optional<std::string>(const Tile& tile)>;
[[nodiscard]] Subtrees from_tiles(std::uint64_t size, ReadTile read);

}  // namespace quorate::proof
