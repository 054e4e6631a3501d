// A log's tree in a replica's state. It is nothing but its tiles, so whatever carries the state carries the
// tree. Level 0 is stored as the entries, and hashed when it is read.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "proof/tiles.h"
#include "storage/transaction.h"

namespace quorate::proof {

class Tree {
 public:
  // False if rows of the right edge are missing. `state` stays valid until the next call.
  [[nodiscard]] bool open(const storage::Reader& state, std::uint64_t size, std::uint64_t minimum);
  // Drops whole tiles in front of the last `keep` entries; 0: none.
  void append(const Hash& entry, std::uint64_t keep, storage::Transaction& txn);
  // The rows are then the same at every replica, however the entries came in batches.
  void settle(storage::Transaction& txn);

  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] std::uint64_t minimum() const { return minimum_; }  // entries in front of it are pruned
  [[nodiscard]] std::uint64_t rows() const;

  // As it is served. Nothing where it is pruned, or not there yet.
  [[nodiscard]] std::optional<std::string> read(const Tile& tile) const;
  [[nodiscard]] bool holds(const Tile& tile) const;
  [[nodiscard]] bool pruned(const Tile& tile) const;
  [[nodiscard]] Subtrees subtrees() const;  // until the next change

 private:
  static constexpr unsigned levels = 7;  // for 2^56 entries

  struct Edge {  // the tile of a level that is not full yet
    std::string hashes;
    std::size_t saved = 0;  // bytes of them
  };

  [[nodiscard]] std::uint64_t count(unsigned level) const { return size_ >> (level * tile_height); }
  [[nodiscard]] std::optional<std::string> stored(unsigned level, std::uint64_t index,
                                                  std::uint64_t width) const;
  void save(unsigned level, std::uint64_t index, storage::Transaction& txn);
  void prune(std::uint64_t keep, storage::Transaction& txn);

  const storage::Reader* state_ = nullptr;
  std::uint64_t size_ = 0;
  std::uint64_t minimum_ = 0;
  std::array<Edge, levels> edges_;
};

}  // namespace quorate::proof
