// How members vote in the lab, where transactions are coins. In the server a contract counts the votes.
#include <charconv>

#include "chain/dpos/dpos.h"

namespace quorate::dpos {
namespace {

// A vote is a coin that only its voter can make and spend: "vote/VOTER/NUMBER/CANDIDATE/" and a signature of
// that.
struct Vote {
  NodeId voter;
  std::uint64_t number = 0;
  NodeId candidate;
  std::string text;
  std::string signature;
};

std::optional<Vote> vote_in(const Bytes& coin) {
  const std::string text = coin.str();
  if (!text.starts_with("vote/")) return std::nullopt;
  Vote vote;
  std::size_t at = 5;
  for (std::uint64_t* field : {&vote.voter.value, &vote.number, &vote.candidate.value}) {
    const auto [end, error] = std::from_chars(text.data() + at, text.data() + text.size(), *field);
    at = static_cast<std::size_t>(end - text.data()) + 1;
    if (error != std::errc() || at > text.size() || text[at - 1] != '/') return std::nullopt;
  }
  vote.text = text.substr(0, at);
  vote.signature = text.substr(at);
  return vote;
}

std::string stake_coin(NodeId voter) { return "genesis/stake/" + to_string(voter); }

}  // namespace

// Until a member votes, its stake is for itself.
std::optional<chain::Report> Delegated::report_on(std::uint64_t height) const {
  if (hosted()) return Follower::report_on(height);
  std::map<NodeId, NodeId> choice;
  for (std::uint64_t at = 1; at <= height; ++at) {
    for (const auto& each : ledger_.known_at(at).block.transactions) {
      if (const auto vote = vote_in(each.creates)) choice[vote->voter] = vote->candidate;
    }
  }
  std::map<NodeId, std::uint64_t> votes;
  for (const NodeId node : settings().members)
    votes[choice.contains(node) ? choice[node] : node] += stake(node);
  chain::Report report;
  for (const NodeId node : settings().members) report.stakes.push_back({node, votes[node]});
  return report;
}

void Delegated::delegate(Env& /*env*/, NodeId to, Out& out) {
  // Each vote spends the one before it. After a restart only the chain knows which that was.
  for (std::uint64_t height = 1; height <= ledger_.height(); ++height) {
    for (const auto& each : ledger_.find(ledger_.at(height))->block.transactions) {
      const auto vote = vote_in(each.creates);
      if (!vote || vote->voter != settings().self || vote->number < votes_) continue;
      votes_ = vote->number;
      last_vote_ = each.creates.str();
    }
  }
  const std::string text =
      "vote/" + to_string(settings().self) + "/" + std::to_string(votes_ + 1) + "/" + to_string(to) + "/";
  const std::string coin = text + settings().keys->sign(settings().self, text).str();
  const std::string spends = votes_ == 0 ? stake_coin(settings().self) : last_vote_;
  const chain::Transaction transaction{Bytes::copy(spends), Bytes::copy(coin)};
  if (!submit(transaction, out)) return;
  ++votes_;
  last_vote_ = coin;
}

bool Delegated::valid(const chain::Transaction& transaction) const {
  const std::string spends = transaction.spends.str();
  const auto vote = vote_in(transaction.creates);
  if (!vote) return !spends.starts_with("genesis/stake/") && !spends.starts_with("vote/");
  const auto before = vote_in(transaction.spends);
  const bool follows = before ? before->voter == vote->voter && before->number + 1 == vote->number
                              : spends == stake_coin(vote->voter) && vote->number == 1;
  return follows && settings().keys->verify(vote->voter, vote->text, Bytes::copy(vote->signature));
}

}  // namespace quorate::dpos
