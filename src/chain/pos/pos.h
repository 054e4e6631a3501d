// Proof of stake: each slot has one proposer, drawn by lot in proportion to its stake, and every so many
// blocks the validators vote. What two thirds of the stake voted for twice in a row is final (Buterin,
// Griffith, "Casper the Friendly Finality Gadget", 2017). Whoever is proven to have voted twice loses its
// stake.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "chain/follower.h"

namespace quorate::pos {

struct Checkpoint {
  std::uint64_t height = 0;
  Bytes id;
  friend auto operator<=>(const Checkpoint&, const Checkpoint&) = default;
};
BOOST_DESCRIBE_STRUCT(Checkpoint, (), (height, id))

struct Vote {  // for the link from a justified checkpoint to a later one
  NodeId validator;
  Checkpoint source;
  Checkpoint target;
  Bytes signature;
};
struct Evidence {  // two votes of one validator that break a commandment
  Vote one;
  Vote other;
};
struct AskVotes {  // for targets from this height on
  std::uint64_t height = 0;
};
BOOST_DESCRIBE_STRUCT(Vote, (), (validator, source, target, signature))
BOOST_DESCRIBE_STRUCT(Evidence, (), (one, other))
BOOST_DESCRIBE_STRUCT(AskVotes, (), (height))
using Word = std::variant<Vote, Evidence, AskVotes>;

struct Seal {
  std::uint64_t slot = 0;
  Bytes signature;               // of the block without it
  std::vector<NodeId> slashed;   // on this chain, in the order of their proofs
  std::vector<Evidence> proofs;  // against those that this block adds
};
BOOST_DESCRIBE_STRUCT(Seal, (), (slot, signature, slashed, proofs))

class ProofOfStake : public chain::Follower {
 public:
  ProofOfStake(const chain::Settings& settings, const Recovered& recovered);

 protected:
  static constexpr std::uint64_t epoch = 4;  // blocks between checkpoints

  [[nodiscard]] bool counts(const chain::Block& block, const chain::Ledger::Known& parent) override;
  [[nodiscard]] std::uint64_t weight(const chain::Block& /*block*/) const override { return 1; }
  [[nodiscard]] bool better(const std::string& id) override;
  [[nodiscard]] std::uint64_t final_height() override;
  void tick(Env& env, Out& out) override;
  [[nodiscard]] Duration interval() const override { return settings().round_trip; }
  void changed(Env& env, Out& out) override;
  void heard(Env& env, NodeId from, const Bytes& word, Out& out) override;

  virtual void propose(Env& env, chain::Block block, std::uint64_t slot, Out& out);
  virtual void cast(const Vote& vote, Out& out);
  void seal(chain::Block& block, std::uint64_t slot) const;
  void sign(Vote& vote) const;
  [[nodiscard]] NodeId proposer(const chain::Ledger::Known& parent, std::uint64_t slot) const;

 private:
  void take(Env& env, const Vote& vote, Out& out);
  void convict(const Evidence& evidence, Out& out);
  void justify(Env& env, Out& out);
  void catch_up(Env& env, Out& out);
  [[nodiscard]] bool valid(const Vote& vote) const;
  [[nodiscard]] bool valid(const Evidence& evidence) const;

  std::uint64_t slot_ = 0;  // now
  std::map<NodeId, std::vector<Vote>> votes_;
  std::map<std::pair<Checkpoint, Checkpoint>, std::set<NodeId>> links_;
  std::set<Checkpoint> justified_;
  Checkpoint final_;
  std::map<NodeId, Evidence> convicted_;
  std::optional<Vote> last_;  // this node's own: it contradicts none before it
  Ticket last_durable_;
  std::uint64_t turns_ = 0;
  std::uint64_t asked_for_ = 0;   // the height of a source that others have justified
  std::uint64_t asked_upto_ = 0;  // heights, for votes
};

[[nodiscard]] std::unique_ptr<chain::Protocol> make_pos(const chain::Settings& settings, Recovered recovered);
// Proposes two blocks in its slots and votes for two targets, and tells each half of the others one of them.
[[nodiscard]] std::unique_ptr<chain::Protocol> make_equivocator(const chain::Settings& settings,
                                                                Recovered recovered);

}  // namespace quorate::pos
