// The gate of tickets (effects.h): it holds back what must wait until a write is durable.
#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include <variant>

#include "core/effects.h"

namespace quorate {

template <class E>
class Gate {
 public:
  using Held = Effect<Bytes, E>;

  // Takes the effect if it must wait. Otherwise the caller carries it out now.
  [[nodiscard]] bool holds(Held& effect) {
    if (ticket_of(effect) <= durable_) return false;
    held_.push_back(std::move(effect));
    return true;
  }
  [[nodiscard]] bool holds_copy(const Held& effect) {  // for who only watches
    if (ticket_of(effect) <= durable_) return false;
    held_.push_back(effect);
    return true;
  }

  void open(Ticket upto) { durable_ = std::max(durable_, upto); }
  // The oldest effect that need not wait any more. One at a time, because to carry it out may add others.
  [[nodiscard]] std::optional<Held> release() {
    // Tickets grow, but an effect may wait for an older ticket than the one in front of it.
    const auto ready =
        std::ranges::find_if(held_, [this](const Held& each) { return ticket_of(each) <= durable_; });
    if (ready == held_.end()) return std::nullopt;
    std::optional<Held> effect(std::move(*ready));
    held_.erase(ready);
    return effect;
  }

  [[nodiscard]] Ticket durable() const { return durable_; }
  [[nodiscard]] bool empty() const { return held_.empty(); }
  // The protocol has ended. The next one counts its tickets from the beginning.
  void reset() {
    held_.clear();
    durable_ = {};
  }

 private:
  static Ticket ticket_of(const Held& effect) {
    if (const auto* send = std::get_if<Send<Bytes>>(&effect)) return send->after;
    if (const auto* emit = std::get_if<Emit<E>>(&effect)) return emit->after;
    return {};
  }

  std::deque<Held> held_;
  Ticket durable_;
};

}  // namespace quorate
