// Runs a replica's protocol: gives it its inputs and has its effects carried out, in order; those that wait
// for a write when that is durable.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/effects.h"
#include "core/gate.h"
#include "core/replicated_log.h"
#include "replica/common.h"

namespace quorate::replica {

class Runner {
 public:
  using Protocol = replicated_log::Protocol;

  // Whom the effects concern beside the host. Each call may lead to more inputs.
  class Listener {
   public:
    Listener() = default;
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;
    virtual ~Listener() = default;
    virtual void told(Env& env, replicated_log::Event&& event) = 0;
    virtual void persisting(const std::vector<Write>& writes) = 0;  // are about to be
    virtual void generation_over(Env& env) = 0;
  };

  Runner(Common& common, Listener& listener, std::unique_ptr<Protocol> protocol)
      : common_(common), listener_(listener), protocol_(std::move(protocol)) {}

  // Another one, of which nothing is known yet. Not while busy().
  void replace(std::unique_ptr<Protocol> protocol);
  void forget();  // what the protocol has under way
  [[nodiscard]] Protocol* protocol() const { return protocol_.get(); }
  // Its effects are being carried out: it must not be replaced.
  [[nodiscard]] bool busy() const { return within_ != 0; }

  void start(Env& env);
  void step(Env& env, Protocol::In&& input);
  void persisted(Env& env, Ticket host_ticket);
  bool advise(Env& env, const Advice& advice);  // false: it takes none
  void tell(Env& env, replicated_log::Request request) {
    step(env, Ask<replicated_log::Request>{std::move(request)});
  }
  // Tells how it was refused, if it was at once.
  std::optional<replicated_log::Refused> ask(Env& env, std::uint64_t id, replicated_log::Request request);

 private:
  struct Within {
    explicit Within(int& depth) : depth_(depth) { ++depth_; }
    ~Within() { --depth_; }
    Within(const Within&) = delete;
    Within& operator=(const Within&) = delete;
    int& depth_;
  };

  void settle_effects(Env& env);
  void carry_out(Env& env, std::vector<Effect<Bytes, replicated_log::Event>>& effects);
  void carry_out(Env& env, Effect<Bytes, replicated_log::Event>& effect);
  void release_gated(Env& env);
  void deliver(const Send<Bytes>& message);
  void handle(Env& env, replicated_log::Event&& event);

  Common& common_;
  Listener& listener_;
  std::unique_ptr<Protocol> protocol_;
  Gate<replicated_log::Event> gate_;
  std::vector<Effect<Bytes, replicated_log::Event>> spare_effects_;  // empty; its memory is used again
  int within_ = 0;
  std::uint64_t asking_ = 0;                        // the request that is being asked right now, and
  std::optional<replicated_log::Refused> refused_;  // how it was refused, if it was
};

}  // namespace quorate::replica
