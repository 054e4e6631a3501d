#include "commit/two_phase/two_phase.h"

#include <algorithm>

#include "core/alternatives.h"
#include "core/codec.h"

namespace quorate::two_phase {
namespace {

constexpr TimerId tick_timer{1};
constexpr const char* decision_prefix = "decision/";

struct DecisionRecord {  // a commit that not all have confirmed
  TransactionId id;
  std::vector<NodeId> nodes;
};
BOOST_DESCRIBE_STRUCT(DecisionRecord, (), (id, nodes))

RecordKey decision_key(const TransactionId& id) { return decision_prefix + to_string(id); }

}  // namespace

TwoPhase::TwoPhase(atomic_commit::Settings settings, const Recovered& recovered)
    : settings_(std::move(settings)),
      parts_(recovered),
      numbers_(recovered, settings_.self),
      post_(settings_.self) {
  for (const auto& [key, value] : recovered.records) {
    if (!key.starts_with(decision_prefix)) continue;
    const auto decision = codec::decode<DecisionRecord>(value);
    if (!decision || decision->nodes.empty()) continue;
    Open& open = open_[decision->id];
    open.committed = true;
    open.waiting.insert(decision->nodes.begin(), decision->nodes.end());
  }
}

void TwoPhase::start(Env& env, Out& out) {
  numbers_.start(out);
  parts_.start(env, out);
  tick(env, out);
  hear_self(env, out);
}

void TwoPhase::step(Env& env, const Input<Message, Request>& input, Out& out) {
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
      const auto* part = parts_.vote(*vote, out);  // forced before it is said
      post_.send(vote->id.coordinator, Vote{vote->id, part != nullptr}, out,
                 part != nullptr ? part->durable : Ticket());
    } else if (const auto done = parts_.done(std::get<atomic_commit::Done>(request).id, out)) {
      const TransactionId& id = std::get<atomic_commit::Done>(request).id;
      if (done->second) post_.send(id.coordinator, Ack{id}, out, done->first);
    }
  }
  hear_self(env, out);
  arm(env, out);
}

// ------------------------------------------------------------------------------------------- coordinator

void TwoPhase::begin(Env& env, const atomic_commit::Begin& begin, Out& out) {
  if (!commit::admits(begin, open_.size())) return out.emit(atomic_commit::Ended{begin.tag, false});
  if (begin.parts.empty()) return out.emit(atomic_commit::Ended{begin.tag, true});
  const TransactionId id = numbers_.take();
  Open& open = open_[id];
  open.parts = begin.parts;
  open.tag = begin.tag;
  open.begun = env.now;
  ask_for_votes(id, open, out);
}

void TwoPhase::ask_for_votes(const TransactionId& id, const Open& open, Out& out) {
  const std::uint64_t settled = open_.lower_bound({settings_.self, id.life, 0})->first.number;
  for (const auto& part : open.parts) {
    if (!open.yes.contains(part.node))
      post_.send(part.node, Prepare{id, part.work, settled}, out, numbers_.durable());
  }
}

void TwoPhase::on(Env& /*env*/, NodeId from, const Vote& m, Out& out) {
  const auto at = open_.find(m.id);
  if (at == open_.end() || at->second.committed) return;
  Open& open = at->second;
  if (std::ranges::count(open.parts, from, &atomic_commit::Part::node) == 0) return;
  if (!m.yes) return abort(m.id, out);
  open.yes.insert(from);
  if (open.yes.size() == open.parts.size()) commit(m.id, open, out);
}

// The decision is on the disk before anybody hears of it.
void TwoPhase::commit(const TransactionId& id, Open& open, Out& out) {
  DecisionRecord record{id, {}};
  for (const auto& part : open.parts) record.nodes.push_back(part.node);
  open.committed = true;
  open.waiting.insert(record.nodes.begin(), record.nodes.end());
  open.durable = out.persist({PutRecord{decision_key(id), codec::encode(record)}});
  for (const NodeId node : record.nodes) post_.send(node, Decision{id, true}, out, open.durable);
  out.emit(atomic_commit::Ended{*open.tag, true}, open.durable);
}

// Presumed: nothing is written, and who does not hear of it asks, and is told so for want of a record.
// Until this life is counted on the disk, the next one may use the same id.
void TwoPhase::abort(const TransactionId& id, Out& out) {
  const auto at = open_.find(id);
  for (const auto& part : at->second.parts)
    post_.send(part.node, Decision{id, false}, out, numbers_.durable());
  out.emit(atomic_commit::Ended{*at->second.tag, false});
  open_.erase(at);
}

void TwoPhase::on(Env& /*env*/, NodeId from, const Ack& m, Out& out) {
  const auto at = open_.find(m.id);
  if (at == open_.end() || !at->second.committed) return;
  at->second.waiting.erase(from);
  if (at->second.waiting.empty()) forget(m.id, out);
}

void TwoPhase::forget(const TransactionId& id, Out& out) {
  open_.erase(id);
  (void)out.persist({PutRecord{decision_key(id), {}}});
}

void TwoPhase::on(Env& /*env*/, NodeId from, const Inquiry& m, Out& out) {
  if (m.id.coordinator != settings_.self) return;
  const auto at = open_.find(m.id);
  if (at == open_.end()) return post_.send(from, Decision{m.id, false}, out);
  if (at->second.committed) post_.send(from, Decision{m.id, true}, out, at->second.durable);
}

// ------------------------------------------------------------------------------------------- participant

void TwoPhase::on(Env& env, NodeId from, const Prepare& m, Out& out) {
  if (from != m.id.coordinator) return;
  parts_.settled({from, m.id.life, m.settled});
  if (parts_.over(m.id)) return;
  if (parts_.refused(m.id)) return post_.send(from, Vote{m.id, false}, out);
  const auto* part = parts_.find(m.id);
  if (part == nullptr) return parts_.ask(env, m.id, {}, m.work, out);
  if (part->phase == commit::ResourceManager::Phase::promised)
    post_.send(from, Vote{m.id, true}, out, part->durable);
}

void TwoPhase::on(Env& /*env*/, NodeId from, const Decision& m, Out& out) {
  if (from != m.id.coordinator) return;
  if (parts_.find(m.id) != nullptr) return parts_.decide(m.id, m.commit, out);
  // The first one was lost, or waits for the disk as this one does.
  if (m.commit && parts_.over(m.id)) post_.send(from, Ack{m.id}, out, parts_.confirmed(m.id));
}

// ------------------------------------------------------------------------------------------------ both

void TwoPhase::tick(Env& env, Out& out) {
  const Duration patience = settings_.round_trip * 4;
  std::vector<TransactionId> late;
  for (auto& [id, open] : open_) {
    if (open.committed) {
      for (const NodeId node : open.waiting) post_.send(node, Decision{id, true}, out, open.durable);
    } else if (env.now >= open.begun + patience) {
      late.push_back(id);
    } else if (env.now >= open.begun + patience / 2) {
      ask_for_votes(id, open, out);
    }
  }
  for (const TransactionId& id : late) abort(id, out);
  for (auto& [id, part] : parts_.parts()) {
    if (part.committed || part.phase != commit::ResourceManager::Phase::promised) continue;
    if (env.now < part.since + patience) continue;
    part.since = env.now;
    post_.send(id.coordinator, Inquiry{id}, out, part.durable);
  }
  arm(env, out);
}

void TwoPhase::arm(Env& env, Out& out) {
  if (ticking_ || (open_.empty() && parts_.parts().empty())) return;
  ticking_ = true;
  out.set_timer(tick_timer, env.now + settings_.round_trip * 2);
}

void TwoPhase::hear_self(Env& env, Out& out) {
  post_.deliver([&](const Message& message) {
    with_alternative(message, [&](const auto& m) { on(env, settings_.self, m, out); });
  });
}

std::optional<std::string> TwoPhase::check_invariants() const {
  for (const auto& [id, open] : open_) {
    if (id.coordinator != settings_.self || id >= numbers_.next())
      return to_string(id) + " was not numbered here";
    if (!open.committed && id.life != numbers_.next().life)
      return to_string(id) + " has outlived a crash without a decision";
    if (open.committed != (open.yes.size() == open.parts.size()))
      return to_string(id) + " is committed without every vote, or has them and is not";
    if (open.committed == open.waiting.empty()) return to_string(id) + " waits for the wrong confirmations";
  }
  return parts_.check_invariants();
}

std::string TwoPhase::describe() const {
  return "leads=" + std::to_string(open_.size()) + " " + parts_.describe();
}

std::unique_ptr<atomic_commit::Protocol> make_two_phase(const atomic_commit::Settings& settings,
                                                        Recovered recovered) {
  return std::make_unique<Erased<TwoPhase>>(std::in_place, settings, recovered);
}

}  // namespace quorate::two_phase
