#include "sim/judges/protocol_judge.h"

#include "check/electorate.h"
#include "check/quorum_overlap.h"
#include "core/codec.h"

namespace quorate::sim {

namespace {

std::vector<Write> writes_of(const std::map<RecordKey, Bytes>& records) {
  std::vector<Write> writes;
  for (const auto& [key, value] : records) writes.emplace_back(PutRecord{key, value});
  return writes;
}

}  // namespace

// What its node is in, whom it voted for, and whose log it took over, as of these writes.
check::Standing ProtocolJudge::standing_in(std::span<const Write> writes) const {
  witness::Pledges pledges;
  witness_->written(writes, pledges);
  check::Standing standing;
  for (const auto& pledge : pledges) {
    if (const auto* vote = std::get_if<witness::Vote>(&pledge)) standing.ballot = {vote->epoch, vote->to};
    // A whole log, confirmed in a later epoch.
    if (const auto* log = std::get_if<witness::AcceptedAgain>(&pledge); log != nullptr && log->slot.none())
      standing.synchronised = Epoch(log->ballot.round);
  }
  return standing;
}

void ProtocolJudge::started(NodeId node, const Recovered& recovered, const Membership& initial) {
  if (byzantine()) {
    return certificates_.started(node, writes_of(recovered.records),
                                 recovered.snapshot ? recovered.snapshot->membership : initial);
  }
  if (!copied()) return acceptors_.started(node, recovered, initial);
  take("log matching", logs_.recovered(node, recovered));
  copies_.of(node).recovered(recovered, initial, standing_in(writes_of(recovered.records)));
  copies_.regain(node);
  count_votes(node);
}

void ProtocolJudge::damaged(NodeId node, const std::map<RecordKey, Bytes>& records) {
  if (const auto ballot = standing_in(writes_of(records)).ballot) copies_.lost_entries(node, ballot->epoch);
}

void ProtocolJudge::wrote(NodeId node, Ticket ticket, const std::vector<Write>& writes) {
  if (byzantine()) return certificates_.wrote(node, ticket, writes);
  if (!copied()) return take(acceptors_.wrote(node, ticket, writes));
  for (const Write& write : writes) take("log matching", logs_.written(node, write));
  const auto standing = standing_in(writes);
  check::LogCopy& copy = copies_.of(node);
  const auto kept = commitment_.before(node, standing.ballot ? standing.ballot->epoch : copy.epoch(), writes);
  copy.written(ticket, writes, standing);
  take("commitment", commitment_.after(node, kept, writes));
  judge_changes(node, writes);
}

// A configuration is in force from the moment it is in the leader's log. Who led its epoch once and gets it
// back from a later leader changes nothing.
void ProtocolJudge::judge_changes(NodeId node, const std::vector<Write>& writes) {
  const Epoch own = copies_.of(node).epoch();
  if (commitment_.leader(own) != node) return;
  for (const Write& write : writes) {
    const auto* append = std::get_if<AppendEntries>(&write);
    if (append == nullptr) continue;
    for (const Entry& entry : append->entries) {
      if (entry.kind != EntryKind::membership || entry.epoch != own) continue;
      if (const auto next = codec::decode<Membership>(entry.payload))
        take("quorum overlap", check::quorums_overlap(copies_, node, own, *next));
    }
  }
}

void ProtocolJudge::sends(NodeId node, NodeId to, const Bytes& message) {
  if (byzantine()) return certificates_.sends(node, message);
  if (!copied()) return take(acceptors_.sends(node, message));
  pledges_.clear();
  witness_->told(message, pledges_);
  for (const auto& pledge : pledges_) {
    if (std::holds_alternative<witness::HandsOver>(pledge)) judge_successor(node, to);
    const auto* vote = std::get_if<witness::Vote>(&pledge);
    if (vote != nullptr && vote->epoch > copies_.of(node).durable_epoch())
      fail("durable epoch", "node " + to_string(node) + " answers in epoch " + to_string(vote->epoch) +
                                ", and would know nothing of it if it crashed now");
  }
}

// Whoever is to lead next can be elected, if anybody can by now (Raft thesis §3.10). A deposed leader may be
// wrong about that; and one whose disk stalls can only choose among those that it still hears. One that was
// removed goes at once, while answers to it are under way: it can only choose a voter. And that a machine is
// gone for good nobody can know.
void ProtocolJudge::judge_successor(NodeId leader, NodeId to) {
  const auto& copy = copies_.of(leader);
  const auto durable = copy.durable_part();
  const bool sound = copy.epoch() >= latest_epoch_ && durable && durable->last == copy.last();
  const bool removed = !copy.membership().votes(leader);
  if (!sound || copies_.find(to) == nullptr || (removed && copy.membership().votes(to))) return;
  if (check::could_lead(copies_, to)) return;
  if (copies_.of(to).epoch() > copy.epoch()) return;  // it lost its log, and the leader has not heard yet
  for (const auto& [id, other] : copies_.all()) {
    if (id == leader || !check::could_lead(copies_, id)) continue;
    return fail("hand-over", "node " + to_string(leader) + " hands over to node " + to_string(to) +
                                 ", which can not be elected; node " + to_string(id) + " could be");
  }
}

void ProtocolJudge::handed_over(NodeId to, Epoch epoch) {
  if (!witness_->nature().epochs || epoch.none()) return;
  const auto leader = leaders_.find(epoch);
  // An acceptor may hear a proposer before that one says that it leads.
  if (leader == leaders_.end() && !copied()) return;
  if (leader == leaders_.end() || leader->second != to)
    fail("hand-over",
         "node " + to_string(to) + " is said to lead, and does not in epoch " + to_string(epoch));
}

void ProtocolJudge::durable(NodeId node, Ticket upto) {
  if (byzantine()) return certificates_.durable(node, upto);
  if (!copied()) return acceptors_.durable(node, upto);
  copies_.of(node).durable(upto);
  copies_.regain(node);
  count_votes(node);
}

void ProtocolJudge::count_votes(NodeId node) {
  auto& copy = copies_.of(node);
  while (const auto ballot = copy.next_ballot())
    take("one vote", votes_.durable(node, *ballot, copies_.abstains(node)));
}

void ProtocolJudge::committed(NodeId node, const std::vector<Entry>& entries) {
  const Index before = committed_;
  for (const Entry& entry : entries) {
    if (entry.index <= committed_) continue;
    committed_ = entry.index;
    if (copied()) {
      commitment_.committed(entry, copies_.of(node).epoch());
    } else if (byzantine()) {
      certificates_.committed(entry);
    } else {
      take(acceptors_.committed(entry));
    }
  }
  if (!copied() || entries.empty()) return;
  logs_.committed(node, entries.back().index);
  if (committed_ != before) take("commitment", commitment_.stands(node));
}

void ProtocolJudge::leads(NodeId node, Epoch epoch) {
  if (epoch.none()) return;  // leadership as a hint only: it excludes no other and promises nothing
  if (!witness_->nature().epochs) return;
  take("election safety", elections_.leads(node, epoch));
  latest_epoch_ = std::max(latest_epoch_, epoch);
  leaders_.try_emplace(epoch, node);
  if (!copied()) return;
  take("leader completeness", logs_.leads(node, epoch));
  take("vote quorum", votes_.leads(node, epoch, copies_.of(node)));
  commitment_.leads(node, epoch);
}

}  // namespace quorate::sim
