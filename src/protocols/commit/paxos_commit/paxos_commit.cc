#include "commit/paxos_commit/paxos_commit.h"

#include <algorithm>
#include <utility>

#include "core/alternatives.h"
#include "core/codec.h"

namespace quorate::paxos_commit {
namespace {

constexpr TimerId paxos_commit_timer{1};
constexpr const char* instances_prefix = "instances/";
constexpr std::uint64_t lives = std::uint64_t{1} << 20U;  // that a round tells apart

RecordKey instances_key(const TransactionId& id) { return instances_prefix + to_string(id); }

Value* find(std::vector<Value>& values, NodeId manager) {
  const auto at = std::ranges::find(values, manager, &Value::manager);
  return at == values.end() ? nullptr : &*at;
}

}  // namespace

using Managers = commit::ResourceManager;

PaxosCommit::PaxosCommit(atomic_commit::Settings settings, const Recovered& recovered)
    : settings_(std::move(settings)),
      parts_(recovered),
      numbers_(recovered, settings_.self),
      post_(settings_.self) {
  std::ranges::sort(settings_.members);
  const std::size_t all = settings_.members.size();
  const std::size_t wanted = std::min(2 * settings_.faulty + 1, all - (all + 1) % 2);
  acceptors_.assign(settings_.members.begin(),
                    settings_.members.begin() + static_cast<std::ptrdiff_t>(wanted));
  for (const auto& [key, value] : recovered.records) {
    if (!key.starts_with(instances_prefix)) continue;
    if (auto instances = codec::decode<Instances>(value)) instances_[instances->id] = std::move(*instances);
  }
}

void PaxosCommit::start(Env& env, Out& out) {
  numbers_.start(out);
  parts_.start(env, out);
  arm(env, out);
}

void PaxosCommit::step(Env& env, const Input<Message, Request>& input, Out& out) {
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
    } else if (const auto* said = std::get_if<atomic_commit::Vote>(&request)) {
      const auto* part = parts_.vote(*said, out);
      // A no is kept as a yes is: in ballot 0 a manager has one value, whatever crashes.
      vote(said->id, part != nullptr, part != nullptr ? part->durable : parts_.refuse(said->id, out), out);
    } else {
      const TransactionId& id = std::get<atomic_commit::Done>(request).id;
      const auto done = parts_.done(id, out);
      if (done && done->second) post_.send(id.coordinator, Finished{id}, out, done->first);
    }
  }
  hear_self(env, out);
  arm(env, out);
}

// ------------------------------------------------------------------------------------------------ leader

void PaxosCommit::begin(Env& env, const atomic_commit::Begin& begin, Out& out) {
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
    post_.send(part.node, Prepare{id, open.nodes, part.work, settled}, out, numbers_.durable());
}

// Committed when each instance chose Prepared, aborted as soon as one chose Aborted: a majority accepted it
// in one ballot.
void PaxosCommit::on(Env& env, NodeId from, const Accepted& m, Out& out) {
  const auto at = open_.find(m.id);
  if (at == open_.end()) return;
  Open& open = at->second;
  const bool counts = open.phase == Open::Phase::voting ? m.ballot.none() : open.phase == Open::Phase::phase2;
  if (!counts || m.ballot != open.ballot) return;
  for (const Value& value : m.values) {
    open.values[value.manager] = value;
    auto& by = open.accepted[{value.manager, value.prepared}];
    by.insert(from);
    if (by.size() >= majority() && !value.prepared) return decide(env, m.id, open, false, out);
  }
  const auto chosen = [&](NodeId node) {
    const auto by = open.accepted.find({node, true});
    return by != open.accepted.end() && by->second.size() >= majority();
  };
  if (std::ranges::all_of(open.nodes, chosen)) decide(env, m.id, open, true, out);
}

// Phase 1 of a ballot above all that were seen, for all instances of the transaction at once.
void PaxosCommit::lead(Env& env, const TransactionId& id, std::vector<NodeId> nodes, Out& out) {
  Open& open = open_[id];
  const auto tag = open.tag;
  highest_round_ = (highest_round_ / lives + 1) * lives + numbers_.next().life % lives;
  open = {.phase = Open::Phase::phase1,
          .nodes = std::move(nodes),
          .tag = tag,
          .since = env.now + env.rng.between(Duration(0), settings_.round_trip * 4),
          .ballot = {highest_round_, settings_.self},
          .accepted = {},
          .values = {},
          .promised = {},
          .finished = {}};
  post_.send(acceptors_, Phase1a{id, open.ballot}, out, numbers_.durable());
}

void PaxosCommit::on(Env& env, NodeId from, const Phase1b& m, Out& out) {
  const auto at = open_.find(m.id);
  if (at == open_.end() || at->second.phase != Open::Phase::phase1 || at->second.ballot != m.ballot) return;
  Open& open = at->second;
  for (const Value& value : m.values) {
    const auto [known, fresh] = open.values.emplace(value.manager, value);
    if (!fresh && known->second.ballot < value.ballot) known->second = value;
  }
  open.promised.insert(from);
  if (open.promised.size() < majority()) return;
  std::vector<Value> values;  // free instances are proposed Aborted: their managers may never vote
  for (const NodeId node : open.nodes) {
    const auto known = open.values.find(node);
    values.push_back({node, open.ballot, known != open.values.end() && known->second.prepared});
  }
  open.phase = Open::Phase::phase2;
  open.since = env.now;
  open.values.clear();
  post_.send(acceptors_, Phase2a{m.id, open.ballot, std::move(values)}, out);
}

void PaxosCommit::on(Env& /*env*/, NodeId /*from*/, const Nack& m, Out& /*out*/) {
  highest_round_ = std::max(highest_round_, m.promised.round);
}

void PaxosCommit::decide(Env& env, const TransactionId& id, Open& open, bool commit, Out& out) {
  if (open.tag) out.emit(atomic_commit::Ended{*std::exchange(open.tag, std::nullopt), commit});
  const bool acceptors_tell = commit && open.phase == Open::Phase::voting && votes_are("faster");
  for (const NodeId node : open.nodes) {
    if (!acceptors_tell || node == settings_.self) post_.send(node, Decision{id, commit}, out);
  }
  // Its own commits are remembered until all have finished: `settled` rests on it.
  if (!commit || id.coordinator != settings_.self || id.life != numbers_.next().life || open.nodes.empty())
    return void(open_.erase(id));
  open.phase = Open::Phase::committed;
  open.since = env.now;
}

void PaxosCommit::on(Env& /*env*/, NodeId from, const Finished& m, Out& /*out*/) {
  const auto at = open_.find(m.id);
  if (at == open_.end() || at->second.phase != Open::Phase::committed) return;
  at->second.finished.insert(from);
  if (at->second.finished.size() == at->second.nodes.size()) open_.erase(at);
}

// ---------------------------------------------------------------------------------------------- acceptor

Ticket PaxosCommit::store(const Instances& instances, Out& out) {
  // Votes are forgotten in one write with the note that they are settled: a blank acceptor would count.
  std::vector<Write> writes = parts_.take_lazy();
  std::ranges::move(std::exchange(lazy_, {}), std::back_inserter(writes));
  writes.push_back(PutRecord{instances_key(instances.id), codec::encode(instances)});
  return out.persist(std::move(writes));
}

void PaxosCommit::forget_settled(const Vote& m) {
  parts_.settled({m.id.coordinator, m.id.life, m.settled});
  const TransactionId upto{m.id.coordinator, m.id.life, m.settled};
  const auto first = instances_.lower_bound({m.id.coordinator, m.id.life, 0});
  const auto last = instances_.lower_bound(upto);
  for (auto at = first; at != last && first != instances_.end(); ++at)
    lazy_.push_back(PutRecord{instances_key(at->first), {}});
  instances_.erase(first, last);
}

void PaxosCommit::on(Env& /*env*/, NodeId from, const Vote& m, Out& out) {
  forget_settled(m);
  if (parts_.is_settled(m.id)) return;
  Instances& of = instances_.try_emplace(m.id, Instances{m.id, {}, {}}).first->second;
  const Value* known = find(of.values, from);
  if (known == nullptr && !of.promised.none()) return;  // ballot 0 is over
  if (known == nullptr) of.values.push_back({from, {}, m.prepared});
  const Value value = *find(of.values, from);
  if (!value.ballot.none()) return;
  post_.send(m.id.coordinator, Accepted{m.id, {}, {value}}, out, store(of, out));
}

// Of what is settled only an aborted transaction can be asked for: its votes may be gone.
void PaxosCommit::on(Env& /*env*/, NodeId from, const Phase1a& m, Out& out) {
  if (parts_.is_settled(m.id)) return post_.send(from, Decision{m.id, false}, out);
  Instances& of = instances_.try_emplace(m.id, Instances{m.id, {}, {}}).first->second;
  if (m.ballot < of.promised) return post_.send(from, Nack{m.id, of.promised}, out);
  of.promised = m.ballot;
  post_.send(from, Phase1b{m.id, m.ballot, of.values}, out, store(of, out));
}

void PaxosCommit::on(Env& /*env*/, NodeId from, const Phase2a& m, Out& out) {
  if (std::ranges::any_of(m.values, [&](const Value& value) { return value.ballot != m.ballot; })) return;
  if (parts_.is_settled(m.id)) return post_.send(from, Decision{m.id, false}, out);
  Instances& of = instances_.try_emplace(m.id, Instances{m.id, {}, {}}).first->second;
  if (m.ballot < of.promised) return post_.send(from, Nack{m.id, of.promised}, out);
  of.promised = m.ballot;
  of.values = m.values;
  post_.send(from, Accepted{m.id, m.ballot, of.values}, out, store(of, out));
}

// -------------------------------------------------------------------------------------- resource manager

void PaxosCommit::on(Env& env, NodeId from, const Prepare& m, Out& out) {
  if (from != m.id.coordinator) return;
  parts_.settled({from, m.id.life, m.settled});
  if (parts_.over(m.id) || parts_.find(m.id) != nullptr) return;
  if (parts_.refused(m.id)) return vote(m.id, false, {}, out);
  parts_.ask(env, m.id, m.nodes, m.work, out);
}

void PaxosCommit::vote(const TransactionId& id, bool prepared, Ticket after, Out& out) {
  if (prepared && send_for_bundle(id, after, out)) return;
  post_.send(acceptors_, Vote{id, prepared, parts_.settled_upto(id)}, out, after);
}

void PaxosCommit::on(Env& env, NodeId /*from*/, const Decision& m, Out& out) {
  parts_.decide(m.id, m.commit, out);
  if (const auto* part = parts_.find(m.id); part == nullptr && m.commit && parts_.over(m.id))
    post_.send(m.id.coordinator, Finished{m.id}, out, parts_.confirmed(m.id));  // the first one was lost
  const auto at = open_.find(m.id);
  if (at != open_.end() && at->second.phase != Open::Phase::committed)
    decide(env, m.id, at->second, m.commit, out);
}

// -------------------------------------------------------------------------------------------------- time

void PaxosCommit::tick(Env& env, Out& out) {
  const Duration patience = settings_.round_trip * 4;
  std::vector<TransactionId> late;
  for (const auto& [id, open] : open_) {
    if (env.now >= open.since + patience) late.push_back(id);
  }
  for (const TransactionId& id : late) {
    Open& open = open_[id];
    if (open.phase == Open::Phase::committed) {
      open.since = env.now;
      for (const NodeId node : open.nodes) {
        if (!open.finished.contains(node)) post_.send(node, Decision{id, true}, out);
      }
    } else {
      lead(env, id, std::vector(open.nodes), out);
    }
  }
  for (auto& [id, part] : parts_.parts()) {
    if (part.committed || part.phase != Managers::Phase::promised || env.now < part.since + patience)
      continue;
    part.since = env.now;
    vote(id, true, part.durable, out);
    // Its leader may be gone: anybody can take its place, and by chance it is mostly one at a time.
    if (!open_.contains(id) && env.rng.chance(0.3)) lead(env, id, part.promised.nodes, out);
  }
}

void PaxosCommit::arm(Env& env, Out& out) {
  if (ticking_ || (open_.empty() && parts_.parts().empty())) return;
  ticking_ = true;
  out.set_timer(paxos_commit_timer, env.now + settings_.round_trip * 2);
}

void PaxosCommit::hear_self(Env& env, Out& out) {
  post_.deliver([&](const Message& message) {
    with_alternative(message, [&](const auto& m) { on(env, settings_.self, m, out); });
  });
}

std::optional<std::string> PaxosCommit::check_invariants() const {
  for (const auto& [id, of] : instances_) {
    for (const Value& value : of.values) {
      if (of.promised < value.ballot) return "a value of " + to_string(id) + " is accepted above the promise";
    }
  }
  for (const auto& [id, open] : open_) {
    if (open.phase == Open::Phase::voting && !open.ballot.none())
      return to_string(id) + " awaits votes outside of ballot 0";
    if (open.phase == Open::Phase::phase2 && open.promised.size() < majority())
      return to_string(id) + " is proposed without the promises of a majority";
    if (open.phase == Open::Phase::committed && (open.tag || id.coordinator != settings_.self))
      return to_string(id) + " is remembered by another, or its client was not told";
  }
  return parts_.check_invariants();
}

std::string PaxosCommit::describe() const {
  return "leads=" + std::to_string(open_.size()) + " accepts_for=" + std::to_string(instances_.size()) + " " +
         parts_.describe();
}

std::unique_ptr<atomic_commit::Protocol> make_paxos_commit(const atomic_commit::Settings& settings,
                                                           Recovered recovered) {
  return std::make_unique<Erased<PaxosCommit>>(std::in_place, settings, recovered);
}

}  // namespace quorate::paxos_commit
