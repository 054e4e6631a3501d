#include "proof/merkle.h"

#include <boost/algorithm/hex.hpp>
#include <gmock/gmock.h>

#include "proof/test_plain_tree.h"
#include "proof/text.h"

namespace quorate::proof {
namespace {

std::vector<std::string> numbered(std::size_t count) {
  std::vector<std::string> entries;
  while (entries.size() < count) entries.push_back("d" + std::to_string(entries.size()));
  return entries;
}

Subtrees over(const std::vector<std::string>& entries) {
  std::string leaves;
  for (const auto& entry : entries) leaves.append(view(leaf_hash(entry)));
  return [leaves](unsigned height, std::uint64_t index) -> std::optional<Hash> {
    const std::size_t bytes = hash_bytes << height;
    return complete_root(std::string_view(leaves).substr(index * bytes, bytes));
  };
}

std::string joined(const Path& path) {
  std::string all;
  for (const Hash& hash : path) all.append(view(hash));
  return all;
}

// The vectors that implementations of Certificate Transparency share.
TEST(Merkle, HasTheKnownRoots) {
  std::vector<std::string> entries;
  for (const std::string hex :
       {"", "00", "10", "2021", "3031", "40414243", "5051525354555657", "606162636465666768696a6b6c6d6e6f"})
    entries.push_back(boost::algorithm::unhex(hex));
  const std::vector<std::string> roots = {"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
                                          "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d",
                                          "fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125",
                                          "aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77",
                                          "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
                                          "4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4",
                                          "76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef",
                                          "ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c",
                                          "5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328"};
  for (std::size_t size = 0; size < roots.size(); ++size)
    EXPECT_EQ(in_hex(view(root_of(over(entries), size).value())), roots[size]) << size;
}

// With the letters of RFC 6962, section 2.1.3.
TEST(Merkle, GivesTheProofsOfTheRfcsExample) {
  const auto tree = over(numbered(7));
  const Hash a = leaf_hash("d0"), b = leaf_hash("d1"), c = leaf_hash("d2"), d = leaf_hash("d3");
  const Hash e = leaf_hash("d4"), f = leaf_hash("d5"), j = leaf_hash("d6");
  const Hash g = node_hash(a, b), h = node_hash(c, d), i = node_hash(e, f);
  const Hash k = node_hash(g, h), l = node_hash(i, j);
  EXPECT_EQ(inclusion_proof(tree, 0, 7), (Path{b, h, l}));
  EXPECT_EQ(inclusion_proof(tree, 3, 7), (Path{c, g, l}));
  EXPECT_EQ(inclusion_proof(tree, 4, 7), (Path{f, j, k}));
  EXPECT_EQ(inclusion_proof(tree, 6, 7), (Path{i, k}));
  EXPECT_EQ(consistency_proof(tree, 3, 7), (Path{c, d, g, l}));
  EXPECT_EQ(consistency_proof(tree, 4, 7), (Path{l}));
  EXPECT_EQ(consistency_proof(tree, 6, 7), (Path{i, j, k}));
}

// Each way to spoil a proof by one step.
std::vector<Path> spoilt(const Path& proof) {
  std::vector<Path> all;
  for (std::size_t i = 0; i < proof.size(); ++i) all.emplace_back(proof)[i][0] ^= 1;
  all.emplace_back(proof).emplace_back();
  if (!proof.empty()) all.emplace_back(proof).pop_back();
  return all;
}

TEST(Merkle, ProvesInclusionAsThePlainTreeDoes) {
  for (std::size_t size = 1; size <= 35; ++size) {
    const auto entries = numbered(size);
    const auto tree = over(entries);
    const Head head{size, root_of(tree, size).value()};
    ASSERT_EQ(view(head.root), plain::mth(entries));
    for (std::size_t index = 0; index < size; ++index) {
      const Path proof = inclusion_proof(tree, index, size).value();
      const Hash leaf = leaf_hash(entries[index]);
      ASSERT_EQ(joined(proof), plain::path(index, entries));
      ASSERT_TRUE(includes(head, index, leaf, proof));
      ASSERT_FALSE(includes(head, index + 1, leaf, proof));
      ASSERT_FALSE(includes(head, index, leaf_hash("other"), proof));
      for (const Path& wrong : spoilt(proof)) ASSERT_FALSE(includes(head, index, leaf, wrong));
    }
    EXPECT_FALSE(inclusion_proof(tree, size, size));
  }
}

TEST(Merkle, ProvesConsistencyAsThePlainTreeDoes) {
  for (std::size_t size = 0; size <= 35; ++size) {
    const auto entries = numbered(size);
    const auto tree = over(entries);
    const Head later{size, root_of(tree, size).value()};
    for (std::size_t old = 0; old <= size; ++old) {
      const Head earlier{old, root_of(tree, old).value()};
      const Path proof = consistency_proof(tree, old, size).value();
      ASSERT_EQ(joined(proof), old == 0 ? "" : plain::subproof(old, entries));
      ASSERT_TRUE(extends(later, earlier, proof));
      ASSERT_EQ(extends(earlier, later, proof), old == size);
      ASSERT_FALSE(extends(later, {old, leaf_hash("other")}, proof));
      ASSERT_EQ(extends({size, leaf_hash("other")}, earlier, proof), old == 0 && size != 0);
      for (const Path& wrong : spoilt(proof)) ASSERT_FALSE(extends(later, earlier, wrong));
    }
  }
}

}  // namespace
}  // namespace quorate::proof
