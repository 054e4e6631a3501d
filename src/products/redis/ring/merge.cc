#include "redis/ring/merge.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/codec.h"
#include "redis/ring/store.h"

namespace quorate::eventual {
namespace {

constexpr std::size_t rows_between_commits = 1024;

std::vector<std::string> losses_by_charter(std::span<const recovery::StateCopy> copies) {
  Charter newest;
  Nodes survivors;
  for (const recovery::StateCopy& copy : copies) {
    survivors.push_back(copy.member);
    const auto record = copy.records.find("ring/charter");
    if (record == copy.records.end()) continue;
    const auto charter = codec::decode<Charter>(record->second);
    if (charter && charter->version > newest.version) newest = *charter;
  }
  if (newest.version == 0)
    return {"The ring's members are not known, so keys that other members held may be lost."};
  const auto survives = [&survivors](NodeId member) { return among(survivors, member); };
  std::vector<std::string> losses;
  const auto ownerless = std::ranges::count_if(
      ring_of(newest), [&](const Range& range) { return std::ranges::none_of(range.owners, survives); });
  if (ownerless != 0) {
    losses.push_back(
        fmt::format("{} of the ring's {} ranges have no surviving owner, so their keys are lost.", ownerless,
                    range_count));
  }
  if (!std::ranges::all_of(newest.members, survives))
    losses.emplace_back("Writes and deletions that had reached only the other members are lost.");
  return losses;
}

}  // namespace

// Tombstones are merged too, since a copy that missed a deletion must not bring the key back. The store gets
// no writer's name here, so the node that opens it takes a new one.
std::expected<recovery::Findings, std::string> merge_copies(std::span<const recovery::StateCopy> copies,
                                                            storage::Engine& into) {
  Store merged(into, [&into](const storage::Batch& batch) { into.write(batch); }, 0);
  std::vector<std::string> nodes;
  std::size_t rows = 0;
  for (const recovery::StateCopy& copy : copies) {
    nodes.push_back(copy.node);
    const Store store(*copy.state, nullptr, 0);
    const auto row = copy.state->cursor(table::rows);
    for (row->seek({}); row->valid(); row->next()) {
      auto value = value_in(store.get(row->key()));
      if (!value || row->key().size() < key_head_bytes)
        return std::unexpected("a row in the state of " + copy.node + " can not be read");
      for (Cell& cell : *value) cell.round = 0;  // the new ring counts its own rounds
      merged.merge(row->key(), *value, 0);
      if (++rows % rows_between_commits == 0) merged.commit();
    }
  }
  merged.commit();
  return recovery::Findings{
      fmt::format("{} keys, merged from {}", merged.totals().rows - merged.totals().graves,
                  fmt::join(nodes, ", ")),
      losses_by_charter(copies)};
}

}  // namespace quorate::eventual
