// Randomised consensus on one bit (Ben-Or, "Another Advantage of Free Choice", 1983): no clocks, no detector,
// no leader. Nodes exchange reports and proposals; whoever finds no proposal tosses a coin, until by chance
// enough coins agree. It ends with probability 1, whatever the order in which messages arrive.
//
// Protocol A bears t < n/2 nodes that stop; protocol B t < n/5 that lie.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <boost/describe.hpp>

#include "core/agreement.h"
#include "core/perfect_links.h"

namespace quorate::ben_or {

struct Report {  // step 1
  static constexpr const char* name = "Report";
  std::uint64_t round = 0;
  bool value = false;
};
struct Proposal {  // step 2; without a value: the paper's "?"
  static constexpr const char* name = "Proposal";
  std::uint64_t round = 0;
  std::optional<bool> value;
};
BOOST_DESCRIBE_STRUCT(Report, (), (round, value))
BOOST_DESCRIBE_STRUCT(Proposal, (), (round, value))
using Content = std::variant<Report, Proposal>;  // of a Parcel
using Message = std::variant<Parcel<Content>, Receipt>;

enum class Faults : std::uint8_t { stop, lie };  // protocol A, protocol B

class BenOr {
 public:
  using Message = ben_or::Message;
  using Request = agreement::Request;
  using Event = agreement::Event;
  using Out = Outbox<Message, Event>;

  BenOr(agreement::Settings settings, Faults faults);
  virtual ~BenOr() = default;

  void start(Env& /*env*/, Out& /*out*/) {}
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const { return std::nullopt; }
  [[nodiscard]] std::string describe() const;

 protected:
  // What one node is told; a traitor overrides it.
  virtual void tell(Env& env, NodeId to, const Content& content, Out& out);

 private:
  using Reports = std::map<NodeId, bool>;
  using Proposals = std::map<NodeId, std::optional<bool>>;
  struct Round {
    Reports reports;
    Proposals proposals;
  };

  void to_all(Env& env, const Content& content, Out& out);
  void hear(NodeId from, const Content& content);
  void advance(Env& env, Out& out);
  void propose(Env& env, Out& out);
  void conclude(Env& env, Out& out);
  void tick(Env& env, Out& out);
  [[nodiscard]] std::size_t all() const { return settings_.members.size(); }

  agreement::Settings settings_;
  Faults faults_;
  PerfectLinks<Content> links_;
  std::map<std::uint64_t, Round> rounds_;
  std::uint64_t round_ = 0;  // 0: not begun
  bool proposed_ = false;    // in this round
  bool value_ = false;
  std::optional<bool> decided_;
  std::uint64_t last_ = UINT64_MAX;  // it takes part up to this round
  bool ticking_ = false;
};

[[nodiscard]] std::unique_ptr<agreement::Protocol> make_ben_or(const agreement::Settings& settings,
                                                               Recovered recovered);
[[nodiscard]] std::unique_ptr<agreement::Protocol> make_byzantine_ben_or(const agreement::Settings& settings,
                                                                         Recovered recovered);
// Runs protocol B, and tells each node something else.
[[nodiscard]] std::unique_ptr<agreement::Protocol> make_two_faced(const agreement::Settings& settings,
                                                                  Recovered recovered);

}  // namespace quorate::ben_or
