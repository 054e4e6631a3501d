// Runs a protocol of any family (core/protocol.h) on a node's real links, clock and log. The simulator's
// arena runs the same protocol objects.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <utility>
#include <variant>

#include "core/alternatives.h"
#include "core/protocol.h"
#include "runtime/clock.h"
#include "runtime/node.h"
#include "runtime/participant.h"

namespace quorate::runtime {

template <class Protocol>
class HostedProtocol final : public Participant {
 public:
  using Request = typename Protocol::Request;
  using Event = typename Protocol::Event;
  using Listener = std::function<void(const Event&)>;

  HostedProtocol(Node& node, KeyspaceId id, std::unique_ptr<Protocol> protocol, Listener listener)
      : node_(&node), id_(id), protocol_(std::move(protocol)), listener_(std::move(listener)) {}

  // The protocol gets the request at the end of the turn, so the listener may ask too.
  void ask(Request request) {
    if (inputs_.empty()) node_->post([] {});  // the reactor may be about to sleep
    inputs_.emplace_back(Ask<Request>{std::move(request)});
  }

  void start() override {
    Env env{now(), rng_};
    protocol_->start(env);
    settle();
  }
  void receive(NodeId from, const Bytes& frame) override { step(Receive<Bytes>{from, frame}); }
  void timer(TimerId id) override { step(TimerFired{id}); }
  void persisted(Ticket upto) override {
    durable_ = upto;
    while (!closed_ && !gated_.empty() && gated_.begin()->first <= upto)
      carry_out(std::move(gated_.extract(gated_.begin()).mapped()));
    step(Persisted{upto});
  }
  bool turn() override {
    for (auto& input : std::exchange(inputs_, {})) step(std::move(input));
    return !inputs_.empty();
  }
  void close() override { closed_ = true; }

 private:
  void step(typename Protocol::In&& input) {
    if (closed_) return;
    Env env{now(), rng_};
    protocol_->step(env, std::move(input));
    settle();
  }

  void settle() {
    if (const auto broken = protocol_->check_invariants()) {
      close();
      return node_->halt("an invariant of a participant is broken: " + *broken);
    }
    for (auto& effect : protocol_->take()) carry_out(std::move(effect));
  }

  void carry_out(Effect<Bytes, Event> effect) {
    with_alternative(effect, [this](auto& each) {
      if constexpr (requires { each.after; }) {
        if (const Ticket after = each.after; after > durable_)
          return void(gated_.emplace(after, std::move(each)));
      }
      this->perform(each);
    });
  }

  void perform(Send<Bytes>& send) {
    if (send.to != node_->id()) return node_->send(send.to, id_, std::move(send.message));
    inputs_.emplace_back(Receive<Bytes>{send.to, std::move(send.message)});
  }
  void perform(Persist& persist) { node_->persist(id_, persist.ticket, std::move(persist.writes)); }
  void perform(const SetTimer& set) { node_->timers().set({id_, set.id}, set.at); }
  void perform(const CancelTimer& cancel) { node_->timers().cancel({id_, cancel.id}); }
  void perform(const Emit<Event>& emit) { listener_(emit.event); }

  Node* node_;
  KeyspaceId id_;
  std::unique_ptr<Protocol> protocol_;
  Listener listener_;
  Rng rng_{std::random_device()()};
  std::deque<typename Protocol::In> inputs_;
  std::multimap<Ticket, Effect<Bytes, Event>> gated_;
  Ticket durable_;
  bool closed_ = false;
};

}  // namespace quorate::runtime
