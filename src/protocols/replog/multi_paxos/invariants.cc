// What must hold of one node after every step. Properties between nodes are the checks' business.
#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

std::optional<std::string> MultiPaxos::check_invariants() const {
  if (!fault_.empty()) return std::nullopt;  // it stopped, and said why
  const auto broken = [this](const std::string& what) { return what + ": " + describe(); };
  if (auto wrong = acceptor_.check_invariants()) return broken(*wrong);
  const Index decided = acceptor_.decided();
  if (!restoring_ && executed_ > decided) return broken("executed what is not decided");
  if (!restoring_ && executed_ > acceptor_.durable()) return broken("executed what is not durable here");
  if (cut_ > decided) return broken("cut what is not decided");
  if (!restoring_ && configured_ != decided) return broken("a decided slot was passed over");
  if (configurations_.empty() || configurations_.back().index > decided)
    return broken("a configuration that is not decided");
  if (!quorum::are_voters(voters_, membership()))
    return broken("voters differ from the configuration in force");
  if (quorums_.phase1 + quorums_.phase2 <= voters_.size()) return broken("quorums that do not meet");
  if (phase_ == Phase::preparing || phase_ == Phase::leading) {
    if (lost_) return broken("a proposer that does not know its own votes");
    if (ballot_ != acceptor_.promised() || ballot_.node != settings_.self)
      return broken("a proposer that promised another ballot");
  }
  if (phase_ == Phase::leading) {
    if (next_ <= decided || next_ > acceptor_.last().next()) return broken("the next slot out of its place");
    if (!reported_.empty() && reported_.begin()->first < next_)
      return broken("a reported slot was passed over");
    if (!forwarded_.reads.empty()) return broken("a leader's reads wait for another leader");
  } else {
    if (leader_ == settings_.self) return broken("follows itself without leading");
    if (leader_.none() && !forwarded_.reads.empty()) return broken("reads wait for a leader that is none");
    if (!peers_.empty() || !proposals_.empty() || !queue_.empty() || rounds_.reads_out() ||
        rounds_.reads_wait())
      return broken("leader's state without leadership");
  }
  return std::nullopt;
}

std::string MultiPaxos::describe() const {
  std::string out = "multi_paxos n" + to_string(settings_.self) + " " + to_string(phase_);
  out += " promised=" + to_string(acceptor_.promised()) + " leader=" + to_string(leader_);
  out += " slots=(" + to_string(acceptor_.base()) + "," + to_string(acceptor_.last()) + "]";
  if (acceptor_.ahead() != 0) out += " behind-a-gap=" + std::to_string(acceptor_.ahead());
  out += " durable=" + to_string(acceptor_.durable()) + " decided=" + to_string(acceptor_.decided()) +
         " executed=" + to_string(executed_);
  if (cut_) out += " snapshot=" + to_string(cut_);
  if (phase_ == Phase::leading) out += " next=" + to_string(next_);
  if (!reported_.empty()) out += " reported=" + std::to_string(reported_.size());
  if (stop_ > acceptor_.decided()) out += " stop=" + to_string(stop_);
  out += " voters=";
  for (const NodeId id : voters_) out += to_string(id) + ",";
  if (!voters_.empty()) out.pop_back();
  if (restoring_) out += " restoring";
  if (lost_) out += " rejoining";
  if (transfer_) out += " transfer=" + to_string(transfer_->to);
  if (!fault_.empty()) out += " halted: " + fault_;
  return out;
}

}  // namespace quorate::multi_paxos
