// Some protocols keep an accepted value in a record until it enters the log. Another member may have
// acknowledged that value to a client already.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/witness.h"

namespace quorate::server::takeover {

struct AcceptedEntries {
  std::vector<Entry> entries;  // in the order of their slots, numbered without gaps
  std::uint64_t missing = 0;   // slots in front of the last entry for which the member has no value
};

// The values that `records` hold for slots after `last`. A change of members becomes a no-op: only its
// protocol knows whether it is void, and a new cluster has new members anyway.
inline AcceptedEntries accepted_after(Index last, const std::map<RecordKey, Bytes>& records,
                                      const Witness& witness) {
  std::vector<Write> writes;
  writes.reserve(records.size());
  for (const auto& [key, value] : records) writes.emplace_back(PutRecord{.key = key, .value = value});
  witness::Pledges pledges;
  witness.written(writes, pledges);
  std::map<Index, Entry> by_slot;
  for (const auto& pledge : pledges) {
    const auto* accepted = std::get_if<witness::Accepted>(&pledge);
    if (accepted == nullptr || accepted->slot <= last) continue;
    Entry& entry = by_slot[accepted->slot];
    if (accepted->kind != EntryKind::payload) continue;
    entry.kind = accepted->kind;
    entry.payload = accepted->payload;
  }
  AcceptedEntries found;
  for (auto& [slot, entry] : by_slot) {
    entry.index = ++last;
    found.missing = slot - last;
    found.entries.push_back(std::move(entry));
  }
  return found;
}

}  // namespace quorate::server::takeover
