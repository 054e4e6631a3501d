#include "sim/checks.h"

#include "check/electorate.h"
#include "check/quorum_overlap.h"
#include "core/codec.h"
#include "replica/generation.h"
#include "replica/messages.h"
#include "sim/frame_kind.h"

namespace quorate::sim {

namespace {

std::vector<Write> writes_of(const std::map<RecordKey, Bytes>& records) {
  std::vector<Write> writes;
  for (const auto& [key, value] : records) writes.emplace_back(PutRecord{key, value});
  return writes;
}

}  // namespace

// What its node is in, whom it voted for, and whose log it took over, as of these writes.
check::Standing Checks::standing_in(std::span<const Write> writes) const {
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

void Checks::started(NodeId node, const Recovered& recovered, const Membership& initial, Index applied) {
  if (lies(node)) return;
  states_[node] = applied;
  safety_.position(node, recovered.snapshot ? recovered.snapshot->index : Index());
  if (!protocols_) return;
  if (!copied()) return acceptors_.started(node, recovered, initial);
  take("log matching", logs_.recovered(node, recovered));
  copies_.of(node).recovered(recovered, initial, standing_in(writes_of(recovered.records)));
  copies_.regain(node);
  count_votes(node);
}

void Checks::damaged(NodeId node, const std::map<RecordKey, Bytes>& records) {
  if (lies(node)) return;
  if (!protocols_) return;
  if (const auto ballot = standing_in(writes_of(records)).ballot) copies_.lost_entries(node, ballot->epoch);
}

void Checks::wrote(NodeId node, Ticket ticket, const std::vector<Write>& writes) {
  if (lies(node)) return;
  judge_cut(node, writes);
  if (!copied()) return take(acceptors_.wrote(node, ticket, writes));
  for (const Write& write : writes) take("log matching", logs_.written(node, write));
  const auto standing = standing_in(writes);
  check::LogCopy& copy = copies_.of(node);
  const auto kept = commitment_.before(node, standing.ballot ? standing.ballot->epoch : copy.epoch(), writes);
  copy.written(ticket, writes, standing);
  take("commitment", commitment_.after(node, kept, writes));
  judge_changes(node, writes);
}

// The log keeps everything behind the newest state that is durable. Else the node could not start again from
// here, until it has flushed more.
void Checks::judge_cut(NodeId node, const std::vector<Write>& writes) {
  for (const Write& write : writes) {
    const auto* cut = std::get_if<SnapshotTaken>(&write);
    if (cut != nullptr && cut->meta.index > states_[node])
      fail("whole log", "node " + to_string(node) + " cuts its log behind " + to_string(cut->meta.index) +
                            ", and only up to " + to_string(states_[node]) + " its state is durable");
  }
}

// A configuration is in force from the moment it is in the leader's log. Who led its epoch once and gets it
// back from a later leader changes nothing.
void Checks::judge_changes(NodeId node, const std::vector<Write>& writes) {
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

void Checks::sends(NodeId node, NodeId to, const Bytes& frame) {
  if (lies(node)) return;
  if (!protocols_) return;
  const Bytes message = protocol_message(frame);
  if (message.empty()) return;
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
void Checks::judge_successor(NodeId leader, NodeId to) {
  const auto& copy = copies_.of(leader);
  const auto durable = copy.durable_part();
  const bool sound = copy.epoch() >= latest_epoch_ && durable && durable->last == copy.last();
  const bool removed = !copy.membership().votes(leader);
  if (!sound || copies_.find(to) == nullptr || (removed && copy.membership().votes(to))) return;
  if (check::could_lead(copies_, to)) return;
  if (copies_.of(to).epoch() > copy.epoch()) return;  // it lost its log, and the leader has not heard yet
  for (NodeId id(1); id < copies_.end(); id = NodeId(id.value + 1)) {
    if (id == leader || !check::could_lead(copies_, id)) continue;
    return fail("hand-over", "node " + to_string(leader) + " hands over to node " + to_string(to) +
                                 ", which can not be elected; node " + to_string(id) + " could be");
  }
}

void Checks::handed_over(NodeId to, Epoch epoch) {
  if (!protocols_ || !witness_->nature().epochs || epoch.none()) return;
  const auto leader = leaders_.find(epoch);
  // An acceptor may hear a proposer before that one says that it leads.
  if (leader == leaders_.end() && !copied()) return;
  if (leader == leaders_.end() || leader->second != to)
    fail("hand-over",
         "node " + to_string(to) + " is said to lead, and does not in epoch " + to_string(epoch));
}

void Checks::durable(NodeId node, Ticket upto) {
  if (lies(node)) return;
  if (!protocols_) return;
  if (!copied()) return acceptors_.durable(node, upto);
  copies_.of(node).durable(upto);
  copies_.regain(node);
  count_votes(node);
}

void Checks::count_votes(NodeId node) {
  auto& copy = copies_.of(node);
  while (const auto ballot = copy.next_ballot())
    take("one vote", votes_.durable(node, *ballot, copies_.abstains(node)));
}

void Checks::committed(NodeId node, const std::vector<Entry>& entries) {
  if (lies(node)) return;
  bool news = false;
  for (const Entry& entry : entries) {
    const bool first = !safety_.known(entry.index);
    take("state machine safety", safety_.committed(node, entry.index, check::fingerprint(entry)));
    if (!first) continue;
    first_committed(entry);
    if (copied()) {
      commitment_.committed(entry, copies_.of(node).epoch());
    } else {
      take(acceptors_.committed(entry));
    }
    news = true;
  }
  if (!copied() || entries.empty()) return;
  logs_.committed(node, entries.back().index);
  if (news) take("commitment", commitment_.stands(node));
}

// What stands behind the end of its generation is void.
void Checks::committed_in(NodeId node, std::uint64_t generation, const std::vector<Entry>& entries) {
  for (const Entry& entry : entries) {
    if (generation < ends_.size() && entry.index > ends_[generation]) return;
    const bool first = !safety_.known(entry.index);
    // Each protocol counts its epochs anew, and a member that comes late may have another's.
    Entry told = entry;
    told.epoch = Epoch(1);
    take("state machine safety", safety_.committed(node, entry.index, check::fingerprint(told)));
    if (first) first_committed(entry);
  }
}

// It counts as replica::State::succeed() says.
bool Checks::ends_generation(const replica::CommandBatch& batch) const {
  if (batch.successor.none() || batch.commands.empty()) return false;
  const auto asked = codec::decode<replica::Succession>(batch.commands.back().body);
  return asked && asked->ends == ends_.size() && !(membership_ && membership_->joint());
}

void Checks::first_committed(const Entry& entry) {
  if (entry.kind == EntryKind::membership) {
    auto membership = codec::decode<Membership>(entry.payload);
    if (membership) {
      removal_.committed(entry.index, *membership);
      take("changes", changes_.committed(entry.index, entry.epoch, *membership));
    }
    if (membership && entry.index > membership_index_) {
      membership_index_ = entry.index;
      membership_ = std::move(*membership);
    }
  }
  if (entry.kind != EntryKind::payload) return;
  auto batch = codec::decode<replica::CommandBatch>(entry.payload);
  if (!batch) return;
  if (!batch->successor.none() && !batch->commands.empty()) {
    const bool ends = ends_generation(*batch);
    if (admission_.admit(batch->commands.back()) && ends) ends_.push_back(entry.index);
    batch->commands.pop_back();
  }
  for (const auto& command : batch->commands) {
    if (!admission_.admit(command)) continue;
    if (companion_ != nullptr) companion_->committed(command, entry.index);
    const std::uint64_t id = model_->id_of(command.body);
    if (id != 0) take("refused means not done", durability_.committed(id, entry.index));
  }
}

void Checks::leads(NodeId node, Epoch epoch) {
  if (lies(node)) return;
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

void Checks::change_ended(std::size_t number, const replica::Outcome<Bytes>& outcome) {
  if (outcome) return take("changes", protocols_ ? changes_.done(number) : changes_.done_unseen(number));
  const bool unknown =
      outcome.error() == replica::Failure::timed_out || outcome.error() == replica::Failure::stopping;
  if (!unknown) take("changes", changes_.refused(number));
}

void Checks::applied(NodeId node, Index index, const Bytes& digest, const Bytes& sessions) {
  if (lies(node)) return;
  take("digest agreement", digests_.state(node, index, digest));
  take("equal sessions", sessions_.state(node, index, sessions));
}

void Checks::acknowledged(std::uint64_t command) { take("durability", durability_.acknowledged(command)); }
void Checks::refused(std::uint64_t command) { take("refused means not done", durability_.refused(command)); }
void Checks::final_state(NodeId node, Index applied) {
  if (lies(node)) return;
  take("durability", durability_.final_state(node, applied));
}

}  // namespace quorate::sim
