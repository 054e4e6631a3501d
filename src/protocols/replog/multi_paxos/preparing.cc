// Phase 1, the proposer's side: once for all slots that are not known to be decided (Paxos Made Simple §3;
// the scout of Paxos Made Moderately Complex §2.4). What a quorum tells of each slot is kept until it is
// proposed again.
#include <algorithm>

#include "core/codec.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/records.h"
#include "replog/multi_paxos/sound.h"

namespace quorate::multi_paxos {

void MultiPaxos::prepare(Context& c, Ballot ballot, Ballot handed_over) {
  phase_ = Phase::preparing;
  ballot_ = ballot;
  handed_over_ = handed_over;
  willing_.clear();
  promisers_.clear();
  told_upto_.clear();
  reported_.clear();
  note_quorum(c, options_.accept_quorum);
  acceptor_.promise(ballot);
  set_leader(c, NodeId());
  flush(c);
  ask_for_promises(c);
  arm_election(c, settings_.election_timeout);
  arm_tick(c);
}

// Of all voters, until enough have promised; each is asked for what follows that which it told. Who has told
// all hears by this that it goes on: long reports of others take their time, and it must not begin a ballot
// of its own meanwhile.
void MultiPaxos::ask_for_promises(Context& c) {
  if (prepared()) return;
  for (const NodeId id : voters_) {
    const bool hears_it = phase_ == Phase::leading && promisers_.contains(id);  // by heartbeats
    if (id == settings_.self || hears_it) continue;
    const auto told = told_upto_.find(id);
    const Index known = told == told_upto_.end() ? Index() : told->second;
    ask_for_promise(c, id, std::max(known, acceptor_.decided()).next());
  }
}

// Held until the own promise is durable: a ballot that went out must not be begun again after a restart.
void MultiPaxos::ask_for_promise(Context& c, NodeId of, Index from) {
  send(c, of, Prepare{ballot_, from, handed_over_, options_.accept_quorum}, promise_ticket_);
}

void MultiPaxos::note_quorum(Context& c, std::uint64_t quorum) {
  if (quorum == 0 || (smallest_quorum_ != 0 && smallest_quorum_ <= quorum)) return;
  smallest_quorum_ = quorum;
  (void)c.out.persist({PutRecord{quorum_key, codec::encode(quorum)}});  // a promise waits for all before it
  use_configuration();
}

bool MultiPaxos::prepared() const {
  const auto promised = std::ranges::count_if(voters_, [&](NodeId id) { return promisers_.contains(id); });
  return static_cast<std::size_t>(promised) >= quorums_.phase1;
}

void MultiPaxos::on(Context& c, NodeId from, Promise& m) {
  const bool asked = phase_ == Phase::preparing || phase_ == Phase::leading;
  if (!asked || m.ballot != ballot_ || promisers_.contains(from) || !sound(m, acceptor_.decided())) return;
  acceptor_.heard_of(m.round);
  note_quorum(c, m.smallest_quorum);
  if (m.round > ballot_.round && m.decided > acceptor_.decided()) {
    stand_down(c, NodeId());  // as in on(Learned)
    return learn(c, from);
  }
  Index& told = told_upto_[from];
  if (m.from > std::max(told, acceptor_.decided()).next()) return;  // what is in front is asked for anew
  if (!m.upto.none() && m.upto <= told) return;  // it came twice, and what follows was asked for
  told = std::max({told, m.upto, m.accepted.empty() ? Index() : m.accepted.back().value.index});
  if (!take_report(c, m.accepted, m.decided)) return;
  // Long reports come in parts: who gets on does not begin again.
  if (!m.upto.none() && phase_ == Phase::preparing) arm_election(c, settings_.election_timeout);
  // What it knows to be decided behind a gap was passed over: the next tick asks for all that is not learnt
  // by then.
  if (m.decided > acceptor_.decided()) {
    told_upto_.erase(from);
    return learn(c, from);
  }
  if (!m.upto.none()) return ask_for_promise(c, from, m.upto.next());
  promised_by(c, from);
}

void MultiPaxos::promised_by(Context& c, NodeId who) {
  if (who == settings_.self) {
    Index all;
    auto votes = acceptor_.votes_from(acceptor_.decided().next(), SIZE_MAX, all);
    if (!take_report(c, votes, acceptor_.decided())) return;
  }
  promisers_.insert(who);
  if (phase_ == Phase::leading) return pump(c);
  if (prepared()) lead(c);
}

// Of each slot the value of the highest ballot counts (Paxos Made Simple §2.2, P2c; pmax in Paxos Made
// Moderately Complex §2.4). What its sender knows to be decided is taken for that. False if this node can not
// go on.
bool MultiPaxos::take_report(Context& c, std::vector<Vote>& votes, Index decided) {
  for (Vote& vote : votes) {
    const Index slot = vote.value.index;
    if (slot <= acceptor_.decided()) continue;
    if (slot <= decided) {
      if (slot == acceptor_.decided().next()) acceptor_.choose(std::move(vote.value));
      continue;
    }
    if (phase_ == Phase::leading && slot < next_) continue;
    auto [highest, first] = reported_.try_emplace(slot, vote);
    if (!first && highest->second.round < vote.round) highest->second = std::move(vote);
  }
  decided_more(c);
  return fault_.empty() && (phase_ == Phase::preparing || phase_ == Phase::leading);
}

void MultiPaxos::lead(Context& c) {
  phase_ = Phase::leading;
  next_ = acceptor_.decided().next();
  taken_over_ = stop_ = Index();
  own_accepted_ = {};
  own_votes_.clear();
  open_bytes_ = 0;
  lease_given_up_ = false;
  rounds_.restart();
  peers_.clear();
  rebuild_peers(c.env.now);
  pump(c);
  if (phase_ != Phase::leading) return;
  heartbeat(c);
  arm_tick(c);
}

// `leader`: who leads instead, if that is known.
void MultiPaxos::stand_down(Context& c, NodeId leader) {
  const bool led = phase_ == Phase::leading;
  phase_ = Phase::follower;
  willing_.clear();
  promisers_.clear();
  told_upto_.clear();
  reported_.clear();
  set_leader(c, leader);
  c.out.cancel_timer(tick_timer);
  draw_patience(c);
  arm_election(c, patience_);
  if (!led) return;
  fail_reads(c);
  for (const auto& proposal : std::exchange(proposals_, {})) refuse(c, proposal.id, Refusal::lost_leadership);
  for (const auto& waiting : std::exchange(queue_, {})) {
    if (waiting.id != 0) refuse(c, waiting.id, Refusal::lost_leadership);
  }
  change_.reset();
  transfer_.reset();
  peers_.clear();
  own_votes_.clear();
}

// Paxos Made Moderately Complex §2.4: a leader that hears of a higher ballot is none any more, and may try
// again with a still higher one. If nobody else leads its acceptors are still bound to it, and let it.
void MultiPaxos::on(Context& c, NodeId from, const Preempted& m) {
  acceptor_.heard_of(m.promised.round);
  const bool concerned = phase_ == Phase::preparing || (phase_ == Phase::leading && find(from) != nullptr);
  if (!concerned || m.promised.round < ballot_.round || m.promised == ballot_) return;
  stand_down(c, NodeId());
  back_off();
  arm_election(c, c.env.rng.between(Duration::zero(), back_off_));
}

}  // namespace quorate::multi_paxos
