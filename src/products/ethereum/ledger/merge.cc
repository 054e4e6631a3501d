#include "ethereum/ledger/merge.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "chain/follower.h"
#include "ethereum/ledger/executor.h"
#include "ethereum/ledger/stakes.h"

namespace quorate::ledger {
namespace {

// Calls `use(key, row, height)` for each block that is not final.
template <class Use>
void for_each_open_block(const storage::Reader& state, Use use) {
  const auto row = state.cursor(own_table);
  for (row->seek(chain::block_prefix); row->valid() && row->key().starts_with(chain::block_prefix);
       row->next()) {
    const Bytes bytes = Bytes::copy(row->value());
    if (const auto block = codec::decode<chain::Block>(bytes)) use(row->key(), bytes, block->height);
  }
}

}  // namespace

std::expected<recovery::Findings, std::string> merge_copies(std::span<const recovery::StateCopy> copies,
                                                            storage::Engine& into) {
  const recovery::StateCopy* best = nullptr;
  Known root;
  for (const recovery::StateCopy& copy : copies) {
    const auto its = codec::decode<Known>(Bytes::adopt(own_row(*copy.state, key::root)));
    // A state that is half replaced by a received one is that of no block.
    if (own_row(*copy.state, key::root).empty() || !its || !own_row(*copy.state, key::install).empty())
      continue;
    if (best != nullptr &&
        std::pair(its->weight, its->block.height) <= std::pair(root.weight, root.block.height))
      continue;
    best = &copy;
    root = *its;
  }
  if (best == nullptr) return std::unexpected("no directory holds a whole state of the chain");
  const std::uint64_t height = root.block.height;
  for (const recovery::StateCopy& copy : copies) {
    const std::uint64_t its = own_value<Known>(*copy.state, key::root).block.height;
    const std::string header = own_row(*copy.state, key::header(std::min(its, height)));
    const std::string kept = own_row(*best->state, key::header(std::min(its, height)));
    if (header.empty() || kept.empty() || header == kept) continue;
    const auto id_in = [](const std::string& row) {
      return chain::id_of(codec::decode<Known>(Bytes::copy(row)).value_or(Known()).block);
    };
    if (id_in(header) != id_in(kept)) {
      return std::unexpected(fmt::format(
          "{} and {} have different final blocks at height {}. Name only the directories that you trust",
          best->node, copy.node, std::min(its, height)));
    }
  }
  recovery::copy_model_rows(*best->state, into);
  into.erase(own_table, key::alarm);  // the chain that raised it is given up with the old cluster
  for (const recovery::StateCopy& copy : copies) {
    for_each_open_block(*copy.state, [&](std::string_view name, const Bytes& row, std::uint64_t at) {
      if (at > height) into.put(own_table, name, row);
    });
  }
  return recovery::Findings{
      fmt::format("the final blocks up to {} from {}, and {} later ones that are not final yet", height,
                  best->node, highest_block_in(into) - height),
      {"Blocks that only the other nodes had are lost, and anybody who saw their transactions can send those "
       "again.",
       fmt::format("You trust {}: its state is taken as it is, and no block is executed again.", best->node)},
      height};
}

std::uint64_t highest_block_in(const storage::Reader& state) {
  std::uint64_t highest = own_value<Known>(state, key::root).block.height;
  for_each_open_block(
      state, [&](std::string_view, const Bytes&, std::uint64_t at) { highest = std::max(highest, at); });
  return highest;
}

std::set<Address> validators_in(const storage::Reader& state) {
  const auto root = own_value<Known>(state, key::root);
  const chain::Electorate electorate = chain::electorate_of(root.tally);
  std::set<Address> validators;
  for (const chain::Stakes* stakes : {&electorate.rear, &electorate.forward}) {
    for (const chain::Stake& stake : *stakes) validators.insert(Address::of(stake.key.view()));
  }
  const auto report = own_value<chain::Report>(state, key::report);
  for (const chain::Stake& stake : report.stakes) validators.insert(Address::of(stake.key.view()));
  model::Store store;
  store.open(state);
  for (const Candidate& candidate : candidates_in(model::Store::View(store, root.block.height)))
    validators.insert(candidate.address);
  return validators;
}

}  // namespace quorate::ledger
