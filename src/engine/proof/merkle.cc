#include "proof/merkle.h"

#include <algorithm>
#include <bit>

namespace quorate::proof {
namespace {

constexpr char leaf_mark = 0;
constexpr char node_mark = 1;

// The leaves on the left side of a tree with more than one.
std::uint64_t left_of(std::uint64_t size) { return std::bit_floor(size - 1); }

// MTH(D[from : from + size]), for the ranges that the RFC's splits give.
std::optional<Hash> range_root(const Subtrees& tree, std::uint64_t from, std::uint64_t size) {
  if (std::has_single_bit(size)) return tree(static_cast<unsigned>(std::countr_zero(size)), from / size);
  const std::uint64_t k = left_of(size);
  const auto left = range_root(tree, from, k);
  const auto right = left ? range_root(tree, from + k, size - k) : std::nullopt;
  if (!right) return std::nullopt;
  return node_hash(*left, *right);
}

struct Range {
  std::uint64_t from = 0;
  std::uint64_t size = 0;
};

// Both proofs walk down from the root, and name the sibling of each step. The deepest comes first.
struct Descent {
  Range end;
  std::vector<Range> siblings;
};

template <class Arrived>
Descent descend(std::uint64_t size, std::uint64_t leaf, Arrived arrived) {
  Descent descent{{0, size}, {}};
  for (Range& at = descent.end; !arrived(at);) {
    const std::uint64_t k = left_of(at.size);
    const Range left{at.from, k};
    const Range right{at.from + k, at.size - k};
    descent.siblings.push_back(leaf < right.from ? right : left);
    at = leaf < right.from ? left : right;
  }
  std::ranges::reverse(descent.siblings);
  return descent;
}

Descent to_leaf(std::uint64_t index, std::uint64_t size) {
  return descend(size, index, [](const Range& at) { return at.size == 1; });
}

// To the largest subtree that ends where the earlier tree does.
Descent to_end_of(std::uint64_t earlier, std::uint64_t size) {
  return descend(size, earlier - 1, [earlier](const Range& at) { return at.from + at.size == earlier; });
}

std::optional<Path> roots_of(const Subtrees& tree, const std::vector<Range>& ranges) {
  Path path;
  for (const Range& range : ranges) {
    const auto root = range_root(tree, range.from, range.size);
    if (!root) return std::nullopt;
    path.push_back(*root);
  }
  return path;
}

}  // namespace

std::optional<Hash> to_hash(std::string_view bytes) {
  if (bytes.size() != hash_bytes) return std::nullopt;
  Hash hash;
  std::ranges::copy(bytes, hash.begin());
  return hash;
}

Hash leaf_hash(std::string_view entry) { return crypto::digest_of({{&leaf_mark, 1}, entry}); }

Hash node_hash(const Hash& left, const Hash& right) {
  std::array<char, 1 + 2 * hash_bytes> text{node_mark};
  std::ranges::copy(right, std::ranges::copy(left, text.begin() + 1).out);
  return crypto::digest_of({{text.data(), text.size()}});
}

Hash complete_root(std::string_view hashes) {
  if (hashes.size() <= hash_bytes) return to_hash(hashes).value_or(Hash{});
  const std::size_t half = hashes.size() / 2;
  return node_hash(complete_root(hashes.substr(0, half)), complete_root(hashes.substr(half)));
}

std::optional<Hash> root_of(const Subtrees& tree, std::uint64_t size) {
  if (size == 0) return crypto::digest_of({});
  return range_root(tree, 0, size);
}

std::optional<Path> inclusion_proof(const Subtrees& tree, std::uint64_t index, std::uint64_t size) {
  if (index >= size) return std::nullopt;
  return roots_of(tree, to_leaf(index, size).siblings);
}

std::optional<Path> consistency_proof(const Subtrees& tree, std::uint64_t earlier, std::uint64_t size) {
  if (earlier > size) return std::nullopt;
  if (earlier == 0) return Path();
  auto [end, ranges] = to_end_of(earlier, size);
  if (end.from != 0) ranges.insert(ranges.begin(), end);  // else it is the earlier root, which is known
  return roots_of(tree, ranges);
}

bool includes(const Head& tree, std::uint64_t index, const Hash& leaf, const Path& proof) {
  if (index >= tree.size) return false;
  const auto siblings = to_leaf(index, tree.size).siblings;
  if (proof.size() != siblings.size()) return false;
  Hash root = leaf;
  for (std::size_t i = 0; i < proof.size(); ++i)
    root = siblings[i].from < index ? node_hash(proof[i], root) : node_hash(root, proof[i]);
  return root == tree.root;
}

bool extends(const Head& later, const Head& earlier, const Path& proof) {
  if (earlier.size > later.size) return false;
  if (earlier.size == 0)
    return proof.empty() && earlier.root == crypto::digest_of({}) && (later.size != 0 || later == earlier);
  const auto [end, siblings] = to_end_of(earlier.size, later.size);
  const std::size_t given = end.from != 0 ? 1 : 0;
  if (proof.size() != given + siblings.size()) return false;
  Hash old_root = given != 0 ? proof.front() : earlier.root;
  Hash new_root = old_root;
  for (std::size_t i = 0; i < siblings.size(); ++i) {
    const Hash& sibling = proof[given + i];
    const bool left = siblings[i].from < end.from;
    if (left) old_root = node_hash(sibling, old_root);
    new_root = left ? node_hash(sibling, new_root) : node_hash(new_root, sibling);
  }
  return old_root == earlier.root && new_root == later.root;
}

}  // namespace quorate::proof
