// Handing leadership over. The target needs none of the log for it: what is open it hears in phase 1.
#include <algorithm>

#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

void MultiPaxos::ask(Context& c, replicated_log::TransferLeadership& request) {
  if (leader_ != settings_.self) return refuse(c, request.id, not_here());
  if (request.to == settings_.self)
    return c.out.emit(replicated_log::LeaderChanged{leader_, acceptor_.promised().round});
  if (transfer_ || stop_ > acceptor_.decided()) return refuse(c, request.id, Refusal::change_pending);
  if (!std::ranges::binary_search(voters_, request.to)) return refuse(c, request.id, Refusal::invalid);
  transfer_ = Transfer{request.id, request.to, c.env.now + settings_.election_timeout};
  continue_transfer(c);
}

// Asked again on each tick, since the message may be lost. It may also come late, so the lease is not used
// again in this ballot: the acceptors will let the target pass.
void MultiPaxos::continue_transfer(Context& c) {
  const Peer* peer = find(transfer_->to);
  if (peer == nullptr || !std::ranges::binary_search(voters_, transfer_->to)) {
    refuse(c, transfer_->id, Refusal::invalid);
    return transfer_.reset();
  }
  if (peer->executed < acceptor_.base()) return;  // it could not be told what is open
  lease_given_up_ = true;
  send(c, peer->id, TakeOver{ballot_});
}

// From the leader that this node follows; an old one is void.
void MultiPaxos::on(Context& c, NodeId from, const TakeOver& m) {
  const bool current = m.ballot == acceptor_.promised() && m.ballot.node == from;
  if (!current || phase_ == Phase::preparing || phase_ == Phase::leading || restoring_ || lost_) return;
  if (c.env.now < earlier_.until) return;  // the sender can give up only its own lease
  if (std::ranges::binary_search(voters_, settings_.self)) prepare(c, next_ballot(), m.ballot);
}

}  // namespace quorate::multi_paxos
