// The paper's ways to save messages in ballot 0 (§4.2, §4.3). With votes=bundled, a manager sends its first
// vote to F + 1 acceptors, and an acceptor stores and reports all votes at once. With votes=faster, acceptors
// also report to every manager, which saves the Decision and one delay.
//
// A vote that is sent again takes the plain way. So one slow acceptor costs a timeout, and never safety.
#include <algorithm>

#include "commit/paxos_commit/paxos_commit.h"

namespace quorate::paxos_commit {

bool PaxosCommit::votes_are(std::string_view how) const {
  const auto option = settings_.options.find("votes");
  return option != settings_.options.end() && option->second == how;
}

bool PaxosCommit::send_for_bundle(const TransactionId& id, Ticket after, Out& out) {
  if (!votes_are("bundled") && !votes_are("faster")) return false;
  const auto* part = parts_.find(id);
  if (part == nullptr || part->phase != commit::ResourceManager::Phase::promised) return false;
  std::erase_if(bundles_, [&](const auto& each) { return parts_.find(each.first) == nullptr; });
  if (!bundles_.try_emplace(id).second) return false;
  const VoteForBundle message{{id, true, parts_.settled_upto(id)}, part->promised.nodes};
  for (std::size_t i = 0; i < majority(); ++i) post_.send(acceptors_[i], message, out, after);
  return true;
}

// Until the bundle is complete its votes are only in memory. Every answer of an acceptor stores them first.
void PaxosCommit::on(Env& /*env*/, NodeId from, const VoteForBundle& m, Out& out) {
  forget_settled(m.vote);
  const TransactionId& id = m.vote.id;
  if (parts_.is_settled(id)) return;
  Instances& of = instances_.try_emplace(id, Instances{id, {}, {}}).first->second;
  if (!of.promised.none() || std::ranges::count(of.values, from, &Value::manager) != 0) return;
  of.values.push_back({from, {}, m.vote.prepared});
  if (of.values.size() < m.nodes.size()) return;
  const Ticket stored = store(of, out);
  post_.send(id.coordinator, Accepted{id, {}, of.values}, out, stored);
  if (!votes_are("faster") || !std::ranges::all_of(of.values, &Value::prepared)) return;
  for (const NodeId manager : m.nodes) {
    if (manager != id.coordinator) post_.send(manager, AllPrepared{id}, out, stored);
  }
}

void PaxosCommit::on(Env& env, NodeId from, const AllPrepared& m, Out& out) {
  const auto reported = bundles_.find(m.id);
  if (reported == bundles_.end() || !reported->second.insert(from).second) return;
  if (reported->second.size() == majority()) on(env, from, Decision{m.id, true}, out);
}

}  // namespace quorate::paxos_commit
