// Linearizable reads without a slot: the leader notes what may have been chosen, and serves the read when a
// quorum has confirmed that it still leads, or at once under its lease (Paxos Made Live §5.2). A follower
// asks its leader for the index. Many reads share one question.
#include <utility>

#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

void MultiPaxos::ask(Context& c, replicated_log::ReadBarrier& request) {
  if (leader_ == settings_.self) {
    if (rounds_.own_reads() >= options_.max_reads) return refuse(c, request.id, Refusal::busy);
    return admit_read(c, NodeId(), request.id, request.mode);
  }
  if (leader_.none()) return refuse(c, request.id, Refusal::no_leader);
  if (forwarded_.reads.size() >= options_.max_reads) return refuse(c, request.id, Refusal::busy);
  forwarded_.add(request, c.env.now, settings_);
  if (forwarded_.due()) forward_reads(c);
}

void MultiPaxos::on(Context& c, NodeId from, const ReadIndex& m) {
  if (leader_ != settings_.self) return send(c, from, ReadIndexReply{m.id, false, Index()});
  admit_read(c, from, m.id, m.mode);
}

void MultiPaxos::admit_read(Context& c, NodeId from, std::uint64_t id, replicated_log::ReadMode mode) {
  if (mode == replicated_log::ReadMode::lease && lease_valid(c.env.now)) {
    ReadsAsked alone;
    alone.add(from, id);
    return answer_reads(c, alone, read_index());
  }
  rounds_.ask(from, id);
  start_read_round(c);
}

// The index is noted and a heartbeat sent after that; reads that come while one is out share the next.
void MultiPaxos::start_read_round(Context& c) {
  if (!rounds_.reads_out() && all_proposed()) heartbeat(c);
}

// A quorum answered that very heartbeat or a later one, in this ballot: when it was sent no later proposer
// had got through phase 1.
void MultiPaxos::confirm_reads(Context& c) {
  if (!rounds_.reads_out()) return;
  const auto confirmed =
      quorum::agreed_by(quorums_.phase2, voters_, std::uint64_t{0}, [&](NodeId id) -> std::uint64_t {
        if (id == settings_.self) return rounds_.latest();
        const Peer* peer = find(id);
        return peer == nullptr ? 0 : peer->acked_round;
      });
  while (const auto ready = rounds_.take_ready(confirmed)) answer_reads(c, ready->reads, ready->index);
  if (rounds_.reads_wait()) start_read_round(c);
}

void MultiPaxos::answer_reads(Context& c, const ReadsAsked& reads, Index index) {
  for (const auto& [node, id] : reads.others) send(c, node, ReadIndexReply{id, true, index});
  if (!reads.own.empty()) c.out.emit(replicated_log::ReadReady{reads.own, index});
}

// An acceptor that answered a heartbeat refuses other proposers for an election timeout, so none of them gets
// through phase 1.
bool MultiPaxos::lease_valid(Instant now) const {
  if (transfer_ || lease_given_up_ || !all_proposed()) return false;
  const Instant sent = quorum::agreed_by(quorums_.phase2, voters_, Instant::min(), [&](NodeId id) {
    if (id == settings_.self) return now;
    const Peer* peer = find(id);
    return peer == nullptr ? Instant::min() : peer->acked_sent;
  });
  return now < leading::end_of_lease(sent, settings_);
}

// The leadership, or the leader, that these waited for is gone. Nothing happened: they may be asked again.
void MultiPaxos::fail_reads(Context& c) {
  const Refusal reason = not_here();
  for (const auto& reads : rounds_.take_all()) {
    for (const auto id : reads.own) refuse(c, id, reason);
    for (const auto& [node, id] : reads.others) send(c, node, ReadIndexReply{id, false, Index()});
  }
  for (const auto id : forwarded_.all()) refuse(c, id, reason);
}

void MultiPaxos::forward_reads(Context& c) {
  const auto mode = forwarded_.send();
  send(c, leader_, ReadIndex{forwarded_.request, mode});
  c.out.set_timer(read_timer, c.env.now + leading::ForwardedReads::retry(settings_));
}

void MultiPaxos::on(Context& c, NodeId from, const ReadIndexReply& m) {
  if (from != leader_ || !forwarded_.was_sent(m.id)) return;
  auto ready = forwarded_.answered(m.id);
  if (!m.success) {
    for (const auto id : ready) refuse(c, id, Refusal::no_leader);
  } else if (!ready.empty()) {
    c.out.emit(replicated_log::ReadReady{std::move(ready), m.index});
  }
  if (forwarded_.due()) forward_reads(c);
}

void MultiPaxos::read_timer_fired(Context& c) {
  for (const auto id : forwarded_.overdue(c.env.now)) refuse(c, id, Refusal::no_leader);
  if (!forwarded_.reads.empty() && !leader_.none()) forward_reads(c);
}

}  // namespace quorate::multi_paxos
