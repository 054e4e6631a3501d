// The Merkle tree of RFC 6962, section 2.1: its root, its two kinds of proof, and how they are checked.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "crypto/digest.h"

namespace quorate::proof {

using Hash = crypto::Digest;
using Path = std::vector<Hash>;
inline constexpr std::size_t hash_bytes = sizeof(Hash);

[[nodiscard]] inline std::string_view view(const Hash& hash) { return {hash.data(), hash.size()}; }
[[nodiscard]] std::optional<Hash> to_hash(std::string_view bytes);  // nothing for another size

[[nodiscard]] Hash leaf_hash(std::string_view entry);
[[nodiscard]] Hash node_hash(const Hash& left, const Hash& right);
// Over hashes that stand one behind the other. Their number is a power of two.
[[nodiscard]] Hash complete_root(std::string_view hashes);

// The root of the `index`th subtree of 2^`height` leaves; nothing where it is not to be had.
using Subtrees = std::function<std::optional<Hash>(unsigned height, std::uint64_t index)>;

// Each gives nothing where a subtree is missing, or the numbers do not fit.
[[nodiscard]] std::optional<Hash> root_of(const Subtrees& tree, std::uint64_t size);
[[nodiscard]] std::optional<Path> inclusion_proof(const Subtrees& tree, std::uint64_t index,
                                                  std::uint64_t size);
[[nodiscard]] std::optional<Path> consistency_proof(const Subtrees& tree, std::uint64_t earlier,
                                                    std::uint64_t size);

struct Head {  // of a tree
  std::uint64_t size = 0;
  Hash root{};
  friend bool operator==(const Head&, const Head&) = default;
};

[[nodiscard]] bool includes(const Head& tree, std::uint64_t index, const Hash& leaf, const Path& proof);
[[nodiscard]] bool extends(const Head& later, const Head& earlier, const Path& proof);

}  // namespace quorate::proof
