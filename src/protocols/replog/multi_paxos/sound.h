// What no correct node sends is dropped, as a lost message would be.
#pragma once

#include <vector>

#include "core/codec.h"
#include "core/entry.h"
#include "replog/multi_paxos/configuration.h"
#include "replog/multi_paxos/messages.h"

namespace quorate::multi_paxos {

inline constexpr std::uint64_t max_slot = std::uint64_t{1} << 62U;
// So far ahead of what is decided no proposer goes; gaps are filled up to what is reported.
inline constexpr std::uint64_t max_open_slots = std::uint64_t{1} << 22U;

inline constexpr Epoch max_round{std::uint64_t{1}
                                 << 62U};  // so that no sum of two comes near the end of the numbers
// A round this far ahead was never reached by proposers; following it would use up the numbers.
inline constexpr std::uint64_t max_round_jump = std::uint64_t{1} << 32U;

[[nodiscard]] inline bool sound(Epoch round, Epoch known) {
  return round < max_round && (round <= known || round - known <= max_round_jump);
}

[[nodiscard]] inline bool sound(const Entry& value) {
  if (value.index.none() || value.index.value > max_slot || value.epoch.none() || !known(value.kind))
    return false;
  if (value.kind != EntryKind::membership) return true;
  const auto membership = codec::decode<Membership>(value.payload);
  return membership && valid(*membership);
}

// Of neighbouring slots.
[[nodiscard]] inline bool sound(const std::vector<Entry>& values) {
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (!sound(values[i]) || (i != 0 && values[i].index != values[i - 1].index.next())) return false;
  }
  return true;
}

[[nodiscard]] inline bool sound(const Accept& m) {
  for (const Entry& value : m.values) {
    if (value.epoch > m.ballot.round) return false;
  }
  return m.decided.value <= max_slot && sound(m.values);
}

[[nodiscard]] inline bool sound(const Promise& m, Index decided) {
  if (m.from.none() || m.decided.value > max_slot || m.upto.value > max_slot) return false;
  Index before = m.from.prev();
  for (const Vote& vote : m.accepted) {
    if (!sound(vote.value) || vote.value.index <= before) return false;
    before = vote.value.index;
  }
  return before <= std::max(decided, m.decided) + max_open_slots;
}

}  // namespace quorate::multi_paxos
