#include "proof/tiles.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "proof/text.h"

namespace quorate::proof {

std::string tile_path(const Tile& tile) {
  std::string index = fmt::format("{:03}", tile.index % 1000);
  for (std::uint64_t left = tile.index / 1000; left != 0; left /= 1000)
    index.insert(0, fmt::format("x{:03}/", left % 1000));
  return fmt::format("tile/{}/{}{}", tile.entries ? "entries" : std::to_string(tile.level), index,
                     tile.width == tile_width ? "" : fmt::format(".p/{}", tile.width));
}

// It reads loosely. The path counts only if the tile is written just so.
std::optional<Tile> parse_tile_path(std::string_view path) {
  constexpr std::string_view folder = "tile/";
  constexpr std::uint64_t highest_level = 63;
  if (!path.starts_with(folder)) return std::nullopt;
  std::string_view rest = path.substr(folder.size());
  const auto level = rest.substr(0, rest.find('/'));
  rest.remove_prefix(level.size());
  Tile tile{.level = static_cast<unsigned>(std::min(from_decimal(level).value_or(0), highest_level)),
            .entries = level == "entries"};
  if (const auto partial = rest.find(".p/"); partial != std::string_view::npos) {
    tile.width = from_decimal(rest.substr(partial + 3)).value_or(0);
    rest = rest.substr(0, partial);
  }
  for (const char c : rest) {
    if (c >= '0' && c <= '9') tile.index = 10 * tile.index + static_cast<unsigned>(c - '0');
  }
  if (tile.width == 0 || tile.width > tile_width || tile_path(tile) != path) return std::nullopt;
  return tile;
}

Subtrees from_tiles(std::uint64_t size, ReadTile read) {
  using Kept = std::map<std::pair<unsigned, std::uint64_t>, std::string>;
  return [size, read = std::move(read), kept = std::make_shared<Kept>()](
             unsigned height, std::uint64_t index) -> std::optional<Hash> {
    if (index >= size >> height) return std::nullopt;
    const unsigned level = height / tile_height;
    const std::uint64_t count = 1U << (height % tile_height);
    const std::uint64_t first = index * count;
    const std::uint64_t number = first / tile_width;
    const std::uint64_t width = std::min(tile_width, (size >> (level * tile_height)) - number * tile_width);
    std::string& tile = (*kept)[{level, number}];
    if (tile.empty()) tile = read({level, number, width}).value_or("");
    if (tile.size() != width * hash_bytes) return std::nullopt;
    return complete_root(std::string_view(tile).substr(first % tile_width * hash_bytes, count * hash_bytes));
  };
}

}  // namespace quorate::proof
