#include "agreement/chandra_toueg/chandra_toueg.h"

#include <algorithm>

#include "core/alternatives.h"
#include "quorum/quorum.h"

namespace quorate::chandra_toueg {
namespace {

constexpr TimerId heartbeat_timer{1};

}  // namespace

ChandraToueg::ChandraToueg(agreement::Settings settings, detector::Settings detector)
    : settings_(std::move(settings)), detector_settings_(detector) {
  std::ranges::sort(settings_.members);
}

void ChandraToueg::start(Env& env, Out& out) {
  std::vector<NodeId> others = settings_.members;
  std::erase(others, settings_.self);
  detector_.emplace(detector_settings_, others, env.now);
  tick(env, out);
}

void ChandraToueg::step(Env& env, const Input<Message, Request>& input, Out& out) {
  if (const auto* received = std::get_if<Receive<Message>>(&input)) {
    if (!std::ranges::binary_search(settings_.members, received->from) || received->from == settings_.self)
      return;
    detector_->heard(received->from, env.now);  // any message is a sign of life
    if (const auto* parcel = std::get_if<Parcel<Content>>(&received->message)) {
      if (const auto content = links_.receive(received->from, *parcel, out))
        with_alternative(*content, [&](const auto& m) { on(env, received->from, m, out); });
    } else if (const auto* receipt = std::get_if<Receipt>(&received->message)) {
      links_.receive(received->from, *receipt);
    } else {
      gossip_.told(received->from, std::get<Heartbeat>(received->message).suspected);
    }
  } else if (std::holds_alternative<TimerFired>(input)) {
    tick(env, out);
  } else if (const auto* ask = std::get_if<Ask<Request>>(&input)) {
    const auto* wish = std::get_if<agreement::Propose>(&ask->request);
    if (wish != nullptr && phase_ == Phase::idle && !decided_) {
      estimate_ = wish->value;
      begin_round(env, out);
    }
  }
  hear_self(env, out);
  look(env, out);
}

// Phase 1: everybody tells the round's coordinator what it thinks.
void ChandraToueg::begin_round(Env& env, Out& out) {
  ++round_;
  coordinations_.erase(coordinations_.begin(), coordinations_.lower_bound(round_));
  proposals_.erase(proposals_.begin(), proposals_.lower_bound(round_));
  phase_ = coordinates() ? Phase::waits_for_estimates : Phase::waits_for_proposal;
  send(env, coordinator(round_), Estimate{round_, estimate_, adopted_}, out);
}

void ChandraToueg::on(Env& env, NodeId from, const Estimate& m, Out& out) {
  if (decided_ || m.round < round_ || coordinator(m.round) != settings_.self) return;
  coordinations_[m.round].estimates.emplace(from, m);
  if (m.round == round_ && phase_ == Phase::waits_for_estimates) propose(env, out);
}

// Phase 2: of a majority's estimates the one that was adopted last. If an earlier round may have decided, its
// value is that.
void ChandraToueg::propose(Env& env, Out& out) {
  const auto& estimates = coordinations_[round_].estimates;
  if (estimates.size() < quorum::majority(settings_.members.size())) return;
  const auto newest =
      std::ranges::max_element(estimates, {}, [](const auto& each) { return each.second.adopted; });
  phase_ = Phase::waits_for_proposal;
  to_all(env, Proposal{round_, newest->second.estimate}, out);
}

void ChandraToueg::on(Env& env, NodeId from, const Proposal& m, Out& out) {
  if (decided_ || m.round < round_ || coordinator(m.round) != from) return;
  proposals_.emplace(m.round, m.estimate);
  look(env, out);
}

// Phase 3 ends: adopted the proposal, or gave the coordinator up.
void ChandraToueg::answer(Env& env, bool adopted, Out& out) {
  const NodeId to = coordinator(round_);
  const Content content = adopted ? Content(Ack{round_}) : Content(Nack{round_});
  if (coordinates()) {
    phase_ = Phase::waits_for_answers;
    return send(env, to, content, out);
  }
  send(env, to, content, out);
  begin_round(env, out);
}

void ChandraToueg::on(Env& env, NodeId from, const Ack& m, Out& out) {
  if (decided_ || m.round < round_ || coordinator(m.round) != settings_.self) return;
  coordinations_[m.round].acks.insert(from);
  count_answers(env, out);
}

void ChandraToueg::on(Env& env, NodeId from, const Nack& m, Out& out) {
  if (decided_ || m.round < round_ || coordinator(m.round) != settings_.self) return;
  coordinations_[m.round].nacks.insert(from);
  count_answers(env, out);
}

// Phase 4: the first majority of answers decides whether the value is locked.
void ChandraToueg::count_answers(Env& env, Out& out) {
  if (phase_ != Phase::waits_for_answers) return;
  const Coordination& round = coordinations_[round_];
  const std::size_t majority = quorum::majority(settings_.members.size());
  if (round.acks.size() >= majority) return decide(env, estimate_, out);
  if (round.acks.size() + round.nacks.size() >= majority) begin_round(env, out);
}

// What phase 3 waits for: the proposal, or the suspicion of who owes it.
void ChandraToueg::look(Env& env, Out& out) {
  while (phase_ == Phase::waits_for_proposal && !decided_) {
    if (const auto proposal = proposals_.find(round_); proposal != proposals_.end()) {
      estimate_ = proposal->second;
      adopted_ = round_;
      answer(env, true, out);
    } else if (!coordinates() &&
               (detector_settings_.weak ? gossip_.suspects(coordinator(round_))
                                        : detector_->suspects(coordinator(round_), env.now))) {
      answer(env, false, out);
    } else {
      return;
    }
  }
}

// R-broadcast (§2.3): whoever learns of the decision passes it on before acting on it, so that all who live
// learn of it even if who told first stopped half way.
void ChandraToueg::decide(Env& env, const Bytes& value, Out& out) {
  if (decided_) return;
  decided_ = value;
  phase_ = Phase::idle;
  for (const NodeId node : settings_.members) {
    if (node != settings_.self) send(env, node, Decide{value}, out);
  }
  coordinations_.clear();
  proposals_.clear();
  out.emit(agreement::Decided{value});
}

void ChandraToueg::on(Env& env, NodeId /*from*/, const Decide& m, Out& out) { decide(env, m.estimate, out); }

void ChandraToueg::tick(Env& env, Out& out) {
  const bool waits = links_.resend(env, settings_.round_trip * 2, out);
  if (!decided_) {
    Heartbeat heartbeat;
    if (detector_settings_.weak) heartbeat.suspected = detector_->weakened(settings_.self, env.now);
    gossip_.told(settings_.self, heartbeat.suspected);
    for (const NodeId node : settings_.members) {
      if (node != settings_.self) out.send(node, heartbeat);
    }
  }
  if (!decided_ || waits) out.set_timer(heartbeat_timer, env.now + detector_settings_.interval);
}

void ChandraToueg::send(Env& env, NodeId to, const Content& content, Out& out) {
  if (to == settings_.self) return to_self_.push_back(content);
  links_.send(env, to, content, out);
}

void ChandraToueg::to_all(Env& env, const Content& content, Out& out) {
  for (const NodeId node : settings_.members) send(env, node, content, out);
}

void ChandraToueg::hear_self(Env& env, Out& out) {
  while (!to_self_.empty()) {
    const Content content = std::move(to_self_.front());
    to_self_.pop_front();
    with_alternative(content, [&](const auto& m) { on(env, settings_.self, m, out); });
  }
}

std::optional<std::string> ChandraToueg::check_invariants() const {
  if (adopted_ > round_) return "an estimate was adopted in a round to come";
  return std::nullopt;
}

std::string ChandraToueg::describe() const {
  if (decided_) return "decided " + decided_->str();
  return "round " + std::to_string(round_) + ", estimate " + estimate_.str() + " of " +
         std::to_string(adopted_);
}

std::unique_ptr<agreement::Protocol> make_chandra_toueg(const agreement::Settings& settings,
                                                        Recovered /*recovered*/) {
  detector::Settings detector{.interval = settings.round_trip, .timeout = settings.round_trip * 4};
  if (const auto named = settings.options.find("detector"); named != settings.options.end())
    detector.kind = detector::parse(named->second).value_or(detector.kind);
  if (const auto named = settings.options.find("completeness"); named != settings.options.end())
    detector.weak = named->second == "weak";
  return std::make_unique<Erased<ChandraToueg>>(std::in_place, settings, detector);
}

}  // namespace quorate::chandra_toueg
