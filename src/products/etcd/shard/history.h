// A store's history as it goes from one group to another: for watchers, for new shards, for a snapshot.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "etcd/model/store.h"
#include "etcd/shard/messages.h"

namespace quorate::shard {

// A bounded part of it, up to revision `upto`. An event whose revision is `compacted` has no previous value.
[[nodiscard]] Page read_page(const storage::Reader& rows, const AskHistory& ask, Revision upto,
                             Revision compacted);
// The pages of several shards, in the order of their keys, as one. It ends where the shortest one does.
[[nodiscard]] Page merge_pages(std::vector<Page> pages);
// Two shards have the same sub only where one of them made more events than its share of the subs.
[[nodiscard]] inline Position behind(Position last, Position next) {
  return std::max(next, Position{last.revision, last.sub + 1});
}
// Appends events to a store. `last` is where the one before them stands.
void adopt_events(const std::vector<Event>& events, Position& last, etcd::State& state,
                  storage::Transaction& txn);

// In order. Lease 0: those of all leases.
[[nodiscard]] std::vector<std::string> read_lease_keys(const storage::Reader& rows, LeaseId lease);

// Keys that divide the store into about equal parts, by a sample of its events. Fewer where it has too few.
[[nodiscard]] std::vector<std::string> choose_cuts(const storage::Reader& rows, Revision revision,
                                                   const AskCuts& ask);

// Erases some keys and events, so that what is left passes an audit. True if nothing is left.
bool purge_some(etcd::State& state, storage::Transaction& txn);

}  // namespace quorate::shard
