#include "chain/block.h"

#include <algorithm>
#include <bit>
#include <span>

#include "core/codec.h"
#include "crypto/digest.h"

namespace quorate::chain {
namespace {

std::string_view text_of(const crypto::Digest& digest) { return {digest.data(), digest.size()}; }

crypto::Digest tree_of(std::span<const Bytes> leaves) {
  if (leaves.size() == 1) return crypto::digest_of({std::string_view("\0", 1), leaves.front().view()});
  const std::size_t left = std::bit_floor(leaves.size() - 1);
  return crypto::digest_of(
      {"\1", text_of(tree_of(leaves.first(left))), text_of(tree_of(leaves.subspan(left)))});
}

}  // namespace

const Stake* Electorate::find(NodeId holder) const {
  for (const Stakes* stakes : {&forward, &rear}) {
    const auto at = std::ranges::lower_bound(*stakes, holder, {}, &Stake::holder);
    if (at != stakes->end() && at->holder == holder) return &*at;
  }
  return nullptr;
}

Block header_of(const Block& block) {
  return {block.parent, block.height,      block.producer, block.time,  block.transactions,
          block.seal,   block.beneficiary, block.root,     block.report};
}

std::string id_of(const Block& block) {
  const Bytes header = block.body.empty() ? codec::encode(block) : codec::encode(header_of(block));
  return std::string(text_of(crypto::digest_of({header.view()})));
}

Bytes root_of(const std::vector<Bytes>& body) {
  return body.empty() ? Bytes() : Bytes::copy(text_of(tree_of(body)));
}

std::size_t size_of(const Block& block) {
  std::size_t bytes = 512 + block.seal.size() + (block.report ? 64 * block.report->stakes.size() : 0);
  for (const Bytes& each : block.body) bytes += sizeof each + each.size();
  return bytes;
}

Electorate electorate_of(const Tally& tally) {
  return codec::decode<Electorate>(tally.electorate).value_or(Electorate());
}

Tally first_tally(const Stakes& stakes) { return {.electorate = codec::encode(Electorate{stakes, stakes})}; }

bool Helping::full() const {
  return blocks.size() >= most_blocks || seals_ >= 64U << 10U || bytes_ >= 2U << 20U;
}

void Helping::add(Block block) {
  seals_ += block.seal.size();
  bytes_ += size_of(block);
  blocks.push_back(std::move(block));
}

}  // namespace quorate::chain
