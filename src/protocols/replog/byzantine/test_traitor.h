// For tests: a traitor has two faces (Bano et al., "Twins", 2020), two replicas under one name and key, of
// which each talks to one side of the honest ones. So whatever a primary, a backup or a client can say in two
// ways is said in two ways, and consistently. The faces run the real code, or lie besides (liar.h).
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/byzantine_log.h"
#include "core/rng.h"

namespace quorate::byzantine {

struct Subject {  // a protocol under test
  byzantine_log::Factory make;
  byzantine_log::Factory make_liar;
  std::map<std::string, std::string> options = {};  // small bounds, so that a run comes to everything
};

struct Plot {  // of all traitors
  Subject subject;
  std::vector<NodeId> traitors = {};
  std::vector<unsigned> sides = {};  // of each node
  bool lies = true;

  void draw_sides(Rng& rng) {
    for (unsigned& side : sides) side = static_cast<unsigned>(rng.below(2));
  }
};

class Traitor final : public byzantine_log::Protocol {
 public:
  Traitor(const byzantine_log::Settings& settings, const Plot& plot);

  void start(Env& env) override;
  void step(Env& env, In&& input) override;
  [[nodiscard]] std::optional<std::string> check_invariants() const override { return std::nullopt; }
  [[nodiscard]] std::string describe() const override {
    return "traitor: " + faces_[0]->describe() + " / " + faces_[1]->describe();
  }
  [[nodiscard]] std::string explain(const Bytes& message) const override {
    return faces_[0]->explain(message);
  }

 private:
  [[nodiscard]] bool with(NodeId node) const;
  void act(Env& env, unsigned face, In&& input);
  void pass_on(Env& env, unsigned face);

  const Plot* plot_;
  std::array<std::unique_ptr<byzantine_log::Protocol>, 2> faces_;
};

inline Traitor::Traitor(const byzantine_log::Settings& settings, const Plot& plot) : plot_(&plot) {
  for (auto& face : faces_) face = (plot.lies ? plot.subject.make_liar : plot.subject.make)(settings, {});
}

inline bool Traitor::with(NodeId node) const {
  return std::ranges::find(plot_->traitors, node) != plot_->traitors.end();
}

inline void Traitor::start(Env& env) {
  for (unsigned face = 0; face < faces_.size(); ++face) {
    faces_[face]->start(env);
    pass_on(env, face);
  }
}

inline void Traitor::step(Env& env, In&& input) {
  if (auto* received = std::get_if<Receive<Bytes>>(&input)) {
    if (!with(received->from)) return act(env, plot_->sides[received->from.value], std::move(input));
    if (received->message.empty()) return;  // which face it is for stands in front
    const unsigned face = *received->message.data() == 1 ? 1 : 0;
    act(env, face, Receive<Bytes>{received->from, received->message.slice(1)});
  } else if (const auto* fired = std::get_if<TimerFired>(&input)) {
    act(env, static_cast<unsigned>(fired->id.value % 2), TimerFired{TimerId(fired->id.value / 2)});
  } else if (const auto* ask = std::get_if<Ask<Request>>(&input)) {
    const auto* propose = std::get_if<byzantine_log::Propose>(&ask->request);
    if (propose == nullptr || propose->payloads.empty()) return;
    for (unsigned face = 0; face < faces_.size(); ++face) {  // one number, two commands
      const std::string text = propose->payloads.front().str() + (face == 0 ? "" : " otherwise");
      act(env, face, Ask<Request>{byzantine_log::Propose{propose->id, {Bytes::copy(text)}}});
    }
  }
}

inline void Traitor::act(Env& env, unsigned face, In&& input) {
  faces_[face]->step(env, std::move(input));
  pass_on(env, face);
}

inline void Traitor::pass_on(Env& env, unsigned face) {
  for (auto effects = faces_[face]->take(); !effects.empty(); effects = faces_[face]->take()) {
    Ticket written;
    for (auto& effect : effects) {
      if (auto* send = std::get_if<Send<Bytes>>(&effect)) {
        if (with(send->to)) {
          send->message = Bytes::copy(std::string(1, static_cast<char>(face)) + send->message.str());
        } else if (plot_->sides[send->to.value] != face) {
          continue;
        }
        effects_.emplace_back(Send<Bytes>{send->to, std::move(send->message), {}});
      } else if (const auto* persist = std::get_if<Persist>(&effect)) {
        written = persist->ticket;
      } else if (const auto* set = std::get_if<SetTimer>(&effect)) {
        effects_.emplace_back(SetTimer{TimerId(set->id.value * 2 + face), set->at});
      } else if (auto* emit = std::get_if<Emit<Event>>(&effect)) {
        if (std::holds_alternative<byzantine_log::SendSnapshot>(emit->event))
          effects_.emplace_back(Emit<Event>{std::move(emit->event), {}});
      }
    }
    if (!written.none()) faces_[face]->step(env, Persisted{written});
  }
}

}  // namespace quorate::byzantine
