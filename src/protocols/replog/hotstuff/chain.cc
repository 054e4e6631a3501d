// What follows from certificates (§5). A block has a certificate for its parent, so each one is a phase for
// those below it: a chain of two locks the first of them, and a chain of three, of views that follow each
// other, commits the first of them and all below.
#include <algorithm>

#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

const HotStuff::Known* HotStuff::find(const Digest& digest) const {
  const auto known = blocks_.find(digest);
  return known == blocks_.end() ? nullptr : &known->second;
}

HotStuff::Branch HotStuff::branch_to(const Certificate& certificate) const {
  std::vector<const Known*> blocks;
  const Certificate* at = &certificate;
  while (at->block != tip_) {
    if (at->view <= tip_view_) return {};
    const Known* known = find(at->block);
    if (known == nullptr) return {{}, false, *at};
    blocks.push_back(known);
    at = &known->block.justify;
  }
  std::ranges::reverse(blocks);
  return {std::move(blocks), true, {}};
}

// It is proven, and its view is over.
void HotStuff::raise(const Certificate& certificate) {
  if (certificate.view <= promise_.highest.view) return;
  promise_.highest = certificate;
  enter(certificate.view.next());
}

// Who makes a certificate acts on it when it tells the others: so it goes on proposing until all can execute.
void HotStuff::follow(const Certificate& certificate) {
  const Known* third = find(certificate.block);
  if (third == nullptr) return;  // it is executed
  const Certificate second = third->block.justify;
  if (second.view > promise_.locked.view) promise_.locked = second;
  const Known* middle = find(second.block);
  if (middle == nullptr) return;
  const Certificate first = middle->block.justify;
  const bool in_a_row = first.view.next() == second.view && second.view.next() == certificate.view;
  if (!in_a_row || find(first.block) == nullptr) return;
  promise_.decided = certificate;
  changed_ = true;
  commit(first);
}

void HotStuff::commit(const Certificate& certificate) {
  const Branch branch = branch_to(certificate);
  if (!branch.whole) {
    if (!branch.lacks)
      halt("the block of view " + to_string(certificate.view) +
           " leaves what was executed: more nodes lie than this protocol bears");
    return;
  }
  for (const Known* known : branch.blocks) execute(known->digest, known->block, known->encoded);
  forget_blocks();
  answer_reads();
}

// A request may stand in two blocks, and is executed in the first. A block without any takes a slot, too.
void HotStuff::execute(const Digest& digest, const Block& block, const Bytes& encoded) {
  const Index before = executed_;
  std::vector<Entry> told;
  bool asked = false;
  for (const hotstuff::Request& request : block.requests) {
    const bool counts = admit(request.id);
    asked = asked || (counts && request.checkpoint);
    told.push_back({block.view, ++executed_, counts ? request.kind : EntryKind::noop,
                    counts ? request.payload : Bytes()});
  }
  if (told.empty()) told.push_back({block.view, ++executed_, EntryKind::noop, {}});
  if (executed_ > logged_) {
    std::vector<Entry> logged{{block.view, before.next(), EntryKind::payload, encoded}};
    while (logged.back().index < executed_)
      logged.push_back({block.view, logged.back().index.next(), EntryKind::noop, {}});
    writes_.emplace_back(AppendEntries{std::move(logged)});
    logged_ = executed_;
  }
  tip_ = digest;
  tip_view_ = block.view;
  log_.push_back({encoded, executed_, block.view});
  if (!block.requests.empty()) patience_.served();
  const bool checkpoint = keeps_state(before, encoded.size(), asked);
  if (checkpoint) came_to({executed_, block.view, digest, clients_, origin_.membership, {}});
  emit(byzantine_log::Committed{std::move(told), checkpoint});
}

// What is not above the last executed block never will be.
void HotStuff::forget_blocks() {
  std::erase_if(blocks_, [this](const auto& known) {
    if (known.second.block.view > tip_view_) return false;
    write(key_of(known.second.block.view), {});
    return true;
  });
}

void HotStuff::forget_log(Index index) {
  std::size_t bytes = 0;
  for (const Executed& each : log_) bytes += each.block.size();
  while (!log_.empty() && log_.front().last <= index &&
         (executed_ - log_.front().last >= settings_.keep_entries || bytes > settings_.keep_bytes)) {
    bytes -= log_.front().block.size();
    base_ = log_.front().last;
    log_.pop_front();
  }
}

void HotStuff::go_on_from(const Foundation& at) {
  base_ = at.index;
  log_.clear();
  tip_ = at.history;
  tip_view_ = at.epoch;
  forget_blocks();
  tell_all(status(false));
}

}  // namespace quorate::hotstuff
