// Linearizable reads. They take no transaction: the leader notes what is committed, and sends a ping behind
// that; when a quorum sent it back, no later epoch had begun by then. Other nodes ask the leader (SYNC).
//
// Under its lease the leader answers at once. Who sends a ping back accepts no epoch of another leader for an
// election time-out of its own clock, from a moment that is not before the ping was sent. Each later epoch
// needs the promise of a quorum, and so of one of these. So until that long after a quorum's latest ping was
// sent, less what clocks differ in speed, there is no other leader; and whoever resigns serves no read.
#include <utility>

#include "replog/zab/zab.h"

namespace quorate::zab {

void Zab::ask(Context& c, replicated_log::ReadBarrier& request) {
  if (in_office()) {
    if (rounds_.own_reads() >= options_.max_reads) return refuse(c, request.id, Refusal::busy);
    return admit(c, NodeId(), request.id, request.mode);
  }
  if (leader_.none()) return refuse(c, request.id, Refusal::no_leader);
  if (forwarded_.reads.size() >= options_.max_reads) return refuse(c, request.id, Refusal::busy);
  forwarded_.add(request, c.env.now, settings_);
  if (forwarded_.due()) forward_reads(c);
}

void Zab::on(Context& c, NodeId from, const Sync& m) {
  if (!in_office()) return send(c, from, SyncReply{m.id, false, Index()});
  admit(c, from, m.id, m.mode);
}

void Zab::admit(Context& c, NodeId from, std::uint64_t id, replicated_log::ReadMode mode) {
  if (mode == replicated_log::ReadMode::lease && lease_valid(c.env.now)) {
    leading::ReadsAsked alone;
    alone.add(from, id);
    return answer(c, alone, commit_);
  }
  rounds_.ask(from, id);
  begin_read_round(c);
}

// Reads that come while a round is out share the next one.
void Zab::begin_read_round(Context& c) {
  if (rounds_.reads_out()) return;
  ping(c);
  confirm_reads(c);
}

void Zab::confirm_reads(Context& c) {
  if (!rounds_.reads_out()) return;
  const auto confirmed = agreed<std::uint64_t>([&](NodeId id) {
    const Learner* l = learner(id);
    return id == settings_.self ? rounds_.latest() : l != nullptr ? l->acked_round : 0;
  });
  while (const auto ready = rounds_.take_ready(confirmed)) answer(c, ready->reads, ready->index);
  if (rounds_.reads_wait()) begin_read_round(c);
}

void Zab::answer(Context& c, const leading::ReadsAsked& reads, Index index) const {
  for (const auto& [node, id] : reads.others) c.out.send(node, Message(SyncReply{id, true, index}));
  if (!reads.own.empty()) c.out.emit(replicated_log::ReadReady{reads.own, index});
}

bool Zab::lease_valid(Instant now) const {
  if (!in_office()) return false;
  const Instant sent = agreed<Instant>([&](NodeId id) {
    const Learner* l = learner(id);
    return id == settings_.self ? now : l != nullptr ? l->acked_sent : Instant::min();
  });
  return now < leading::end_of_lease(sent, settings_);
}

// The leadership, or the leader, that these waited for is gone. Nothing happened: they may be asked again.
void Zab::fail_reads(Context& c) {
  const Refusal reason = leader_ ? Refusal::not_leader : Refusal::no_leader;
  for (const auto& reads : rounds_.take_all()) {
    for (const auto id : reads.own) refuse(c, id, reason);
    for (const auto& [node, id] : reads.others) send(c, node, SyncReply{id, false, Index()});
  }
  for (const auto id : forwarded_.all()) refuse(c, id, reason);
}

void Zab::forward_reads(Context& c) {
  const auto mode = forwarded_.send();
  send(c, leader_, Sync{forwarded_.request, mode});
  c.out.set_timer(read_timer, c.env.now + leading::ForwardedReads::retry(settings_));
}

void Zab::on(Context& c, NodeId from, const SyncReply& m) {
  if (from != leader_ || !forwarded_.was_sent(m.id)) return;
  auto ready = forwarded_.answered(m.id);
  if (!m.success) {
    for (const auto id : ready) refuse(c, id, Refusal::no_leader);
  } else if (!ready.empty()) {
    c.out.emit(replicated_log::ReadReady{std::move(ready), m.index});
  }
  if (forwarded_.due()) forward_reads(c);
}

void Zab::read_due(Context& c) {
  for (const auto id : forwarded_.overdue(c.env.now)) refuse(c, id, Refusal::no_leader);
  if (!forwarded_.reads.empty() && !leader_.none()) forward_reads(c);
}

}  // namespace quorate::zab
