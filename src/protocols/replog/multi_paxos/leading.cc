// Phase 2, the proposer's side (Paxos Made Simple §3; the commander of Paxos Made Moderately Complex §2.4):
// many slots under way at once, each chosen by its own quorum, executed in order.
#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

Peer* MultiPaxos::find(NodeId id) {
  const auto it = std::ranges::find(peers_, id, &Peer::id);
  return it == peers_.end() ? nullptr : &*it;
}

const Peer* MultiPaxos::find(NodeId id) const {
  const auto it = std::ranges::find(peers_, id, &Peer::id);
  return it == peers_.end() ? nullptr : &*it;
}

void MultiPaxos::ask(Context& c, replicated_log::Propose& request) {
  if (leader_ != settings_.self) return refuse(c, request.id, not_here());
  if (request.payloads.empty()) return refuse(c, request.id, Refusal::invalid);
  if (transfer_) return refuse(c, request.id, Refusal::busy);
  std::size_t bytes = 0;
  for (const auto& payload : request.payloads) bytes += payload.size() + 32;
  if (open_bytes_ != 0 && open_bytes_ + bytes > options_.max_open_bytes)
    return refuse(c, request.id, Refusal::busy);
  open_bytes_ += bytes;
  for (auto& payload : request.payloads) queue_.push_back({0, EntryKind::payload, std::move(payload)});
  queue_.back().id = request.id;
  pump(c);
}

// Proposes all that can be. First what earlier ballots may have chosen, then what clients wait for. Behind a
// change of members the next configuration decides: its acceptors must have promised, and nothing is proposed
// before the change itself is decided (the stopping command of Lamport, Malkhi, Zhou, Reconfiguring a State
// Machine, 2010).
void MultiPaxos::pump(Context& c) {
  if (phase_ != Phase::leading || stop_ > acceptor_.decided()) return;
  if (!prepared()) return;
  std::vector<Entry> values;
  while (auto value = next_value()) {
    next_ = value->index.next();
    const bool stops = value->kind == EntryKind::membership;
    values.push_back(std::move(*value));
    if (!stops) continue;
    stop_ = values.back().index;
    break;
  }
  if (!values.empty()) propose(c, std::move(values));
  // From here on it leads as far as others are concerned: it knows all that may have been chosen.
  if (leader_ != settings_.self && all_proposed()) set_leader(c, settings_.self);
}

// Paxos Made Simple §3: the value that was reported of a slot is proposed again; a slot in front of one of
// which nobody in the quorum knows anything gets a no-op.
std::optional<Entry> MultiPaxos::next_value() {
  if (!reported_.empty()) {
    taken_over_ = next_;
    const auto reported = reported_.begin();
    Entry value{ballot_.round, next_, EntryKind::noop, {}};
    if (reported->first == next_) {
      value = std::move(reported->second.value);
      reported_.erase(reported);
    }
    open_bytes_ += cost(value);
    return value;
  }
  if (queue_.empty()) return std::nullopt;
  Waiting waiting = std::move(queue_.front());
  queue_.pop_front();
  if (waiting.id != 0) proposals_.push_back({waiting.id, next_});
  return Entry{ballot_.round, next_, waiting.kind, std::move(waiting.payload)};
}

bool MultiPaxos::all_proposed() const {
  return phase_ == Phase::leading && reported_.empty() && stop_ <= acceptor_.decided() && prepared();
}

// The own write and the messages leave together: disks work in parallel. The own vote counts when Persisted
// says so.
void MultiPaxos::propose(Context& c, std::vector<Entry> values) {
  const Index last = values.back().index;
  notice_stop(c, values);
  (void)acceptor_.accept(
      std::move(values));  // the first slot is the one behind its log, or in it: there is room
  own_votes_.push_back({flush(c), last});
  for (auto& peer : peers_) push(c, peer);
}

// Sends what the flow control allows, in the order of the slots.
void MultiPaxos::push(Context& c, Peer& peer) {
  for (;;) {
    peer.next = std::max(peer.next, peer.accepted.after(peer.next));
    if (peer.next <= acceptor_.base()) peer.next = acceptor_.decided().next();  // it must ask for what is cut
    const std::size_t most = peer.probing ? 1 : settings_.max_inflight;
    if (peer.next >= next_ || peer.inflight.size() >= most) return;
    const Packed& packed = pack(c, peer.next);
    peer.next = packed.end.next();
    peer.inflight.push_back(packed.end);
    peer.decided_told = std::max(peer.decided_told, packed.decided);
    c.out.send_encoded(peer.id, packed.message);
  }
}

const MultiPaxos::Packed& MultiPaxos::pack(Context& c, Index first) const {
  const Index decided = acceptor_.decided();
  Packed& packed = c.packed;
  const bool same = !packed.message.empty() && packed.ballot == ballot_ && packed.first == first &&
                    packed.next == next_ && packed.decided == std::min(decided, packed.end);
  if (same) return packed;
  Accept accept{ballot_, acceptor_.values(first, next_.prev(), settings_.max_batch_bytes), Index()};
  const Index end = accept.values.back().index;
  accept.decided = std::min(decided, end);
  packed = {ballot_, first, next_, end, accept.decided, {}};
  packed.message = codec::encode(Message(std::move(accept)));
  return packed;
}

void MultiPaxos::on(Context& c, NodeId from, const Accepted& m) {
  Peer* peer = find(from);
  const bool sane = !m.first.none() && m.first <= m.last && m.last < next_;
  if (phase_ != Phase::leading || m.ballot != ballot_ || peer == nullptr || !sane) return;
  peer->heard = c.env.now;
  peer->forgiven = peer->probing = false;
  peer->accepted.add(m.first, m.last);
  while (!peer->inflight.empty() && peer->inflight.front() <= m.last) peer->inflight.pop_front();
  advance(c);
  peer = find(from);  // a change of members may have been decided
  if (peer != nullptr) push(c, *peer);
}

// A slot is decided when a quorum of the acceptors of its configuration has accepted it in this very ballot
// (Paxos Made Simple §2.2, §2.3).
Index MultiPaxos::chosen_upto() const {
  const auto accepted = [&](NodeId id) -> const Acceptance* {
    if (id == settings_.self) return &own_accepted_;
    const Peer* peer = find(id);
    return peer == nullptr ? nullptr : &peer->accepted;
  };
  Index upto = quorum::agreed_by(quorums_.phase2, voters_, Index(), [&](NodeId id) {
    const auto* slots = accepted(id);
    return slots == nullptr ? Index() : slots->upto();
  });
  upto = std::max(upto, acceptor_.decided());
  // Behind gaps: of each slot another quorum may have accepted it.
  while (upto.next() < next_ &&
         std::ranges::any_of(peers_, [](const Peer& p) { return p.accepted.gaps(); })) {
    const auto count = std::ranges::count_if(voters_, [&](NodeId id) {
      const auto* slots = accepted(id);
      return slots != nullptr && slots->covers(upto.next());
    });
    if (static_cast<std::size_t>(count) < quorums_.phase2) break;
    ++upto;
  }
  return upto;
}

void MultiPaxos::advance(Context& c) {
  const Index upto = chosen_upto();
  if (upto <= acceptor_.decided()) return;
  back_off_ -= std::min(back_off_, settings_.round_trip / 4);
  acceptor_.told(upto);
  own_accepted_.settled(upto);
  decided_more(c);
  if (phase_ != Phase::leading) return;
  pump(c);
  tell_decided(c);
  if (rounds_.reads_wait()) start_read_round(c);
}

// Those to whom no Accept brings it.
void MultiPaxos::tell_decided(Context& c) {
  for (auto& peer : peers_) {
    const Index decided = std::min(acceptor_.decided(), peer.next.prev());
    if (decided <= peer.decided_told) continue;
    peer.decided_told = decided;
    send(c, peer.id, Decided{ballot_, decided});
  }
}

}  // namespace quorate::multi_paxos
