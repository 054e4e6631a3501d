// A protocol of any family (core/protocol.h) as a group of a node, on its links, clock and log.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/alternatives.h"
#include "core/gate.h"
#include "core/protocol.h"
#include "node/group.h"
#include "node/node.h"

namespace quorate::node {

template <class Protocol>
class Hosted final : public Group {
 public:
  using Request = typename Protocol::Request;
  using Event = typename Protocol::Event;
  using Listener = std::function<void(const Event&)>;

  Hosted(Node& node, KeyspaceId id, std::unique_ptr<Protocol> protocol, Listener listener)
      : node_(&node), id_(id), protocol_(std::move(protocol)), listener_(std::move(listener)) {}

  // The protocol gets the request at the end of the turn, so the listener may ask too.
  void ask(Request request) {
    if (asked_.empty()) node_->io().wake();
    asked_.push_back(std::move(request));
  }

  void start() override {
    Env env = node_->io().env();
    protocol_->start(env);
    settle();
  }
  void receive(NodeId from, const Bytes& frame) override { step(Receive<Bytes>{from, frame}); }
  void timer(TimerId id) override { step(TimerFired{id}); }
  void persisted(Ticket upto) override {
    gate_.open(upto);
    while (auto effect = gate_.release()) carry_out(*effect);
    step(Persisted{upto});
  }
  bool turn() override {
    for (auto& request : std::exchange(asked_, {})) step(Ask<Request>{std::move(request)});
    return !asked_.empty();
  }
  void close() override { closed_ = true; }

 private:
  void step(typename Protocol::In&& input) {
    if (closed_) return;
    Env env = node_->io().env();
    protocol_->step(env, std::move(input));
    settle();
  }

  void settle() {
    if (const auto broken = protocol_->check_invariants()) {
      close();
      return node_->halt("an invariant of a participant is broken: " + *broken);
    }
    for (auto& effect : protocol_->take()) {
      if (!gate_.holds(effect)) carry_out(effect);
    }
  }

  void carry_out(Effect<Bytes, Event>& effect) {
    if (!closed_) with_alternative(effect, [this](auto& each) { this->perform(each); });
  }
  void perform(Send<Bytes>& send) { node_->send(send.to, id_, std::move(send.message)); }
  void perform(Persist& persist) { node_->persist(id_, persist.ticket, std::move(persist.writes)); }
  void perform(const SetTimer& set) { node_->io().set_timer(id_, set.id, set.at); }
  void perform(const CancelTimer& cancel) { node_->io().cancel_timer(id_, cancel.id); }
  void perform(const Emit<Event>& emit) { listener_(emit.event); }

  Node* node_;
  KeyspaceId id_;
  std::unique_ptr<Protocol> protocol_;
  Listener listener_;
  std::vector<Request> asked_;
  Gate<Event> gate_;
  bool closed_ = false;
};

}  // namespace quorate::node
