// For tests: one node of a protocol by itself, which is handed messages and shows what it does. Its
// invariants are looked at after every step.
#pragma once

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <gmock/gmock.h>

#include "agreement/paxos/test_cluster.h"
#include "core/codec.h"
#include "core/effects.h"
#include "core/replicated_log.h"

namespace quorate::test {

template <class P>
class LoneNode {
 public:
  using Message = typename P::Message;
  using Event = typename P::Event;

  // Made of `settings` and what it finds.
  template <class... Settings>
  explicit LoneNode(Recovered found, const Settings&... settings)
      : disk(std::move(found)), node_(settings..., disk) {
    Env env{now, rng_};
    node_.start(env, out_);
    collect();
  }

  template <class M>
  void receive(NodeId from, M message) {
    step(Receive<Message>{from, Message(std::move(message))});
  }
  void ask(typename P::Request request) { step(Ask<typename P::Request>{std::move(request)}); }
  void propose(const std::string& text) { ask(replicated_log::Propose{++requests, {Bytes::copy(text)}}); }
  void fire(TimerId timer) { step(TimerFired{timer}); }
  void sync() {  // all that was written is durable now
    while (!unsynced.empty()) {
      const Ticket upto = unsynced.back().ticket;
      for (const auto& persist : std::exchange(unsynced, {})) {
        for (const auto& write : persist.writes) apply(disk, write);
      }
      step(Persisted{upto});
    }
  }

  // What it did since it was last told to forget.
  template <class M>
  struct Sent {
    NodeId to;
    M message;
    Ticket after;
  };
  template <class M>
  std::vector<Sent<M>> sent() const {
    std::vector<Sent<M>> found;
    for (const auto& effect : effects) {
      const auto* send = std::get_if<Send<Bytes>>(&effect);
      if (send == nullptr) continue;
      auto message = codec::decode<Message>(send->message);
      if (auto* wanted = std::get_if<M>(&*message))
        found.push_back({send->to, std::move(*wanted), send->after});
    }
    return found;
  }
  template <class E>
  std::vector<E> told() const {
    std::vector<E> found;
    for (const auto& effect : effects) {
      const auto* emit = std::get_if<Emit<Event>>(&effect);
      if (emit != nullptr && std::holds_alternative<E>(emit->event))
        found.push_back(std::get<E>(emit->event));
    }
    return found;
  }
  std::vector<Write> written() const {
    std::vector<Write> found;
    for (const auto& effect : effects) {
      if (const auto* persist = std::get_if<Persist>(&effect))
        found.insert(found.end(), persist->writes.begin(), persist->writes.end());
    }
    return found;
  }
  void forget() { effects.clear(); }
  const P& operator*() const { return node_; }
  const P* operator->() const { return &node_; }

  Instant now{1s};
  Recovered disk;
  std::vector<Effect<Bytes, Event>> effects;
  std::vector<Persist> unsynced;
  std::uint64_t requests = 0;

 protected:
  P node_;

 private:
  void step(typename P::In input) {
    Env env{now, rng_};
    node_.step(env, std::move(input), out_);
    collect();
  }
  void collect() {
    EXPECT_EQ(node_.check_invariants(), std::nullopt);
    for (auto& effect : out_.take()) {
      if (const auto* persist = std::get_if<Persist>(&effect)) unsynced.push_back(*persist);
      effects.push_back(std::move(effect));
    }
  }

  Rng rng_{1};
  typename P::Out out_;
};

}  // namespace quorate::test
