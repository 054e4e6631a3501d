// Checkpoints (OSDI'99 §4.3). Each replica tells how far it has executed, and what. When a quorum says the
// same, that is stable: f + 1 honest ones have it all, so nobody need prove it any more, and the watermarks
// move.
#include <algorithm>

#include "replog/pbft/pbft.h"

namespace quorate::pbft {

void Pbft::mark() {
  if (executed_.value % options_.interval != 0 || executed_ == origin_.index) return;
  marks_[executed_] = history_;
  if (executed_ > stable_.index)
    broadcast(Checkpoint{executed_, history_, notary_->sign_checkpoint(executed_, history_)});
}

void Pbft::on(Context& c, NodeId from, Checkpoint& m) {
  if (m.index <= stable_.index || m.index.value % options_.interval != 0) return;
  auto& told = checkpoints_[from];
  const Checkpoint wanted = m;
  told.insert_or_assign(m.index, std::move(m));
  if (told.size() > options_.window / options_.interval + 1) told.erase(told.begin());
  std::vector<std::pair<NodeId, const Checkpoint*>> same;
  for (const auto& [node, of_node] : checkpoints_) {
    const auto at = of_node.find(wanted.index);
    if (at != of_node.end() && at->second.history == wanted.history) same.emplace_back(node, &at->second);
  }
  if (same.size() < notary_->quorum()) return;
  Proof proof{wanted.index, wanted.history, {}};
  std::vector<NodeId> forged;
  for (const auto& [node, checkpoint] : same) {
    if (notary_->genuine(node, *checkpoint)) {
      proof.signatures.push_back({node, checkpoint->signature});
    } else {
      forged.push_back(node);
    }
  }
  for (const NodeId node : forged) checkpoints_[node].erase(wanted.index);
  if (proof.signatures.size() >= notary_->quorum()) stabilize(c, proof);
}

void Pbft::on(Context& c, NodeId /*from*/, const Stable& m) {
  if (m.proof.index > stable_.index && notary_->proves(m.proof)) stabilize(c, m.proof);
}

void Pbft::stabilize(Context& c, const Proof& proof) {
  if (proof.index <= stable_.index) return;
  if (const auto mine = marks_.find(proof.index); mine != marks_.end() && mine->second != proof.history)
    return halt("a quorum executed something else up to " + to_string(proof.index) +
                ": more nodes lie than this protocol bears");
  stable_ = proof;
  write(stable_key, codec::encode(stable_));
  forget_below(stable_.index);
  next_ = std::max(next_, stable_.index.next());
  cut();  // a proven state may have waited for this checkpoint
  open(c);
  propose();
}

void Pbft::forget_below(Index index) {
  marks_.erase(marks_.begin(), marks_.lower_bound(index));
  for (auto& [node, told] : checkpoints_) told.erase(told.begin(), told.upper_bound(index));
  prepared_.erase(prepared_.begin(), prepared_.upper_bound(index));
  rounds_.erase(rounds_.begin(), rounds_.upper_bound(index));
  std::erase_if(records_, [&](const auto& record) {
    if (record.second > index) return false;
    write(record.first, {});
    return true;
  });
  // A replica that waits for a state goes on voting. It must not collect the whole log meanwhile.
  const std::uint64_t kept = options_.window + settings_.keep_entries;
  if (index <= executed_ + kept) return;
  const Index old = index - kept;
  decided_.erase(decided_.begin(), decided_.upper_bound(old));
  std::erase_if(values_,
                [&](const auto& known) { return known.second.slot > executed_ && known.second.slot <= old; });
}

}  // namespace quorate::pbft
