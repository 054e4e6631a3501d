// Proposals and votes (§4, §5). The leader of a view proposes one block on top of the highest certificate
// that it knows. A replica votes for one block in a view, and tells the leader of the next view, who makes
// the certificate: one message from each, and one to each.
#include <algorithm>
#include <set>

#include "replog/byzantine/screen.h"
#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

// On top of the view before, or with what a quorum knows: none of them is locked on anything later. Blocks
// without requests go on until what is in front of them is committed.
void HotStuff::propose() {
  if (notary_->leader(view_) != settings_.self || proposed_ >= view_ || promise_.voted >= view_) return;
  const Certificate& parent = promise_.highest;
  if (parent.view.next() != view_ && wishes_for(view_) < notary_->quorum()) return;
  const Branch branch = branch_to(parent);
  if (!branch.whole) return;
  drop_forged();
  const Block block{view_, parent, next_requests(branch)};
  if (block.requests.empty() && decide(block.justify)) return;
  proposed_ = view_;
  proposal_ = {codec::encode(block), promise_.passage.view == view_ ? promise_.passage : Passage{}};
  broadcast(proposal_);
}

// True if this certificate leaves no request open. Then it goes to all by itself, as the DECIDE of §4 does: a
// block around it would cost each replica a vote.
bool HotStuff::decide(const Certificate& certificate) {
  const Index before = executed_;
  follow(certificate);
  const auto has_requests = [](const Known* known) { return !known->block.requests.empty(); };
  if (std::ranges::any_of(branch_to(certificate).blocks, has_requests)) return false;
  if (executed_ != before) tell_all(News{{}, certificate, {}});
  return true;
}

std::vector<hotstuff::Request> HotStuff::next_requests(const Branch& branch) const {
  constexpr std::size_t most_open = 64;  // blocks
  if (branch.blocks.size() > most_open) return {};
  std::set<RequestId> there;
  for (const Known* known : branch.blocks) {
    for (const hotstuff::Request& request : known->block.requests) there.insert(request.id);
  }
  std::vector<hotstuff::Request> next;
  std::size_t bytes = 0;
  for (const auto& [arrival, id] : arrivals_) {
    if (next.size() >= options_.most_values || bytes >= settings_.max_batch_bytes) break;
    if (there.contains(id)) continue;
    next.push_back(requests_.at(id).request);
    bytes += next.back().payload.size();
  }
  return next;
}

// safeNode (§4, algorithm 1). A block's parent is the one that its certificate names, so it extends the
// locked one, or a certificate of a later view says that a quorum need not be locked on that any more.
bool HotStuff::safe(const Certificate& justify) const {
  return justify.block == promise_.locked.block || justify.view > promise_.locked.view;
}

// Only the first block of a turn may skip views. Otherwise a leader could pile up blocks that never commit.
bool HotStuff::acceptable(const Block& block) const {
  if (block.justify.view.next() != block.view && notary_->turn_of(block.view) != block.view) return false;
  std::size_t bytes = 0;  // only the last request may go over the limit of a batch
  for (std::size_t i = 0; i + 1 < block.requests.size(); ++i) bytes += block.requests[i].payload.size();
  if (block.requests.size() > Block::most_requests || bytes > settings_.max_batch_bytes) return false;
  return std::ranges::all_of(block.requests, [this](const hotstuff::Request& each) { return genuine(each); });
}

void HotStuff::on(Context& /*c*/, NodeId from, Proposal& m) {
  if (m.passage.signatures.size() > notary_->replicas().size()) return;
  auto block = byzantine::decode_screened<Block>(m.block);
  if (!block || block->view < view_ || from != notary_->leader(block->view)) return;
  const Certificate justify = block->justify;
  if (justify.view >= block->view || !notary_->proves(justify)) return;
  raise(justify);
  if (m.passage.view == block->view && m.passage.view > view_ && notary_->proves(m.passage)) enter(m.passage);
  if (block->view != view_) return;  // nothing proves that it began
  if (bare_) return;
  const Digest digest = digest_of(m.block);
  if (std::max(promise_.voted, taken_) >= view_) {
    if (digest == promise_.block) tell_vote();
    return;
  }
  const Branch branch = branch_to(justify);
  if (branch.lacks) {
    early_ = std::move(m);
    return;
  }
  if (!branch.whole || !acceptable(*block)) return;
  follow(justify);
  if (!safe(justify)) return;
  taken_ = view_;
  blocks_.try_emplace(digest, Known{digest, std::move(*block), m.block, false});
  // A replica that gave up this turn only follows it. The next leader relies on the certificate in its wish.
  if (votes() && view_ >= promise_.wanted) vote(digest);
}

// From here on this replica is bound: there is no other vote in this view, and what it is locked on it does
// not give up. It has what it votes for, so a certified block can be had from f + 1 honest replicas.
void HotStuff::vote(const Digest& digest) {
  promise_.voted = view_;
  promise_.block = digest;
  changed_ = true;
  tell_vote();
}

void HotStuff::tell_vote() {
  const Epoch view = promise_.voted;
  send(notary_->leader(view.next()), Vote{view, promise_.block, notary_->vote(view, promise_.block)});
}

// Signatures are looked at when there are enough.
void HotStuff::on(Context& /*c*/, NodeId from, Vote& m) {
  if (m.view <= promise_.highest.view || notary_->leader(m.view.next()) != settings_.self) return;
  const Vote wanted = m;
  Vote& latest = votes_[from];
  if (m.view < latest.view) return;
  latest = std::move(m);
  const auto same = [&](const auto& each) {
    return each.second.view == wanted.view && each.second.block == wanted.block;
  };
  if (static_cast<std::size_t>(std::ranges::count_if(votes_, same)) < notary_->quorum()) return;
  std::erase_if(votes_,
                [&](const auto& each) { return same(each) && !notary_->voted(each.first, each.second); });
  Certificate certificate{wanted.view, wanted.block, {}};
  for (const auto& each : votes_) {
    if (same(each) && certificate.votes.size() < notary_->quorum())
      certificate.votes.push_back({each.first, each.second.signature});
  }
  if (certificate.votes.size() >= notary_->quorum()) raise(certificate);
}

}  // namespace quorate::hotstuff
