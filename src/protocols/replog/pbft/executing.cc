// What is committed is executed in the order of the slots, at every replica alike.
#include <algorithm>

#include "replog/pbft/pbft.h"

namespace quorate::pbft {

void Pbft::learn(const Digest& digest, const Bytes& value, Index slot) {
  Known& known = values_[digest];
  if (known.slot.none()) known.value = value;
  known.slot = std::max(known.slot, slot);
}

void Pbft::decide(Index slot, const Digest& value) {
  const Digest* before = nullptr;
  if (slot <= executed_) {
    if (slot > base_) before = &log_[slot - base_ - 1];
  } else {
    before = &decided_.try_emplace(slot, value).first->second;
  }
  if (before != nullptr && *before != value)
    halt("slot " + to_string(slot) + " was decided twice: more nodes lie than this protocol bears");
}

void Pbft::execute() {
  if (bare_) return;
  std::vector<Entry> told;
  std::vector<Entry> logged;
  std::size_t bytes = 0;
  const auto tell = [&](bool checkpoint) {
    if (!told.empty()) emit(byzantine_log::Committed{std::exchange(told, {}), checkpoint});
    bytes = 0;
  };
  const Index before = executed_;
  while (!decided_.empty() && decided_.begin()->first == executed_.next()) {
    const Digest digest = decided_.begin()->second;
    const auto known = values_.find(digest);
    if (known == values_.end()) break;  // it is asked for
    const Bytes value = known->second.value;
    learn(digest, value, executed_.next());
    decided_.erase(decided_.begin());
    bool checkpoint = false;
    Entry entry = execute(digest, value, checkpoint);
    if (executed_ > logged_) {
      logged.push_back({entry.epoch, entry.index, entry.kind, value});
      logged_ = executed_;
    }
    bytes += entry.payload.size();
    told.push_back(std::move(entry));
    if (checkpoint || bytes >= settings_.max_batch_bytes) tell(checkpoint);
  }
  tell(false);
  if (!logged.empty()) writes_.emplace_back(AppendEntries{std::move(logged)});
  if (executed_ == before) return;
  vouched_.erase(vouched_.begin(), vouched_.upper_bound(executed_));
  // A replica that gave up the view alone takes no part in it, but its clients still wait for answers.
  for (const auto& [node, peer] : peers_) {
    if (peer.changing && !changing_) tell_executed(node, before);
  }
  answer_reads();
  propose();
}

// The same request may stand in two slots, and is executed in the first.
Entry Pbft::execute(const Digest& digest, const Bytes& value, bool& checkpoint) {
  const Value decoded = codec::decode<Value>(value).value_or(Value{});
  const pbft::Request& request = decoded.request;
  const Index before = executed_;
  ++executed_;
  log_.push_back(digest);
  history_ = digest_of(Bytes::copy(history_ + digest));
  const bool counts = admit(request.id);
  if (!changing_ && decoded.view == view_) patience_.served();  // this primary serves
  mark();
  checkpoint = keeps_state(before, value.size(), counts && request.checkpoint);
  if (checkpoint) came_to({executed_, decoded.view, history_, clients_, origin_.membership, {}});
  return {decoded.view, executed_, counts ? request.kind : EntryKind::noop,
          counts ? request.payload : Bytes()};
}

}  // namespace quorate::pbft
