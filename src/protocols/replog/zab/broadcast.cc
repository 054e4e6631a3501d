// Broadcast, phase 3: PROPOSE, ACK, COMMIT. A follower that was synchronised holds a prefix of the leader's
// history, so it acknowledges where its own ends, and takes from a proposal what follows that. Links lose and
// reorder; a proposal that leaves a gap is answered with what is there, and the leader goes on from that.
#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

void Zab::ask(Context& c, replicated_log::Propose& request) {
  if (!in_office()) return refuse(c, request.id, leader_ ? Refusal::not_leader : Refusal::no_leader);
  if (request.payloads.empty()) return refuse(c, request.id, Refusal::invalid);
  std::size_t bytes = 0;
  for (const auto& payload : request.payloads) bytes += payload.size();
  const bool full = open_bytes_ != 0 && open_bytes_ + bytes > options_.max_open_bytes;
  if (transfer_ || full) return refuse(c, request.id, Refusal::busy);
  std::vector<Entry> entries;
  entries.reserve(request.payloads.size());
  Index index = history_.last().index;
  for (auto& payload : request.payloads)
    entries.push_back({epoch_, ++index, EntryKind::payload, std::move(payload)});
  proposals_.push_back({request.id, index});
  append_own(c, std::move(entries));
  broadcast(c);
}

// The write and the messages of one step leave together: followers and the own disk work in parallel. The own
// copy counts when it is durable.
void Zab::append_own(Context& c, std::vector<Entry> entries) {
  for (const Entry& entry : entries) open_bytes_ += cost(entry);
  (void)accept(c, std::move(entries));
  flush(c);
}

void Zab::broadcast(Context& c) {
  for (Learner& l : learners_) stream(c, l);
}

void Zab::stream(Context& c, Learner& l) {
  while (l.flow == Learner::Flow::stream && l.next <= history_.last().index && !l.inflight.full()) {
    if (l.next <= history_.base().index) return bring_snapshot(c, l);
    const Packed& packed = proposals_behind(c, l.next.prev());
    l.next = packed.end.next();
    l.inflight.add(packed.end);
    l.commit_sent = std::max(l.commit_sent, std::min(commit_, packed.end));
    c.out.send_encoded(l.id, packed.message);
  }
}

const Zab::Packed& Zab::proposals_behind(Context& c, Index behind) const {
  const Index last = history_.last().index;
  Packed& packed = c.packed;
  if (!packed.message.empty() && packed.behind == behind && packed.last == last && packed.commit == commit_)
    return packed;
  Propose m{epoch_, behind, history_.behind(behind, last, settings_.max_batch_bytes), commit_};
  const Index end = behind + m.entries.size();
  packed = {behind, last, commit_, end, codec::encode(Message(std::move(m)))};
  return packed;
}

void Zab::on(Context& c, NodeId from, const Ack& m) {
  Learner* l = heard_from_learner(c, from, m.epoch);
  if (l == nullptr || m.index > history_.last().index || (m.current && m.index < initial_)) return;
  if (m.index > l->match) {
    l->match = m.index;
    l->advanced = true;
  }
  l->current = l->current || m.current;
  l->inflight.acknowledged(m.index);
  if (l->flow == Learner::Flow::diff) {
    l->flow = Learner::Flow::stream;
    l->inflight.clear();
    l->next = l->match.next();
  } else if (m.missing && m.index == l->match && l->flow == Learner::Flow::stream &&
             l->resent_behind != m.index) {  // and it has not come further since
    l->resent_behind = m.index;
    l->inflight.clear();
    l->next = m.index.next();
  }
  // Proposals that were taken for lost may have arrived after all.
  if (l->flow == Learner::Flow::stream) l->next = std::max(l->next, l->match.next());
  if (!l->current && l->match >= initial_) send(c, from, NewLeader{epoch_, {epoch_, initial_}});
  advance(c);
  if (transfer_) go_on_with_transfer(c);
  if (l = learner(from); l == nullptr) return;  // this leadership may be over
  stream(c, *l);
  tell_commit(c);
}

// Committed is what a quorum has, durably, of those that made this epoch their own. Until there is one, the
// leader is not in office; and then all that it began with is committed, too.
void Zab::advance(Context& c) {
  if (state_ != ServerState::leading || phase_ == Phase::discovery) return;
  const auto reached = [&](NodeId id) -> std::optional<Index> {
    const Learner* l = learner(id);
    if (id == settings_.self) return current_ticket_ <= settled_ ? std::optional(durable_) : std::nullopt;
    return l != nullptr && l->current ? std::optional(l->match) : std::nullopt;
  };
  const bool elected = phase_ == Phase::synchronisation;
  if (elected && !has_quorum([&](NodeId id) { return reached(id).has_value(); })) return;
  if (elected) take_office(c);
  const Index index = agreed<Index>([&](NodeId id) { return reached(id).value_or(Index()); });
  if (index <= commit_ && !elected) return;
  for (Index i = std::max(commit_, initial_).next(); i <= index; ++i)
    open_bytes_ -= std::min(open_bytes_, cost(history_.at(i)));
  set_commit(c, index);
  while (!proposals_.empty() && proposals_.front().last <= commit_) proposals_.pop_front();
  tell_commit(c);
  go_on_with_change(c);
  if (in_office() && transfer_) go_on_with_transfer(c);
}

// Those that have the proposals, and were told of less in the message that brought them.
void Zab::tell_commit(Context& c) {
  for (Learner& l : learners_) {
    const Index commit = std::min(l.match, commit_);
    if (commit <= l.commit_sent) continue;
    l.commit_sent = commit;
    send(c, l.id, Commit{epoch_, commit});
  }
}

// Whether this comes from the leader that this node follows, in the epoch that was promised to it.
bool Zab::heard_from_leader(Context& c, NodeId from, Epoch epoch) {
  const bool promised = accepted_.leader == from && accepted_.epoch == epoch && !epoch.none();
  if (state_ != ServerState::following || from != follows_ || !promised) return false;
  leader_heard_ = c.env.now;
  waited_again_ = false;
  return true;
}

// The same may come more than once: what is there is skipped.
void Zab::take_proposals(Context& c, Index behind, std::vector<Entry>& entries, Index commit) {
  const Zxid last = history_.last();
  if (behind > last.index) return acknowledge(c, true);
  const auto known = std::min<std::size_t>(last.index - behind, entries.size());
  entries.erase(entries.begin(), entries.begin() + static_cast<std::ptrdiff_t>(known));
  if (!well_formed(last, entries, accepted_.epoch) || !accept(c, std::move(entries))) return;
  acknowledge(c);
  hear_commit(c, commit);
}

void Zab::acknowledge(Context& c, bool missing) {
  const Ticket durable = flush(c);
  const bool current = current_epoch_ == accepted_.epoch;
  send(c, follows_, Ack{accepted_.epoch, history_.last().index, current, missing}, durable);
}

void Zab::hear_commit(Context& c, Index commit) {
  if (in_step_) set_commit(c, std::min(commit, history_.last().index));
}

void Zab::on(Context& c, NodeId from, Propose& m) {
  if (heard_from_leader(c, from, m.epoch) && in_step_) take_proposals(c, m.behind, m.entries, m.commit);
}

void Zab::on(Context& c, NodeId from, const Commit& m) {
  if (heard_from_leader(c, from, m.epoch)) hear_commit(c, m.index);
}

}  // namespace quorate::zab
