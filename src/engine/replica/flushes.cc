#include "replica/flushes.h"

#include <algorithm>
#include <utility>

namespace quorate::replica {

void Flushes::begin_if_due() {
  if (flushing_ || !common_.state.settled()) return;
  const Config& config = common_.config;
  if (entries_since_ >= config.flush_after_entries || bytes_since_ >= config.flush_after_bytes) begin();
}

void Flushes::checkpoint() {
  if (flushing_ || common_.state.applied().index.none()) return;
  common_.state.settled() ? begin() : void(checkpoint_due_ = true);
}

void Flushes::settled() {
  if (std::exchange(checkpoint_due_, false)) checkpoint();
}

void Flushes::begin() {
  flushing_ = common_.state.meta();
  entries_since_ = bytes_since_ = 0;
  common_.host.flush_state(flushing_->index);
}

std::optional<SnapshotMeta> Flushes::flushed(Index upto) {
  if (!flushing_ || flushing_->index != upto) return std::nullopt;
  upto_ = std::max(upto_, upto);
  common_.lineage.flushed(upto_);
  return std::exchange(flushing_, std::nullopt);
}

void Flushes::restored() {
  flushing_.reset();
  upto_ = common_.state.applied().index;
  if (common_.lineage.byzantine()) common_.lineage.flushed(upto_);
}

}  // namespace quorate::replica
