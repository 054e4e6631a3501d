// For tests: one replica by itself, of four, which is handed messages and shows what it does.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "agreement/paxos/test_cluster.h"
#include "core/codec.h"
#include "replog/byzantine/replica.h"
#include "replog/byzantine/test_cluster.h"

namespace quorate::byzantine {

namespace rl = byzantine_log;
constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4};

// N is the protocol's notary.
template <class N>
N test_notary(NodeId node, typename N::Log log) {
  return {node, {n1, n2, n3, n4}, std::make_shared<TestKeys>(std::vector{node}), std::move(log)};
}

inline Request request_of(const Notary& client, RequestId id, const std::string& text) {
  Request request{id, EntryKind::payload, false, Bytes::copy(text), {}};
  client.sign(request);
  return request;
}

template <class P>
class TestReplica {
 public:
  using Message = typename P::Message;

  template <class Options>
  TestReplica(NodeId self, Recovered found, const Options& options)
      : disk(std::move(found)), replica_(settings(self), options, disk) {
    Env env{now, rng_};
    replica_.start(env, out_);
    collect();
    sync();
  }

  template <class M>
  void receive(NodeId from, M message) {
    step(Receive<Message>{from, Message(std::move(message))});
  }
  void ask(rl::Request request) { step(Ask<rl::Request>{std::move(request)}); }
  void sync() {  // all that was written is durable now
    while (!unsynced.empty()) {
      const Ticket upto = unsynced.back().ticket;
      for (const auto& persist : std::exchange(unsynced, {})) {
        for (const auto& write : persist.writes) test::apply(disk, write);
      }
      step(Persisted{upto});
    }
  }
  void run_for(Duration duration) {  // with nothing but its timer
    for (const Instant end = now + duration; now < end;) {
      now += 30ms;
      step(TimerFired{P::tick_timer});
      sync();
    }
  }

  template <class M>
  struct Sent {
    NodeId to;
    M message;
    Ticket after;
  };
  template <class M>
  std::vector<Sent<M>> sent() {  // since it was last asked to forget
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
  std::vector<E> told() {
    std::vector<E> found;
    for (const auto& effect : effects) {
      const auto* emit = std::get_if<Emit<rl::Event>>(&effect);
      if (emit != nullptr && std::holds_alternative<E>(emit->event))
        found.push_back(std::get<E>(emit->event));
    }
    return found;
  }
  std::vector<std::string> executed() {
    std::vector<std::string> all;
    for (const auto& batch : told<rl::Committed>()) {
      for (const Entry& entry : batch.entries) all.push_back(entry.payload.str());
    }
    return all;
  }
  void forget() { effects.clear(); }
  const P* operator->() const { return &replica_; }

  Instant now{1s};
  Recovered disk;
  std::vector<Effect<Bytes, rl::Event>> effects;
  std::vector<Persist> unsynced;

 private:
  static rl::Settings settings(NodeId self) {
    rl::Settings made = test_settings();
    made.self = self;
    made.keys = std::make_shared<TestKeys>(std::vector{self});
    return made;
  }
  void step(typename P::In input) {
    Env env{now, rng_};
    replica_.step(env, std::move(input), out_);
    collect();
  }
  void collect() {
    EXPECT_EQ(replica_.check_invariants(), std::nullopt);
    for (auto& effect : out_.take()) {
      if (const auto* persist = std::get_if<Persist>(&effect)) unsynced.push_back(*persist);
      effects.push_back(std::move(effect));
    }
  }

  Rng rng_{1};
  P replica_;
  typename P::Out out_;
};

}  // namespace quorate::byzantine
