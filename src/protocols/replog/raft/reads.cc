// Linearizable reads: read-index (§6.4), leases (§6.4.1), and reads at followers, which ask the leader for
// the index (§6.4). Nothing here touches the log.
#include <algorithm>
#include <utility>

#include "replog/raft/raft.h"

namespace quorate::raft {

void Raft::ask(Context& c, replicated_log::ReadBarrier& request) {
  if (state_ == State::leader) {
    if (rounds_.own_reads() >= options_.max_reads) return refuse(c, request.id, Refusal::busy);
    return admit_read(c, NodeId(), request.id, request.mode);
  }
  if (leader_.none()) return refuse(c, request.id, Refusal::no_leader);
  if (forwarded_.reads.size() >= options_.max_reads) return refuse(c, request.id, Refusal::busy);
  forwarded_.add(request, c.env.now, settings_);
  if (forwarded_.due()) forward_reads(c);
}

void Raft::on(Context& c, NodeId from, const ReadIndex& m) {
  if (state_ != State::leader) return send(c, from, ReadIndexReply{m.id, false, Index()});
  admit_read(c, from, m.id, m.mode);
}

void Raft::admit_read(Context& c, NodeId from, std::uint64_t id, replicated_log::ReadMode mode) {
  if (mode == replicated_log::ReadMode::lease && lease_valid(c.env.now)) {
    leading::ReadsAsked alone;
    alone.add(from, id);
    return answer_reads(c, alone, std::max(commit_, lasting_));
  }
  rounds_.ask(from, id);
  start_read_round(c);
}

// §6.4: the commit index is noted and a round of heartbeats sent after that; reads that come while a round is
// out share the next one. Before an entry of the own term is committed the commit index may be behind (step
// 1).
void Raft::start_read_round(Context& c) {
  if (rounds_.reads_out() || !committed_in_term()) return;
  broadcast_heartbeat(c);
  confirm_reads(c);
}

// Step 3: a majority answered that very round, or a later one, of this term.
void Raft::confirm_reads(Context& c) {
  if (!rounds_.reads_out()) return;
  const auto confirmed = agreed<std::uint64_t>([&](NodeId id) {
    if (id == settings_.self) return rounds_.latest();
    const auto* p = progress(id);
    return p == nullptr ? 0 : p->acked_round;
  });
  while (const auto ready = rounds_.take_ready(confirmed)) answer_reads(c, ready->reads, ready->index);
  if (rounds_.reads_wait()) start_read_round(c);
}

void Raft::answer_reads(Context& c, const leading::ReadsAsked& reads, Index index) {
  for (const auto& [node, id] : reads.others) send(c, node, ReadIndexReply{id, true, index});
  if (!reads.own.empty()) c.out.emit(replicated_log::ReadReady{reads.own, index});
}

// §6.4.1: a follower that answered a heartbeat refuses votes for an election timeout.
bool Raft::lease_valid(Instant now) const {
  if (state_ != State::leader || transfer_ || lease_given_up_ || !committed_in_term()) return false;
  const Instant sent = agreed<Instant>([&](NodeId id) {
    if (id == settings_.self) return now;
    const auto* p = progress(id);
    return p == nullptr ? Instant::min() : p->acked_sent;
  });
  return now < leading::end_of_lease(sent, settings_);
}

// The leadership, or the leader, that these waited for is gone. Nothing happened: they may be asked again.
void Raft::fail_reads(Context& c) {
  const Refusal reason = leader_ ? Refusal::not_leader : Refusal::no_leader;
  for (const auto& reads : rounds_.take_all()) {
    for (const auto id : reads.own) refuse(c, id, reason);
    for (const auto& [node, id] : reads.others) send(c, node, ReadIndexReply{id, false, Index()});
  }
  for (const auto id : forwarded_.all()) refuse(c, id, reason);
}

void Raft::forward_reads(Context& c) {
  const auto mode = forwarded_.send();
  send(c, leader_, ReadIndex{forwarded_.request, mode});
  c.out.set_timer(read_timer, c.env.now + leading::ForwardedReads::retry(settings_));
}

void Raft::on(Context& c, NodeId from, const ReadIndexReply& m) {
  if (from != leader_ || !forwarded_.was_sent(m.id)) return;
  auto ready = forwarded_.answered(m.id);
  if (!m.success) {
    for (const auto id : ready) refuse(c, id, Refusal::no_leader);
  } else if (!ready.empty()) {
    c.out.emit(replicated_log::ReadReady{std::move(ready), m.index});
  }
  if (forwarded_.due()) forward_reads(c);
}

void Raft::read_timer_fired(Context& c) {
  for (const auto id : forwarded_.overdue(c.env.now)) refuse(c, id, Refusal::no_leader);
  if (!forwarded_.reads.empty() && !leader_.none()) forward_reads(c);
}

}  // namespace quorate::raft
