// What comes to be in a history, and which epochs a node accepts; at any node, whatever it is. Nothing
// committed is ever dropped.
#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

bool Zab::well_formed(Zxid behind, const std::vector<Entry>& entries, Epoch epoch) {
  constexpr std::uint64_t max_index = std::uint64_t{1} << 62U;
  if (behind.index.value > max_index || behind.epoch > epoch) return false;
  for (const Entry& entry : entries) {
    const bool follows = entry.index == behind.index.next() && entry.epoch >= behind.epoch;
    if (!follows || entry.epoch.none() || entry.epoch > epoch || !known(entry.kind)) return false;
    behind = {entry.epoch, entry.index};
  }
  return true;
}

// The first of them follows the history. False if one holds a membership that is none; nothing is taken then.
bool Zab::accept(Context& c, std::vector<Entry> entries) {
  if (entries.empty()) return true;
  std::vector<Config> configs;
  for (const Entry& entry : entries) {
    if (entry.kind != EntryKind::membership) continue;
    auto membership = codec::decode<Membership>(entry.payload);
    if (!membership || !valid(*membership)) return false;
    configs.push_back({entry.index, std::move(*membership)});
  }
  for (const Entry& entry : entries) history_.append(entry);
  staged_.emplace_back(AppendEntries{std::move(entries)});
  for (auto& config : configs) take_effect(c, std::move(config));
  return true;
}

// Drops what is behind `to`. No leader lacks what was committed; if one does, going on would let replicas
// diverge without a word.
bool Zab::truncate(Context& c, Zxid to) {
  const auto kept = history_.last_not_after(to);
  if (!kept || kept->index < commit_) {
    halt(c, "the history of a leader ends at " + to_string(to) + ", and " + quorate::to_string(commit_) +
                " is committed; epoch " + quorate::to_string(accepted_.epoch));
    return false;
  }
  if (kept->index == history_.last().index) return true;
  history_.truncate_behind(kept->index);
  staged_.emplace_back(TruncateFrom{kept->index.next()});
  durable_ = std::min(durable_, kept->index);
  for (auto& write : unsettled_) write.last = std::min(write.last, kept->index);
  roll_back_configs(c, kept->index);
  return true;
}

void Zab::accept_epoch(Epoch epoch, NodeId leader) {
  accepted_ = {epoch, leader, lost_.has_value()};
  accepted_dirty_ = true;
}

// Only when the whole history of its leader is here: this is what makes it count as the more recent one.
void Zab::enter_epoch(Epoch epoch) {
  if (current_epoch_ == epoch) return;
  current_epoch_ = epoch;
  current_dirty_ = true;
}

}  // namespace quorate::zab
