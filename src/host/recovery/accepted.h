// Some protocols keep an accepted value in a record until it enters the log. Another member may have
// acknowledged that value to a client already.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "core/witness.h"

namespace quorate::recovery {

struct AcceptedEntries {
  std::vector<Entry> entries;  // in the order of their slots, numbered without gaps
  std::uint64_t missing = 0;   // slots in front of the last entry for which no member has a value
};

// The values that the records of these members hold for slots after `last`. As in an election, the highest
// ballot decides a slot. A change of members becomes a no-op: only its protocol knows whether it is void, and
// a new cluster has new members anyway.
inline AcceptedEntries accepted_after(Index last, std::span<const std::map<RecordKey, Bytes>> members,
                                      const Witness& witness) {
  std::map<Index, witness::Accepted> best;
  for (const auto& records : members) {
    std::vector<Write> writes;
    writes.reserve(records.size());
    for (const auto& [key, value] : records) writes.emplace_back(PutRecord{.key = key, .value = value});
    witness::Pledges pledges;
    witness.written(writes, pledges);
    std::map<Index, witness::Ballot> renewed;
    for (const auto& pledge : pledges) {
      if (const auto* again = std::get_if<witness::AcceptedAgain>(&pledge))
        renewed[again->slot] = again->ballot;
    }
    for (auto& pledge : pledges) {
      auto* accepted = std::get_if<witness::Accepted>(&pledge);
      if (accepted == nullptr || accepted->slot <= last) continue;
      accepted->ballot = std::max(accepted->ballot, renewed[accepted->slot]);
      witness::Accepted& known = best[accepted->slot];
      if (std::pair(accepted->learnt, accepted->ballot) >= std::pair(known.learnt, known.ballot))
        known = *accepted;
    }
  }
  AcceptedEntries found;
  for (const auto& [slot, accepted] : best) {
    Entry& entry = found.entries.emplace_back();
    entry.index = ++last;
    found.missing = slot - last;
    if (accepted.kind != EntryKind::payload) continue;
    entry.kind = accepted.kind;
    entry.payload = accepted.payload;
  }
  return found;
}

}  // namespace quorate::recovery
