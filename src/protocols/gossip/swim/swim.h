// Who is there, and who is not (Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent Infection-style
// Process Group Membership Protocol", 2002), with the local health and the confirmed suspicions of Lifeguard
// (Dadgar, Phillips, Currey, 2017). Each node probes one other in each period; what it finds rides on the
// messages of the probes.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/advice.h"
#include "core/dissemination.h"

namespace quorate::swim {

using dissemination::Standing;

struct Update {  // what somebody says of `node`
  NodeId node;
  Standing standing = Standing::alive;
  std::uint64_t incarnation = 0;  // only the node itself raises it
  Bytes state;                    // of an alive one: what it tells of itself
  NodeId by;                      // of a suspicion: whose it is
};
struct Ping {
  static constexpr const char* name = "Ping";
  std::uint64_t number = 0;  // 0: no probe; the answer is to say who it is from
  std::vector<Update> updates;
};
struct PingRequest {  // probe `node` for me
  static constexpr const char* name = "PingRequest";
  std::uint64_t number = 0;
  NodeId node;
  std::vector<Update> updates;
};
struct Ack {
  static constexpr const char* name = "Ack";
  std::uint64_t number = 0;
  std::vector<Update> updates;
};
struct Nack {  // Lifeguard: I live, and the node that you asked for is silent
  static constexpr const char* name = "Nack";
  std::uint64_t number = 0;
};
struct Everything {  // all that the sender knows; `answer`: and the same is wanted
  static constexpr const char* name = "Everything";
  bool answer = false;
  std::vector<Update> updates;
};
BOOST_DESCRIBE_STRUCT(Update, (), (node, standing, incarnation, state, by))
BOOST_DESCRIBE_STRUCT(Ping, (), (number, updates))
BOOST_DESCRIBE_STRUCT(PingRequest, (), (number, node, updates))
BOOST_DESCRIBE_STRUCT(Ack, (), (number, updates))
BOOST_DESCRIBE_STRUCT(Nack, (), (number))
BOOST_DESCRIBE_STRUCT(Everything, (), (answer, updates))
using Message = std::variant<Ping, PingRequest, Ack, Nack, Everything>;

struct Options {
  Duration period = 100ms;           // between two probes
  std::size_t helpers = 3;           // who are asked to probe in one's place
  std::uint64_t suspicion = 4;       // periods, times the magnitude of the group, before a suspect is dead
  std::uint64_t retransmit = 4;      // how often an update is told, times that magnitude
  std::size_t piggyback = 8;         // updates on one message
  std::uint64_t full_exchange = 20;  // periods between two
  bool lifeguard = true;             // false turns off the next two
  // The three parts of Lifeguard.
  bool local_health = true;   // a node whose probes fail slows down
  bool confirmations = true;  // a suspicion begins long, and shrinks as others confirm it
  bool buddy = true;          // a suspect is told so at once
  std::uint64_t longest = 6;  // an unconfirmed suspicion lasts so many times the shortest
  bool even_traffic = false;  // full exchanges get rarer as they get larger
};

class Swim {
 public:
  using Message = swim::Message;
  using Request = dissemination::Request;
  using Event = dissemination::Event;
  using Out = Outbox<Message, Event>;

  Swim(dissemination::Settings settings, Options options);

  void start(Env& env, Out& out);
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  // Of a host that measures its links. `heartbeat` is the period.
  void advise(Env& /*env*/, const Advice& advice, Out& /*out*/) {
    if (advice.round_trip > Duration()) settings_.round_trip = advice.round_trip;
    if (advice.heartbeat > Duration()) options_.period = advice.heartbeat;
  }
  [[nodiscard]] std::optional<std::string> check_invariants() const { return std::nullopt; }
  [[nodiscard]] std::string describe() const;

 private:
  struct Peer {
    Standing standing = Standing::alive;
    std::uint64_t incarnation = 0;
    Bytes state;
    std::set<NodeId> suspected_by;
    Instant suspected_at;
  };
  struct Rumour {
    Update update;
    std::uint64_t told = 0;
  };
  struct Probe {  // of this period
    NodeId node;
    std::uint64_t number = 0;
    bool answered = false;
    bool relayed = false;
    std::size_t silent = 0;  // helpers that owe a Nack
  };
  struct Relayed {  // probes for others
    NodeId asker;
    std::uint64_t number = 0;  // theirs
    Instant until;
    bool answered = false;
  };

  void apply(Env& env, const Update& update, Out& out);
  void apply_all(Env& env, const std::vector<Update>& updates, Out& out);
  void refute(const Update& update);
  void spread(const Update& update);
  void tell(NodeId node, const Peer& peer, Out& out);
  [[nodiscard]] std::vector<Update> updates(NodeId to);
  [[nodiscard]] std::vector<Update> everything() const;
  [[nodiscard]] Update about(NodeId node, const Peer& peer) const;
  [[nodiscard]] Update myself() const;

  void next_period(Env& env, Out& out);
  void ask_newcomer(NodeId node, Out& out);
  void forget_strangers();
  void end_probe(Env& env, Out& out);
  void ask_helpers(Env& env, Out& out);
  void bury(Env& env, Out& out);
  [[nodiscard]] NodeId next_target(Env& env);
  [[nodiscard]] Duration patience(const Peer& peer) const;
  [[nodiscard]] std::uint64_t magnitude() const;
  [[nodiscard]] Duration scaled(Duration d) const { return d * static_cast<std::int64_t>(1 + unhealthy_); }
  void healthier() { unhealthy_ -= unhealthy_ > 0 ? 1U : 0U; }
  void less_healthy(std::uint64_t by = 1) {
    if (options_.lifeguard && options_.local_health) unhealthy_ = std::min<std::uint64_t>(unhealthy_ + by, 8);
  }

  void on(Env& env, NodeId from, const Ping& m, Out& out);
  void on(Env& env, NodeId from, const PingRequest& m, Out& out);
  void on(Env& env, NodeId from, const Ack& m, Out& out);
  void on(Env& env, NodeId from, const Nack& m, Out& out);
  void on(Env& env, NodeId from, const Everything& m, Out& out);

  dissemination::Settings settings_;
  Options options_;
  std::map<NodeId, Peer> peers_;
  std::deque<NodeId> newcomers_;  // that the host has told of, and the gossip not yet
  std::deque<Rumour> rumours_;
  std::vector<NodeId> order_;  // of probes: each is probed once before any is again
  std::size_t next_ = 0;
  std::optional<Probe> probe_;
  std::map<std::uint64_t, Relayed> relayed_;
  std::uint64_t number_ = 0;
  std::uint64_t periods_ = 0;
  std::uint64_t incarnation_ = 1;
  std::map<std::string, Bytes> state_;  // of this node: load, schema version, ...
  std::uint64_t unhealthy_ = 0;         // Lifeguard's local health: how far this node may be late itself
  bool left_ = false;
};

// Null if an option has a value that it does not take (README.md).
[[nodiscard]] std::unique_ptr<dissemination::Protocol> make_swim(const dissemination::Settings& settings,
                                                                 Recovered recovered);

}  // namespace quorate::swim
