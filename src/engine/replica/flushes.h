// Making the applied state durable: when enough has changed since the last time, or when asked.
#pragma once

#include <cstdint>
#include <optional>

#include "core/entry.h"
#include "replica/common.h"

namespace quorate::replica {

class Flushes {
 public:
  explicit Flushes(Common& common) : common_(common), upto_(common.state.applied().index) {}

  void committed(const Entry& entry) { bytes_since_ += entry.payload.size() + 32; }
  void applied(std::uint64_t entries) { entries_since_ += entries; }
  void begin_if_due();
  // Whatever the thresholds say: now, or as soon as the state is settled, which the second one is told.
  void checkpoint();
  void settled();
  // What is durable now; none where it is no longer of use.
  std::optional<SnapshotMeta> flushed(Index upto);
  void restored();  // another state is live, and durable

  // Changes pile up in memory faster than they are flushed.
  [[nodiscard]] bool lag() const { return flushing_ && bytes_since_ > 4 * common_.config.flush_after_bytes; }
  [[nodiscard]] Index upto() const { return upto_; }

 private:
  void begin();

  Common& common_;
  Index upto_;  // durable
  std::optional<SnapshotMeta> flushing_;
  bool checkpoint_due_ = false;  // asked for while the state was not settled
  std::uint64_t entries_since_ = 0;
  std::uint64_t bytes_since_ = 0;
};

}  // namespace quorate::replica
