// What a node's log must give back when the node starts again: everything that was reported durable, and of
// the writes behind that, some prefix. It is one prefix for all the node's groups, since they share the log.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/entry.h"

namespace quorate::sim {

class DurableShadow {
 public:
  using Logs = std::map<KeyspaceId, Recovered>;
  using Records = std::map<KeyspaceId, std::map<RecordKey, Bytes>>;
  [[nodiscard]] static Records records_of(const Logs& logs);
  [[nodiscard]] static bool same(Records one, Records other);  // a group without records may be missing

  // Writes were handed to the log, as one.
  void submitted(std::vector<Write> writes, KeyspaceId group = {}) {
    in_flight_.push_back({group, std::move(writes)});
  }
  // The first `count` of those in flight were reported durable, by one sync.
  void synced(std::size_t count);
  [[nodiscard]] std::size_t in_flight() const { return in_flight_.size(); }
  [[nodiscard]] std::uint64_t newest_sync() const { return newest_; }  // they count from 1

  // The log recovered this. What it differs in from everything it may give, or none; afterwards the shadow
  // is what was recovered.
  [[nodiscard]] std::optional<std::string> recovered(const Logs& found);
  // How many of the newest syncs the last recovered() missed, all before them being there; none if it found
  // something else.
  [[nodiscard]] std::optional<std::size_t> missed() const { return missed_; }
  void reset(const Logs& found);
  // How many of the newest syncs these records lack, which a damaged log gave back; none if they never were.
  // They may be those with some in flight, too.
  [[nodiscard]] std::optional<std::size_t> lacking(const Records& records) const;

  // As a disk without faults: what it holds, and a crash that loses all that was in flight.
  [[nodiscard]] Logs logs();
  [[nodiscard]] Recovered contents() { return logs()[{}]; }  // where there is only one group
  void lose_in_flight() { in_flight_.clear(); }
  [[nodiscard]] bool empty() const { return kept_.empty() && syncs_.empty(); }

 private:
  struct Submitted {
    KeyspaceId group;
    std::vector<Write> writes;
  };
  struct Kept {  // of one group
    void apply(const Write& write);
    [[nodiscard]] std::optional<std::string> difference(const Recovered& found) const;

    std::map<RecordKey, Bytes> records;
    std::optional<SnapshotMeta> snapshot;
    std::deque<Entry> log;  // behind the snapshot
  };

  void apply(const Submitted& submitted);
  void settle_oldest();
  [[nodiscard]] std::optional<std::string> difference(const Logs& found) const;
  [[nodiscard]] bool has(const Records& records) const;

  std::map<KeyspaceId, Kept> kept_;
  std::vector<std::vector<Submitted>> syncs_;  // the newest few, not yet part of the above
  std::uint64_t newest_ = 0;
  std::vector<Submitted> in_flight_;
  std::optional<std::size_t> missed_;
};

}  // namespace quorate::sim
