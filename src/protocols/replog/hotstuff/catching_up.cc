// What was missed. When nothing moves though something should, a replica repeats what it said, and tells
// another one where it is; that one answers with the blocks that follow. A block is known by its digest,
// whoever brings it, and a certificate of the last one is good for all below it.
#include <algorithm>

#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

void HotStuff::repeat() {
  if (proposed_ == view_) tell_all(proposal_);
  if (promise_.voted > promise_.highest.view) tell_vote();
}

// One question at a time: each proposal that passes a lagging replica would bring the same blocks again.
void HotStuff::ask_for_blocks() {
  const bool lacks = source_ && branch_to(promise_.highest).lacks;
  if (lacks && !fetching_) tell(source_, status(false));
  fetching_ = lacks;
}

Status HotStuff::status(bool answer) const {
  const Branch branch = branch_to(promise_.highest);
  return {view_,
          executed_,
          founded_.foundation.index,
          branch.lacks.value_or(promise_.highest),
          branch.lacks.has_value(),
          answer};
}

void HotStuff::on(Context& /*c*/, NodeId from, const Status& m) {
  if (m.wanted.view > promise_.highest.view && notary_->proves(m.wanted)) raise(m.wanted);
  if (m.executed > executed_) follow(promise_.highest);  // no proposal has carried it yet
  const bool ahead =
      m.lacks || executed_ > m.executed || view_ > m.view || promise_.highest.view > m.wanted.view;
  const bool behind = executed_ < m.executed || view_ < m.view || branch_to(promise_.highest).lacks;
  if (ahead) help(from, m);
  if (behind && !m.answer && notary_->knows(from)) tell(from, status(true));
}

// The end of the branch that the sender of `m` needs. The highest certificate may be on another branch than
// the chain of three that committed the last block, or than the block that the sender lacks.
const Certificate& HotStuff::goal_for(const Status& m) const {
  const Branch mine = branch_to(promise_.highest);
  const auto aside = [&](const Certificate& certificate) {
    const Branch branch = branch_to(certificate);
    return !branch.blocks.empty() &&
           std::ranges::find(mine.blocks, branch.blocks.back()) == mine.blocks.end();
  };
  if (m.executed < executed_ && aside(promise_.decided)) return promise_.decided;
  return m.lacks && aside(m.wanted) ? m.wanted : promise_.highest;
}

// Tells the blocks from behind what the other replica has, as many as fit into a message.
void HotStuff::help(NodeId to, const Status& m) {
  tell_states(to, m.founded);
  if (m.executed < base_) return tell_founded(to);
  std::vector<const Bytes*> chain;
  for (auto each = std::ranges::upper_bound(log_, m.executed, {}, &Executed::last); each != log_.end();
       ++each) {
    if (each->view > m.received) chain.push_back(&each->block);
  }
  const Certificate& goal = goal_for(m);
  const Branch branch = branch_to(goal);
  // A replica that is level with this one has the open blocks already.
  const bool needs = m.lacks || m.executed < executed_ || m.wanted.view < goal.view;
  for (const Known* known : branch.blocks) {
    if (needs && known->block.view > m.received) chain.push_back(&known->encoded);
  }

  constexpr std::size_t most = 256;
  News news{{}, goal, promise_.passage};
  std::size_t bytes = 0;
  for (const Bytes* block : chain) {
    const bool proven = block != chain.back() || branch.whole;
    if (!proven || news.blocks.size() >= most || bytes >= settings_.max_batch_bytes) {
      news.certificate = codec::decode<Block>(*block).value_or(Block{}).justify;
      news.more = proven;
      break;
    }
    news.blocks.push_back(*block);
    bytes += block->size();
  }
  tell(to, news);
}

// True if a block was new. Only blocks that join a known branch are kept, which bounds their number.
bool HotStuff::take_blocks(const News& m) {
  std::vector<Known> blocks;
  Digest named = m.certificate.block;
  for (auto each = m.blocks.rbegin(); each != m.blocks.rend() && named != tip_; ++each) {
    if (digest_of(*each) != named) return false;
    const Bytes encoded = Bytes::copy(each->view());  // a slice would keep the whole message
    auto block = codec::decode<Block>(encoded);
    if (!block) return false;
    blocks.push_back({named, std::move(*block), encoded, false});
    named = blocks.back().block.justify.block;
  }
  bool any = false;
  for (auto known = blocks.rbegin(); known != blocks.rend(); ++known) {
    const Certificate justify = known->block.justify;
    if (!branch_to(justify).whole) continue;
    if (find(known->digest) == nullptr) {
      // This block is certified, so another block of its view never will be.
      std::erase_if(blocks_, [&](const auto& other) { return other.second.block.view == known->block.view; });
      const Digest digest = known->digest;
      blocks_.emplace(digest, std::move(*known));
      any = true;
    }
    follow(justify);
  }
  return any;
}

void HotStuff::on(Context& c, NodeId from, const News& m) {
  if (m.passage.view > view_ && notary_->proves(m.passage)) {
    enter(m.passage);
    want(view_, notary_->leader(view_));
  }
  if (m.certificate != promise_.highest && !notary_->proves(m.certificate)) return;
  raise(m.certificate);
  const Index before = executed_;
  const bool gained = !bare_ && take_blocks(m);
  follow(m.certificate);
  if (auto early = std::exchange(early_, std::nullopt)) on(c, notary_->leader(view_), *early);
  // Large blocks come one to a message, and it takes three to execute one.
  const bool goes_on =
      m.more && find(m.certificate.block) != nullptr && (gained || executed_ == last_tick_.second);
  if (!goes_on && (executed_ == before || m.blocks.empty())) {
    fetching_ = fetching_ && !gained;
    return;
  }
  Status next = status(true);
  if (goes_on) next.received = m.certificate.view;
  tell(from, next);
  fetching_ = true;
}

}  // namespace quorate::hotstuff
