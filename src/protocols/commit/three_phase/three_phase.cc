#include "commit/three_phase/three_phase.h"

#include <algorithm>

#include "core/alternatives.h"
#include "core/codec.h"

namespace quorate::three_phase {
namespace {

constexpr TimerId three_phase_timer{1};
constexpr std::uint64_t begins_between_reminders = 64;

RecordKey pre_committed_key(const TransactionId& id) { return "pre_committed/" + to_string(id); }

}  // namespace

using RmPhase = commit::ResourceManager::Phase;

ThreePhase::ThreePhase(atomic_commit::Settings settings, const Recovered& recovered)
    : settings_(std::move(settings)),
      parts_(recovered),
      numbers_(recovered, settings_.self),
      post_(settings_.self) {
  for (const auto& [id, part] : parts_.parts())
    mine_[id] = {recovered.records.contains(pre_committed_key(id)), true};
}

void ThreePhase::start(Env& env, Out& out) {
  numbers_.start(out);
  parts_.start(env, out);
  for (auto& [id, part] : parts_.parts()) post_.send(part.promised.nodes, StateRequest{id}, out);
  hear_self(env, out);
  arm(env, out);
}

void ThreePhase::step(Env& env, const Input<Message, Request>& input, Out& out) {
  if (const auto* received = std::get_if<Receive<Message>>(&input)) {
    with_alternative(received->message, [&](const auto& m) { on(env, received->from, m, out); });
  } else if (std::holds_alternative<TimerFired>(input)) {
    ticking_ = false;
    tick(env, out);
  } else if (const auto* persisted = std::get_if<Persisted>(&input)) {
    post_.persisted(persisted->upto);
  } else {
    const auto& request = std::get<Ask<Request>>(input).request;
    if (const auto* wanted = std::get_if<atomic_commit::Begin>(&request)) {
      begin(env, *wanted, out);
    } else if (const auto* vote = std::get_if<atomic_commit::Vote>(&request)) {
      const auto* part = parts_.vote(*vote, out);
      // Whoever asked meanwhile was told that this node aborts, and rests on it.
      const bool yes = part != nullptr && part->committed.value_or(true);
      post_.send(vote->id.coordinator, Vote{vote->id, yes}, out, part != nullptr ? part->durable : Ticket());
    } else {
      const TransactionId& id = std::get<atomic_commit::Done>(request).id;
      if (const auto done = parts_.done(id, out)) {
        if (mine_[id].pre_committed) (void)out.persist({PutRecord{pre_committed_key(id), {}}});
        mine_.erase(id);
        if (done->second) post_.send(id.coordinator, Finished{id}, out, done->first);
      }
    }
  }
  hear_self(env, out);
  arm(env, out);
}

// ------------------------------------------------------------------------------------------- coordinator

void ThreePhase::begin(Env& env, const atomic_commit::Begin& begin, Out& out) {
  if (numbers_.next().number % begins_between_reminders == 0 || open_.size() >= commit::most_open)
    remind(env, out);
  if (!commit::admits(begin, open_.size())) return out.emit(atomic_commit::Ended{begin.tag, false});
  const TransactionId id = numbers_.take();
  Open& open = open_[id];
  for (const auto& part : begin.parts) open.nodes.push_back(part.node);
  std::ranges::sort(open.nodes);
  open.tag = begin.tag;
  open.since = env.now;
  if (open.nodes.empty()) return decide(env, id, open, true, out);
  const std::uint64_t settled = open_.lower_bound({settings_.self, id.life, 0})->first.number;
  for (const auto& part : begin.parts)
    post_.send(part.node, CanCommit{id, open.nodes, part.work, settled}, out, numbers_.durable());
}

// A node that crashed may have lost its Finished. Only new transactions suffer from that, so they ask for it.
void ThreePhase::remind(Env& env, Out& out) {
  for (auto& [id, open] : open_) {
    if (open.phase != Open::Phase::committed || env.now < open.since + bound()) continue;
    open.since = env.now;
    for (const NodeId node : open.nodes) {
      if (!open.heard.contains(node)) post_.send(node, Decision{id, true}, out);
    }
  }
}

void ThreePhase::on(Env& env, NodeId from, const Vote& m, Out& out) {
  const auto at = open_.find(m.id);
  if (at == open_.end() || !at->second.awaits(Open::Phase::voting, from)) return;
  if (!m.yes) return decide(env, m.id, at->second, false, out);
  at->second.heard.insert(from);
  if (at->second.heard.size() == at->second.nodes.size()) pre_commit(env, m.id, at->second, out);
}

// All have promised, and are told so, before anybody commits.
void ThreePhase::pre_commit(Env& env, const TransactionId& id, Open& open, Out& out) {
  open.phase = Open::Phase::pre_committing;
  open.since = env.now;
  open.heard.clear();
  post_.send(open.nodes, PreCommit{id}, out);
}

void ThreePhase::on(Env& env, NodeId from, const Ack& m, Out& out) {
  const auto at = open_.find(m.id);
  if (at == open_.end() || !at->second.awaits(Open::Phase::pre_committing, from)) return;
  at->second.heard.insert(from);
  if (at->second.heard.size() == at->second.nodes.size()) decide(env, m.id, at->second, true, out);
}

void ThreePhase::decide(Env& env, const TransactionId& id, Open& open, bool commit, Out& out) {
  if (open.tag) out.emit(atomic_commit::Ended{*std::exchange(open.tag, std::nullopt), commit});
  post_.send(open.nodes, Decision{id, commit}, out);
  // Its own commits are remembered until all have finished: `settled` rests on it.
  if (!commit || id.coordinator != settings_.self || id.life != numbers_.next().life || open.nodes.empty())
    return void(open_.erase(id));
  open.phase = Open::Phase::committed;
  open.since = env.now;
  open.heard.clear();
}

void ThreePhase::on(Env& /*env*/, NodeId from, const Finished& m, Out& /*out*/) {
  const auto at = open_.find(m.id);
  if (at == open_.end() || !at->second.awaits(Open::Phase::committed, from)) return;
  at->second.heard.insert(from);
  if (at->second.heard.size() == at->second.nodes.size()) open_.erase(at);
}

// ------------------------------------------------------------------------------------------- participant

void ThreePhase::on(Env& env, NodeId from, const CanCommit& m, Out& out) {
  if (from != m.id.coordinator) return;
  parts_.settled({from, m.id.life, m.settled});
  if (parts_.over(m.id) || parts_.find(m.id) != nullptr) return;
  if (parts_.refused(m.id)) return post_.send(from, Vote{m.id, false}, out);
  parts_.ask(env, m.id, m.nodes, m.work, out);
}

void ThreePhase::on(Env& env, NodeId from, const PreCommit& m, Out& out) {
  auto* part = parts_.find(m.id);
  if (part == nullptr || part->phase != RmPhase::promised) return;
  part->since = env.now;
  Mine& mine = mine_[m.id];
  mine.recovering = false;  // somebody leads, and counts on this node
  mine.pre_committed = true;
  post_.send(from, Ack{m.id}, out, out.persist({PutRecord{pre_committed_key(m.id), Bytes::copy("1")}}));
}

void ThreePhase::on(Env& /*env*/, NodeId from, const Decision& m, Out& out) {
  if (m.commit && from == m.id.coordinator && parts_.committed(m.id))
    post_.send(from, Finished{m.id}, out, parts_.confirmed(m.id));
  parts_.decide(m.id, m.commit, out);
  if (const auto at = open_.find(m.id); at != open_.end() && at->second.phase == Open::Phase::asking)
    open_.erase(at);  // somebody else ended it
}

StateReport ThreePhase::state_of(const TransactionId& id) {
  const auto* part = parts_.find(id);
  if (part == nullptr) return {id, parts_.committed(id) ? State::committed : State::aborted, false};
  if (part->committed) return {id, *part->committed ? State::committed : State::aborted, false};
  if (part->phase == RmPhase::asked) return {id, State::aborted, false};
  const Mine& mine = mine_[id];
  return {id, mine.pre_committed ? State::pre_committed : State::uncertain, mine.recovering};
}

void ThreePhase::on(Env& env, NodeId from, const StateRequest& m, Out& out) {
  auto* part = parts_.find(m.id);
  // Who is asked before it voted never will: the asker counts on that.
  if (part != nullptr && part->phase == RmPhase::asked) parts_.decide(m.id, false, out);
  if (part != nullptr) part->since = env.now;
  Ticket after = part != nullptr ? part->durable : parts_.confirmed(m.id);
  if (part == nullptr && !parts_.over(m.id) && !parts_.refused(m.id)) after = parts_.refuse(m.id, out);
  post_.send(from, state_of(m.id), out, after);
}

void ThreePhase::on(Env& env, NodeId from, const StateReport& m, Out& out) {
  if (m.state == State::committed || (m.state == State::aborted && !m.recovering)) {
    parts_.decide(m.id, m.state == State::committed, out);  // that is all who comes back needs
  }
  const auto at = open_.find(m.id);
  if (at == open_.end() || !at->second.awaits(Open::Phase::asking, from)) return;
  at->second.states[from] = m;
  if (at->second.states.size() == at->second.nodes.size()) terminate(env, m.id, at->second, out);
}

// ---------------------------------------------------------------------------------- without a coordinator

void ThreePhase::take_over(Env& env, const TransactionId& id, const std::vector<NodeId>& nodes, Out& out) {
  Open& open = open_[id];
  open = {
      .phase = Open::Phase::asking, .nodes = nodes, .tag = {}, .since = env.now, .heard = {}, .states = {}};
  post_.send(nodes, StateRequest{id}, out);
}

// The rules of termination. Those who crashed in between do not count, unless all are here: then what they
// have on their disks is all there ever was.
void ThreePhase::terminate(Env& env, const TransactionId& id, Open& open, Out& out) {
  const bool all = open.states.size() == open.nodes.size();
  const bool any = std::ranges::any_of(open.states, [](const auto& each) { return !each.second.recovering; });
  if (!any && !all) return take_over(env, id, std::vector(open.nodes), out);
  const auto some = [&](State state) {
    return std::ranges::any_of(open.states, [&](const auto& each) {
      return each.second.state == state && (!any || !each.second.recovering);
    });
  };
  if (some(State::committed)) return decide(env, id, open, true, out);
  if (some(State::aborted)) return decide(env, id, open, false, out);
  if (!some(State::pre_committed)) return decide(env, id, open, false, out);
  pre_commit(env, id, open, out);
}

void ThreePhase::tick(Env& env, Out& out) {
  std::vector<TransactionId> late;
  for (const auto& [id, open] : open_) {
    if (env.now >= open.since + bound()) late.push_back(id);
  }
  for (const TransactionId& id : late) {
    const auto at = open_.find(id);
    if (at == open_.end()) continue;
    Open& open = at->second;
    switch (open.phase) {
      case Open::Phase::voting: decide(env, id, open, false, out); break;
      case Open::Phase::asking: terminate(env, id, open, out); break;
      case Open::Phase::pre_committing: decide(env, id, open, true, out); break;  // who is silent has crashed
      case Open::Phase::committed: break;
    }
  }
  for (auto& [id, part] : parts_.parts()) {
    if (part.committed || part.phase != RmPhase::promised || open_.contains(id)) continue;
    // One after the other: who comes first has ended it before the next one's turn.
    const auto rank = std::ranges::find(part.promised.nodes, settings_.self) - part.promised.nodes.begin();
    if (env.now >= part.since + bound() * 2 + bound() * 3 * rank) {
      part.since = env.now;
      take_over(env, id, part.promised.nodes, out);
    }
  }
}

void ThreePhase::arm(Env& env, Out& out) {
  const bool idle = std::ranges::all_of(
      open_, [](const auto& each) { return each.second.phase == Open::Phase::committed; });
  if (ticking_ || (idle && parts_.parts().empty())) return;
  ticking_ = true;
  out.set_timer(three_phase_timer, env.now + settings_.round_trip / 4);
}

void ThreePhase::hear_self(Env& env, Out& out) {
  post_.deliver([&](const Message& message) {
    with_alternative(message, [&](const auto& m) { on(env, settings_.self, m, out); });
  });
}

std::optional<std::string> ThreePhase::check_invariants() const {
  for (const auto& [id, open] : open_) {
    if (open.phase == Open::Phase::voting && !open.tag)
      return to_string(id) + " is put to the vote by another";
    if (open.phase == Open::Phase::committed && (open.tag || id.coordinator != settings_.self))
      return to_string(id) + " is remembered by another, or its client was not told";
    if (open.heard.size() >= open.nodes.size() && !open.heard.empty())
      return to_string(id) + " waits though all have answered";
  }
  return parts_.check_invariants();
}

std::string ThreePhase::describe() const {
  return "leads=" + std::to_string(open_.size()) + " " + parts_.describe();
}

std::unique_ptr<atomic_commit::Protocol> make_three_phase(const atomic_commit::Settings& settings,
                                                          Recovered recovered) {
  return std::make_unique<Erased<ThreePhase>>(std::in_place, settings, recovered);
}

}  // namespace quorate::three_phase
