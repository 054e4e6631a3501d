// Which signatures of a message would be checked. The host may check them ahead, on another thread. A wrong
// guess costs time only: the replica asks its keyring about each signature as ever.
#include "replog/byzantine/screen.h"
#include "replog/pbft/pbft.h"

namespace quorate::pbft {

void Pbft::look_ahead(NodeId from, const Message& message) const {
  const auto current = [this](const auto& m) { return m.view == view_ && !changing_; };
  const auto to_come = [this](const auto& m) { return m.view > view_ || (m.view == view_ && changing_); };
  with_alternative(message, [&]<class M>(const M& m) {
    if constexpr (byzantine::is_common<M> && !std::is_same_v<M, AskState>) {
      look_at(from, m);
    } else if constexpr (std::is_same_v<M, PrePrepare>) {
      if (!current(m) || m.first < next_ || m.values.size() > options_.interval) return;
      if (codec::encoded_size(m) <= worth_hashing_twice)
        (void)notary_->voted(notary_->primary(view_), digest_of(run_of(m)), m.vote);
      for (const Bytes& value : m.values) {
        if (value.size() <= worth_hashing_twice) (void)acceptable(value);
      }
    } else if constexpr (std::is_same_v<M, Prepare>) {
      const auto round = rounds_.find(m.first);
      const bool enough = round != rounds_.end() && round->second.votes_for(m.run) >= notary_->quorum();
      if (current(m) && between_watermarks(m.first) && !enough) (void)notary_->voted(from, m.run, m.vote);
    } else if constexpr (std::is_same_v<M, Checkpoint>) {
      if (m.index > stable_.index) (void)notary_->genuine(from, m);
    } else if constexpr (std::is_same_v<M, Stable>) {
      if (m.proof.index > stable_.index) (void)notary_->proves(m.proof);
    } else if constexpr (std::is_same_v<M, ViewChange>) {
      const auto known = changes_.find(from);
      const bool again = known != changes_.end() && known->second.signature == m.signature;
      if (to_come(m) && votes() && !again) (void)notary_->valid(m);
    } else if constexpr (std::is_same_v<M, NewView>) {
      if (to_come(m)) (void)notary_->valid(m);
    }
  });
}

}  // namespace quorate::pbft
