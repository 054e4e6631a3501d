// Consensus with an unreliable failure detector (Chandra and Toueg, "Unreliable Failure Detectors for
// Reliable Distributed Systems", 1996, §6.2): fewer than half of the nodes stop, nobody knows how long
// messages take, and the detector errs. Rounds have coordinators in turn; a value that a majority adopted in
// one round is the only one that later rounds can propose.
//
// Where it differs from the paper, and why: README.md.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "agreement/chandra_toueg/messages.h"
#include "agreement/detector/detector.h"
#include "core/agreement.h"

namespace quorate::chandra_toueg {

class ChandraToueg {
 public:
  using Message = chandra_toueg::Message;
  using Request = agreement::Request;
  using Event = agreement::Event;
  using Out = Outbox<Message, Event>;

  ChandraToueg(agreement::Settings settings, detector::Settings detector);

  void start(Env& env, Out& out);
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

 private:
  enum class Phase : std::uint8_t { idle, waits_for_estimates, waits_for_proposal, waits_for_answers };
  struct Coordination {  // of a round, as its coordinator sees it
    std::map<NodeId, Estimate> estimates;
    std::set<NodeId> acks;
    std::set<NodeId> nacks;
  };

  void begin_round(Env& env, Out& out);
  void propose(Env& env, Out& out);
  void answer(Env& env, bool adopted, Out& out);
  void count_answers(Env& env, Out& out);
  void look(Env& env, Out& out);
  void decide(Env& env, const Bytes& value, Out& out);
  void tick(Env& env, Out& out);

  void on(Env& env, NodeId from, const Estimate& m, Out& out);
  void on(Env& env, NodeId from, const Proposal& m, Out& out);
  void on(Env& env, NodeId from, const Ack& m, Out& out);
  void on(Env& env, NodeId from, const Nack& m, Out& out);
  void on(Env& env, NodeId from, const Decide& m, Out& out);
  void send(Env& env, NodeId to, const Content& content, Out& out);
  void to_all(Env& env, const Content& content, Out& out);
  void hear_self(Env& env, Out& out);

  [[nodiscard]] NodeId coordinator(Round round) const {
    return settings_.members[round % settings_.members.size()];
  }
  [[nodiscard]] bool coordinates() const { return coordinator(round_) == settings_.self; }

  agreement::Settings settings_;
  detector::Settings detector_settings_;
  std::optional<detector::Detector> detector_;
  detector::Gossip gossip_;  // in use where the detector is weak
  PerfectLinks<Content> links_;
  std::deque<Content> to_self_;

  Phase phase_ = Phase::idle;
  Round round_ = 0;
  Bytes estimate_;
  Round adopted_ = 0;
  std::map<Round, Coordination> coordinations_;  // of this round and later ones
  std::map<Round, Bytes> proposals_;             // likewise
  std::optional<Bytes> decided_;
};

[[nodiscard]] std::unique_ptr<agreement::Protocol> make_chandra_toueg(const agreement::Settings& settings,
                                                                      Recovered recovered);

}  // namespace quorate::chandra_toueg
