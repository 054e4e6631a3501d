// A replica that lies. It runs the real protocol and changes the messages before they leave: it equivocates,
// withholds, delays, replays, forges, and agrees to whatever it hears. Only simulations and tests have it.
//
// Liars collude without messages. They hold each other's keys and derive one secret from them. The secret
// decides their habits, their victims and their lies, so most honest replicas hear the same lie.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/byzantine_log.h"
#include "replog/byzantine/messages.h"
#include "replog/byzantine/notary.h"

namespace quorate::byzantine {

class Liar : public byzantine_log::Protocol {
 public:
  void start(Env& env) final;
  void step(Env& env, In&& input) final;
  [[nodiscard]] std::optional<std::string> check_invariants() const final { return std::nullopt; }
  [[nodiscard]] std::string describe() const final { return "lies, " + honest_->describe(); }
  [[nodiscard]] std::string explain(const Bytes& message) const final { return honest_->explain(message); }

 protected:
  Liar(const byzantine_log::Settings& settings, const byzantine_log::Factory& make_honest,
       Recovered recovered);

  // A lie in the place of `message`.
  [[nodiscard]] virtual Bytes bend(Rng& rng, const Bytes& message) const = 0;
  // Answers that encourage the sender of `heard`, whatever it said.
  [[nodiscard]] virtual std::vector<Bytes> agree(const Bytes& heard) = 0;

  // Bends an encoded Message. `lie` is callable with those of the protocol's own kinds that it has lies for.
  template <class Message, class Lie>
  [[nodiscard]] Bytes bend_as(const Bytes& encoded, const Lie& lie) const {
    auto message = codec::decode<Message>(encoded);
    if (!message) return encoded;
    if (auto* request = std::get_if<byzantine::Request>(&*message)) bend(*request);
    if (auto* testimony = std::get_if<Testimony>(&*message)) bend(*testimony);
    const auto instead = [&]<class M>(const M& m) -> Message {
      if constexpr (std::is_invocable_v<Lie, M>) return lie(m);
      return m;
    };
    return codec::encode(std::visit(instead, *message));
  }
  void bend(byzantine::Request& request) const;
  void bend(Testimony& testimony) const;
  [[nodiscard]] Founded false_state(Rng& rng, Index index) const;
  void bring_state(const AskState& asked);             // to the sender of what is being heard
  [[nodiscard]] byzantine::Request invention() const;  // in the name of an honest client
  // A false proof: too few signatures, the same ones repeated, or liars' signatures under honest names.
  [[nodiscard]] std::vector<Signature> forge(Rng& rng, const std::function<Bytes(NodeId liar)>& sign) const;
  [[nodiscard]] bool with(NodeId node) const;
  [[nodiscard]] const byzantine_log::Settings& settings() const { return settings_; }
  [[nodiscard]] const std::vector<NodeId>& replicas() const { return replicas_; }
  [[nodiscard]] Index begins() const { return begins_; }

 private:
  void hear(Env& env, const Receive<Bytes>& received);
  void pass_on(Env& env);
  void say(Env& env, NodeId to, Bytes message);
  [[nodiscard]] Notary notary(NodeId of) const;

  byzantine_log::Settings settings_;
  std::vector<NodeId> liars_;
  std::vector<NodeId> replicas_;
  Index begins_;
  std::unique_ptr<byzantine_log::Protocol> honest_;
  std::uint64_t secret_ = 0;
  Instant started_;
  NodeId speaker_;
  std::vector<Bytes> heard_;
  std::multimap<Instant, Send<Bytes>> held_;  // until then
  // Habits, as shares of its messages.
  double withholds_ = 0;
  double replays_ = 0;
  double bends_ = 0;
  double agrees_ = 0;
  double delays_ = 0;
};

}  // namespace quorate::byzantine
