// Which signatures of a message would be checked. The host may check them ahead, on another thread. A wrong
// guess costs time only: the replica asks its keyring about each signature as ever.
#include <algorithm>

#include "replog/byzantine/screen.h"
#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

void HotStuff::look_ahead(NodeId from, const Message& message) const {
  const auto later = [this](const Certificate& certificate) {
    if (certificate.view > promise_.highest.view) (void)notary_->proves(certificate);
  };
  const auto passage = [this](const Passage& told) {
    if (told.view > view_) (void)notary_->proves(told);
  };
  with_alternative(message, [&]<class M>(const M& m) {
    if constexpr (byzantine::is_common<M> && !std::is_same_v<M, AskState>) {
      look_at(from, m);
    } else if constexpr (std::is_same_v<M, Proposal>) {
      const auto block = byzantine::decode_screened<Block>(m.block);
      if (!block || block->view < view_ || from != notary_->leader(block->view)) return;
      (void)notary_->proves(block->justify);
      passage(m.passage);
      if (!branch_to(block->justify).whole || block->requests.size() > Block::most_requests) return;
      for (const hotstuff::Request& request : block->requests) {
        if (request.payload.size() <= worth_hashing_twice) (void)genuine(request);
      }
    } else if constexpr (std::is_same_v<M, Vote>) {
      const bool counts = m.view > promise_.highest.view && notary_->leader(m.view.next()) == settings_.self;
      if (counts) (void)notary_->voted(from, m);
    } else if constexpr (std::is_same_v<M, NewView>) {
      later(m.highest);
      if (m.view >= view_) (void)notary_->wants(from, m);
    } else if constexpr (std::is_same_v<M, Status>) {
      later(m.wanted);
    } else if constexpr (std::is_same_v<M, News>) {
      passage(m.passage);
      if (m.certificate != promise_.highest) (void)notary_->proves(m.certificate);
    }
  });
}

}  // namespace quorate::hotstuff
