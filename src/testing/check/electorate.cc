#include "check/electorate.h"

namespace quorate::check {

namespace {

// The log with which it would stand, if it may.
std::optional<LogCopy::Durable> standing_log(const LogCopies& copies, NodeId candidate) {
  const LogCopy* copy = copies.find(candidate);
  const auto own = copy == nullptr ? std::nullopt : copy->durable_part();
  return own && !copies.abstains(candidate) && own->membership->votes(candidate) ? own : std::nullopt;
}

bool would_vote(const LogCopies& copies, NodeId voter, const LogCopy::Durable& candidate) {
  const LogCopy* copy = copies.abstains(voter) ? nullptr : copies.find(voter);
  const auto log = copy == nullptr ? std::nullopt : copy->durable_part();
  return log && !log->more_recent_than(candidate);
}

}  // namespace

NodeSet voters(const Membership& membership) {
  NodeSet set = 0;
  for (const Member& member : membership.members) {
    if (member.role == Role::voter) set |= set_of(member.id);
  }
  return set;
}

bool is_quorum(const Membership& membership, NodeSet nodes) {
  return holds_quorum(membership, [nodes](NodeId id) { return (nodes & set_of(id)) != 0; });
}

std::optional<Candidacy> candidacy(const LogCopies& copies, NodeId candidate) {
  const auto own = standing_log(copies, candidate);
  if (!own) return std::nullopt;
  Candidacy found{{}, own->membership};
  for (const auto& [id, copy] : copies.all()) {
    if (own->membership->votes(id) && would_vote(copies, id, *own)) found.votes.push_back(id);
  }
  return found;
}

bool could_lead(const LogCopies& copies, NodeId candidate) {
  const auto own = standing_log(copies, candidate);
  return own && holds_quorum(*own->membership, [&](NodeId id) { return would_vote(copies, id, *own); });
}

}  // namespace quorate::check
