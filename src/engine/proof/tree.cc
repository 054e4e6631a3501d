#include "proof/tree.h"

#include "proof/text.h"

namespace quorate::proof {
namespace {

// A tile is cut into rows, since its last row is written again with each batch.
constexpr std::uint64_t row_width = 32;
constexpr std::uint64_t rows_a_tile = tile_width / row_width;
constexpr std::size_t row_bytes = row_width * hash_bytes;
// For each tile that is added. So a lower `keep` takes effect without a pause.
constexpr int most_pruned = 8;

std::string row_key(unsigned level, std::uint64_t tile, std::uint64_t row) {
  return "log/t" + big_endian(level, 1) + big_endian(tile * rows_a_tile + row, 7);
}

std::string leaves_of(std::string_view entries) {
  std::string hashes;
  hashes.reserve(entries.size());
  for (; !entries.empty(); entries.remove_prefix(hash_bytes))
    hashes.append(view(leaf_hash(entries.substr(0, hash_bytes))));
  return hashes;
}

std::string bundle_of(std::string_view entries) {
  std::string bundle;
  for (; !entries.empty(); entries.remove_prefix(hash_bytes))
    bundle.append(big_endian(hash_bytes, 2)).append(entries.substr(0, hash_bytes));
  return bundle;
}

}  // namespace

bool Tree::open(const storage::Reader& state, std::uint64_t size, std::uint64_t minimum) {
  state_ = &state;
  size_ = size;
  minimum_ = minimum;
  bool whole = true;
  for (unsigned level = 0; level < levels; ++level) {
    const std::uint64_t width = count(level) % tile_width;
    auto hashes = stored(level, count(level) / tile_width, width);
    whole = whole && hashes;
    edges_[level] = {std::move(hashes).value_or(std::string(width * hash_bytes, '\0')), width * hash_bytes};
  }
  return whole;
}

void Tree::append(const Hash& entry, std::uint64_t keep, storage::Transaction& txn) {
  ++size_;
  edges_[0].hashes.append(view(entry));
  if (size_ % tile_width != 0) return;
  for (unsigned level = 0; level + 1 < levels && count(level) % tile_width == 0; ++level) {
    save(level, count(level) / tile_width - 1, txn);
    Edge& full = edges_[level];
    edges_[level + 1].hashes.append(view(complete_root(level == 0 ? leaves_of(full.hashes) : full.hashes)));
    full.hashes.clear();
    full.saved = 0;
  }
  prune(keep, txn);
}

void Tree::settle(storage::Transaction& txn) {
  for (unsigned level = 0; level < levels; ++level) save(level, count(level) / tile_width, txn);
}

void Tree::save(unsigned level, std::uint64_t index, storage::Transaction& txn) {
  auto& [hashes, saved] = edges_[level];
  if (saved == hashes.size()) return;
  for (std::size_t row = saved / row_bytes; row * row_bytes < hashes.size(); ++row) {
    txn.put(storage::Table::system, row_key(level, index, row),
            Bytes::copy(std::string_view(hashes).substr(row * row_bytes, row_bytes)));
  }
  saved = hashes.size();
}

// A tile goes when all leaves below it are in front of the minimum, as c2sp.org/tlog-tiles allows.
void Tree::prune(std::uint64_t keep, storage::Transaction& txn) {
  for (int left = most_pruned;
       left != 0 && keep != 0 && size_ - minimum_ >= tile_width && size_ - minimum_ - tile_width >= keep;
       --left) {
    minimum_ += tile_width;
    std::uint64_t tiles = minimum_;
    for (unsigned level = 0; tiles % tile_width == 0; ++level) {
      tiles /= tile_width;
      for (std::uint64_t row = 0; row < rows_a_tile; ++row)
        txn.erase(storage::Table::system, row_key(level, tiles - 1, row));
    }
  }
}

std::uint64_t Tree::rows() const {
  std::uint64_t rows = 0;
  for (unsigned level = 0; level < levels; ++level)
    rows +=
        (count(level) + row_width - 1) / row_width - (minimum_ >> ((level + 1) * tile_height)) * rows_a_tile;
  return rows;
}

std::optional<std::string> Tree::stored(unsigned level, std::uint64_t index, std::uint64_t width) const {
  std::string hashes;
  std::string value;
  for (std::uint64_t row = 0; row * row_width < width; ++row) {
    if (!state_->get(storage::Table::system, row_key(level, index, row), value)) return std::nullopt;
    hashes += value;
  }
  if (hashes.size() < width * hash_bytes) return std::nullopt;
  hashes.resize(width * hash_bytes);
  return hashes;
}

bool Tree::pruned(const Tile& tile) const {
  return tile.level < levels && tile.index < minimum_ >> ((tile.level + 1) * tile_height);
}

bool Tree::holds(const Tile& tile) const {
  if (tile.level >= levels || pruned(tile)) return false;
  const std::uint64_t full = count(tile.level) / tile_width;
  return tile.index < full || (tile.index == full && tile.width <= count(tile.level) % tile_width);
}

std::optional<std::string> Tree::read(const Tile& tile) const {
  if (!holds(tile)) return std::nullopt;
  auto hashes = tile.index < count(tile.level) / tile_width
                    ? stored(tile.level, tile.index, tile.width)
                    : edges_[tile.level].hashes.substr(0, tile.width * hash_bytes);
  if (!hashes || tile.level != 0) return hashes;
  return tile.entries ? bundle_of(*hashes) : leaves_of(*hashes);
}

Subtrees Tree::subtrees() const {
  return from_tiles(size_, [this](const Tile& tile) { return read(tile); });
}

}  // namespace quorate::proof
