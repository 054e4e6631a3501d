// A replica that starts again goes on as if it had never stopped: it votes in no view again, and is locked on
// what it was locked on.
#include <algorithm>

#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

std::optional<std::string> HotStuff::recover(Recovered& found) {
  if (auto wrong = recover_common(found, options_.turn)) return wrong;
  notary_.emplace(settings_.self, origin_.membership.voters(), settings_.keys,
                  Notary::Log{settings_.domain, origin_.index, origin_.view, options_.turn});
  promise_.locked = promise_.highest = promise_.decided = notary_->beginning();
  if (!read_record(found.records, promise_key, promise_)) return "the recovered vote can not be decoded";
  const Foundation& foundation = founded_.foundation;
  base_ = foundation.index;
  tip_ = foundation.history;
  tip_view_ = tip_.empty() ? notary_->beginning().view : foundation.epoch;
  view_ = std::max({origin_.view, promise_.highest.view.next(), promise_.passage.view, promise_.voted});

  for (const Entry& entry : found.log) {
    if (entry.index <= base_) continue;
    if (entry.index != logged_.next())
      return "the recovered log is not contiguous at " + to_string(logged_.next());
    logged_ = entry.index;
    if (!entry.payload.empty()) replay_.push_back(entry.payload);
  }
  for (const auto& [key, value] : found.records) {
    if (!key.starts_with(block_prefix)) continue;
    auto block = codec::decode<Block>(value);
    if (!block) return "the recovered block " + key + " can not be decoded";
    taken_ = std::max(taken_, block->view);
    const Digest digest = digest_of(value);
    blocks_.emplace(digest, Known{digest, std::move(*block), value, true});
  }
  return std::nullopt;
}

// Fetched blocks are written too. After a restart this replica can still hand on every branch that it voted
// on, and prove what it executed.
void HotStuff::record() {
  if (!std::exchange(changed_, false)) return;
  write(promise_key, codec::encode(promise_));
  for (auto& [digest, known] : blocks_) {
    if (!std::exchange(known.recorded, true)) write(key_of(known.block.view), known.encoded);
  }
}

void HotStuff::resume(Context& /*c*/) {
  announce(notary_->leader(view_), notary_->turn_of(view_));
  for (const Bytes& encoded : std::exchange(replay_, {})) {
    const auto block = codec::decode<Block>(encoded);
    if (!block) return halt("the recovered log can not be decoded behind " + to_string(executed_));
    execute(digest_of(encoded), *block, encoded);
  }
  if (executed_ != logged_) return halt("the recovered log ends within a block");
  forget_blocks();
}

}  // namespace quorate::hotstuff
