// What a node's future depends on, for a driver that lets time pass wherever that makes a difference: a timer
// that fires fires when its deadline has come, and who is asked for a promise finds that to its leader lapsed
// (src/testing/explore). So instants are written where a leader's ticks look at them, all of them only if
// time is the driver's own (Canonical::timed).
#include "core/canonical.h"

#include <map>

#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

namespace {

void write(Canonical& to, const Ballot& ballot) {
  to.add(ballot.round);
  to.node(ballot.node);
}

void write(Canonical& to, const std::set<NodeId>& nodes) {
  to.number(nodes.size());
  for (const NodeId node : nodes) to.node(node);
}

void write(Canonical& to, const std::map<Index, Vote>& votes) {
  to.number(votes.size());
  for (const auto& [slot, vote] : votes) to.encoded(vote);
}

void write(Canonical& to, const ReadsAsked& reads) {
  to.encoded(reads.own);
  to.encoded(reads.others);
}

void write(Canonical& to, const Peer& peer, Duration timeout) {
  to.node(peer.id);
  to.add(peer.next);
  peer.accepted.canonical(to);
  to.number(peer.inflight.size());
  for (const Index last : peer.inflight) to.add(last);
  for (const Index each : {peer.held, peer.missing, peer.unanswered, peer.executed, peer.decided_told})
    to.add(each);
  to.number((peer.probing ? 1U : 0U) + (peer.forgiven ? 2U : 0U) +
            (peer.heard + timeout >= to.now() ? 4U : 0U));
  to.number(peer.waited);
}

}  // namespace

void Acceptor::canonical(Canonical& to, Ticket settled) const {
  write(to, promised_);
  to.add(base_);
  to.number(log_.size());
  for (const Vote& vote : log_) to.encoded(vote);
  write(to, ahead_);
  for (const Index each : {decided_, told_, held_, contradicted_.value_or(Index()), noted_, durable_})
    to.add(each);
  to.add(highest_round_);
  to.encoded(again_);
  to.number(unsettled_.size());
  for (const Unsettled& write : unsettled_) {
    to.ticket(write.ticket, settled);
    to.add(write.last);
    if (to.timed()) to.until(write.since);
  }
}

void MultiPaxos::canonical(Canonical& to) const {
  to.node(settings_.self);
  to.bytes(fault_);
  acceptor_.canonical(to, settled_);
  to.ticket(promise_ticket_, settled_);
  to.number(configurations_.size());
  for (const Configuration& each : configurations_) {
    to.add(each.index);
    to.encoded(each.membership);
    to.ticket(each.noted, settled_);
  }
  to.add(stop_told_ ? stop_told_->index : Index());
  to.encoded(std::vector<Index>(void_changes_.begin(), void_changes_.end()));
  for (const Index each : {configured_, cut_, taken_up_, regained_at_.value_or(Index()), executed_})
    to.add(each);
  to.number(smallest_quorum_);
  to.number((remember_initial_ ? 1U : 0U) + (lost_ ? 2U : 0U) + (regained_at_ ? 4U : 0U) +
            (restoring_ ? 8U : 0U) + (election_timer_at_ ? 16U : 0U) +
            (learning_until_ && to.now() < *learning_until_ ? 32U : 0U));
  to.node(leader_);
  to.node(announced_.first);
  to.add(announced_.second);
  write(to, snapshots_under_way_);
  to.number(static_cast<std::uint64_t>(phase_));
  if (phase_ != Phase::follower) write(to, ballot_);
  if (phase_ == Phase::polling) write(to, willing_);
  if (phase_ == Phase::preparing || phase_ == Phase::leading) write_proposer(to);
  to.number(forwarded_.reads.size());
  for (const auto& read : forwarded_.reads) {
    to.number(read.id);
    to.number(read.first_request == 0 ? 0 : forwarded_.request - read.first_request + 1);
  }
  to.number(forwarded_.outstanding ? 1 : 0);
  if (to.timed()) write_time(to);
}

void MultiPaxos::write_proposer(Canonical& to) const {
  write(to, handed_over_);
  write(to, promisers_);
  write(to, reported_);  // what told_upto_ saves asking for once more is in there
  if (phase_ != Phase::leading) return;
  for (const Index each : {next_, taken_over_, stop_}) to.add(each);
  own_accepted_.canonical(to);
  to.number(own_votes_.size());
  for (const OwnVotes& votes : own_votes_) {
    to.ticket(votes.ticket, settled_);
    to.add(votes.last);
  }
  to.number(peers_.size());
  for (const Peer& peer : peers_) write(to, peer, settings_.election_timeout);
  to.number(queue_.size());
  for (const Waiting& waiting : queue_) to.bytes(waiting.payload.view());
  to.number(proposals_.size());
  for (const Proposal& proposal : proposals_) to.add(proposal.last);
  to.number((change_ ? 1U : 0U) + (transfer_ ? 2U : 0U) + (lease_given_up_ ? 4U : 0U));
  if (transfer_) to.node(transfer_->to);
  to.number(rounds_.latest());
  write(to, rounds_.waiting());
  to.number(rounds_.confirming().size());
  for (const ReadRound& round : rounds_.confirming()) {
    to.number(round.round);
    to.add(round.index);
    write(to, round.reads);
  }
  // Only where reads are asked do rounds differ in what an answer to them can confirm.
  if (!rounds_.reads_out() && !to.timed()) return;
  for (const Peer& peer : peers_) to.number(peer.acked_round);
}

void MultiPaxos::write_time(Canonical& to) const {
  to.node(bound_to_);
  to.until(bound_until_);
  write(to, to.now() < earlier_.until ? earlier_.to : Ballot());
  to.until(earlier_.until);
  to.until(election_deadline_);
  to.number(static_cast<std::uint64_t>(patience_.count()));
  to.number(static_cast<std::uint64_t>(back_off_.count()));
  to.number(waited_again_ ? 1 : 0);
  if (phase_ != Phase::leading) return;
  to.until(tick_due_);
  for (const Instant sent : rounds_.sent()) to.until(sent + settings_.election_timeout);
  for (const Peer& peer : peers_) {
    to.until(peer.heard + settings_.election_timeout);
    to.until(peer.acked_sent + settings_.election_timeout);
  }
}

}  // namespace quorate::multi_paxos
