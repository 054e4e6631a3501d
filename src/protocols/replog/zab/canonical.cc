// What a node's future depends on, for a driver that lets time pass wherever that makes a difference, and
// that holds elections itself (src/testing/explore): so no instants are written, and nothing of who was heard
// in elections.
#include "core/canonical.h"

#include <map>

#include "replog/zab/zab.h"

namespace quorate::zab {

namespace {

void write_zxid(Canonical& to, Zxid zxid) {
  to.add(zxid.epoch);
  to.add(zxid.index);
}

void write_learner(Canonical& to, const Learner& l) {
  to.number((l.promised ? 1U : 0U) + (l.abstains ? 2U : 0U) + (l.current ? 4U : 0U) + (l.advanced ? 8U : 0U) +
            (l.snapshot_tried ? 16U : 0U) + (l.resent_behind ? 32U : 0U) + (l.leaving ? 64U : 0U));
  to.number(static_cast<std::uint64_t>(l.flow));
  to.add(l.current_epoch);
  write_zxid(to, l.zxid);
  to.add(l.match);
  to.add(l.next);
  to.add(l.commit_sent);
  to.add(l.resent_behind.value_or(Index()));
  to.number(l.inflight.count());
  for (std::size_t i = 0; i < l.inflight.count(); ++i) to.add(l.inflight.at(i));
}

}  // namespace

void Zab::canonical(Canonical& to) const {
  to.node(settings_.self);
  to.bytes(fault_);
  to.add(accepted_.epoch);
  to.node(accepted_.leader);
  to.add(current_epoch_);
  write_zxid(to, history_.base());
  to.add(history_.last().index);
  for (Index i = history_.base().index.next(); i <= history_.last().index; ++i) to.encoded(history_.at(i));
  to.add(snapshot_index_);
  to.add(lost_.value_or(Epoch()));
  to.number(configs_.size());
  for (const auto& config : configs_) {
    to.add(config.index);
    to.encoded(config.membership);
  }
  to.ticket(accepted_ticket_, settled_);
  to.ticket(current_ticket_, settled_);
  to.number(unsettled_.size());
  for (const auto& write : unsettled_) {
    to.ticket(write.ticket, settled_);
    to.add(write.last);
  }
  to.add(durable_);
  to.number((restoring_ ? 1U : 0U) + (accepted_.abstains ? 2U : 0U) + (in_step_ ? 4U : 0U) +
            (forwarded_.outstanding ? 8U : 0U));
  to.number(static_cast<std::uint64_t>(state_));
  to.node(leader_);
  to.node(announced_.first);
  to.add(announced_.second);
  to.add(commit_);
  to.add(applied_);
  to.node(state_ == ServerState::looking ? vote_ : follows_);
  if (state_ == ServerState::following) to.add(joined_);
  to.add(latest_epoch_);
  if (state_ == ServerState::leading) write_leader(to);
  write_reads(to);
}

void Zab::write_leader(Canonical& to) const {
  to.number(static_cast<std::uint64_t>(phase_));
  to.add(epoch_);
  to.node(source_);
  to.number(adopted_ ? 1 : 0);
  if (adopted_) {
    to.add(adopted_->peer_epoch);
    write_zxid(to, adopted_->zxid);
  }
  to.add(initial_);
  std::map<std::uint64_t, const Learner*> learners;
  for (const Learner& l : learners_) learners[to.renamed(l.id)] = &l;
  to.number(learners.size());
  for (const auto& [node, learner] : learners) {
    to.number(node);
    write_learner(to, *learner);
  }
  to.number(proposals_.size());
  for (const auto& proposal : proposals_) to.add(proposal.last);
  to.number(open_bytes_);
  to.number(change_ ? 1 : 0);
  to.node(transfer_ ? transfer_->to : NodeId());
}

// Only where reads are asked do pings differ in what an answer to them can confirm.
void Zab::write_reads(Canonical& to) const {
  const auto write = [&](const leading::ReadsAsked& reads) {
    to.encoded(reads.own);
    std::map<std::uint64_t, std::uint64_t> others;
    for (const auto& [node, id] : reads.others) others[to.renamed(node)] = id;
    to.encoded(others);
  };
  write(rounds_.waiting());
  to.number(rounds_.confirming().size());
  for (const auto& round : rounds_.confirming()) {
    to.number(round.round);
    to.add(round.index);
    write(round.reads);
  }
  to.number(forwarded_.reads.size());
  for (const auto& read : forwarded_.reads) {
    to.number(read.id);
    to.number(read.first_request == 0 ? 0 : forwarded_.request - read.first_request + 1);
  }
  to.number(forwarded_.request);
  if (state_ != ServerState::leading) return;
  to.number(rounds_.latest());
  std::map<std::uint64_t, std::uint64_t> acked;
  for (const Learner& l : learners_) acked[to.renamed(l.id)] = l.acked_round;
  to.encoded(acked);
}

}  // namespace quorate::zab
