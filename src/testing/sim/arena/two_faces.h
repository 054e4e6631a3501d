// A traitor for any protocol: it plays an honest node twice, once for each half of the others. Each half,
// with enough traitors of this kind, looks whole: that is how the bounds on their number are proven (Fischer,
// Lynch, Merritt, "Easy Impossibility Proofs for Distributed Consensus Problems", 1985).
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol.h"
#include "sim/arena/arena.h"

namespace quorate::sim::arena {

template <class D>
class TwoFaces final : public D {
 public:
  using Request = typename D::Request;
  struct Others {                // by their number from 0
    std::vector<bool> half;      // who is shown which face
    std::vector<bool> traitors;  // to whom both speak, each to its like
  };
  using Twist = std::function<void(Request&, std::size_t face)>;  // what each face is asked instead

  TwoFaces(const std::function<std::unique_ptr<D>()>& make, Others others, Twist twist)
      : faces_{make(), make()}, others_(std::move(others)), twist_(std::move(twist)) {}

  void start(Env& env) override {
    for (std::size_t face = 0; face < 2; ++face) {
      faces_[face]->start(env);
      pass_on(env, face);
    }
  }

  void step(Env& env, typename D::In&& input) override {
    if (auto* received = std::get_if<Receive<Bytes>>(&input)) {
      const std::size_t from = received->from.value - 1;
      if (!others_.traitors[from]) return act(env, others_.half[from] ? 1 : 0, std::move(input));
      const std::string text = received->message.str();
      if (text.empty()) return;
      received->message = Bytes::copy(text.substr(1));
      act(env, text.front() == tags[1] ? 1 : 0, std::move(input));
    } else if (const auto* fired = std::get_if<TimerFired>(&input)) {
      act(env, fired->id.value % 2, TimerFired{TimerId(fired->id.value / 2)});
    } else if (const auto* ask = std::get_if<Ask<Request>>(&input)) {
      for (std::size_t face = 0; face < 2; ++face) {
        Request request = ask->request;
        if (twist_) twist_(request, face);
        act(env, face, Ask<Request>{std::move(request)});
      }
    }
  }

  std::optional<std::string> check_invariants() const override { return std::nullopt; }
  std::string describe() const override {
    return "to some " + faces_[0]->describe() + ", to others " + faces_[1]->describe();
  }
  std::string explain(const Bytes& message) const override {
    const std::string text = message.str();
    const bool tagged = !text.empty() && (text.front() == tags[0] || text.front() == tags[1]);
    return faces_[0]->explain(tagged ? Bytes::copy(text.substr(1)) : message);
  }

 private:
  static constexpr std::array<char, 2> tags{'\xFA', '\xFB'};  // no message of a protocol begins so

  void act(Env& env, std::size_t face, typename D::In&& input) {
    faces_[face]->step(env, std::move(input));
    pass_on(env, face);
  }

  // It keeps nothing: what it wants on its disk is there at once.
  void pass_on(Env& env, std::size_t face) {
    for (auto effects = faces_[face]->take(); !effects.empty(); effects = faces_[face]->take()) {
      Ticket written;
      for (auto& effect : effects) {
        if (auto* send = std::get_if<Send<Bytes>>(&effect)) {
          const std::size_t to = send->to.value - 1;
          if (to >= others_.half.size()) continue;
          if (others_.traitors[to]) {
            send->message = Bytes::copy(tags[face] + send->message.str());
          } else if (others_.half[to] != (face == 1)) {
            continue;
          }
          this->effects_.emplace_back(Send<Bytes>{send->to, std::move(send->message), {}});
        } else if (const auto* persist = std::get_if<Persist>(&effect)) {
          written = persist->ticket;
        } else if (const auto* set = std::get_if<SetTimer>(&effect)) {
          this->effects_.emplace_back(SetTimer{TimerId(set->id.value * 2 + face), set->at});
        } else if (const auto* cancel = std::get_if<CancelTimer>(&effect)) {
          this->effects_.emplace_back(CancelTimer{TimerId(cancel->id.value * 2 + face)});
        }
      }
      if (!written.none()) faces_[face]->step(env, Persisted{written});
    }
  }

  std::array<std::unique_ptr<D>, 2> faces_;
  Others others_;
  Twist twist_;
};

// The halves between which a partition of this run cuts, if there is one. Nothing cuts the traitors off.
template <class D>
typename TwoFaces<D>::Others halves(Arena<D>& arena, std::vector<bool> traitors) {
  std::vector<bool> half = arena.sides();
  while (half.size() < arena.size()) half.push_back(half.size() % 2 == 1);
  for (std::uint32_t i = 0; i < arena.size(); ++i) {
    if (traitors[i]) arena.spare(i);
  }
  return {std::move(half), std::move(traitors)};
}

}  // namespace quorate::sim::arena
