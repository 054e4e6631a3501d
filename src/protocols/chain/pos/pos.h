// Proof of stake: each slot has one proposer, drawn by lot in proportion to its stake, and every so many
// blocks the validators vote. What two thirds of the stake voted for twice in a row is final (Buterin,
// Griffith, "Casper the Friendly Finality Gadget", 2017). Votes count once a block holds them. Whoever is
// proven to have voted or proposed twice loses its stake.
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

// For the link from a justified checkpoint to a later one. A block is signed in this form too: then both
// heights are its slot, and the target has its hash.
struct Vote {
  NodeId validator;
  Checkpoint source;
  Checkpoint target;
  Bytes signature;
};
struct Evidence {  // two votes of one validator that break a commandment
  Vote one;
  Vote other;
  Bytes key = {};  // the validator's, since it may have left
};
struct AskVotes {  // the receiver's last one, if its target is that high
  std::uint64_t height = 0;
};
BOOST_DESCRIBE_STRUCT(Vote, (), (validator, source, target, signature))
BOOST_DESCRIBE_STRUCT(Evidence, (), (one, other, key))
BOOST_DESCRIBE_STRUCT(AskVotes, (), (height))
using Word = std::variant<Vote, Evidence, AskVotes>;

struct Seal {
  std::uint64_t slot = 0;
  Bytes signature;               // of the block without it
  std::vector<NodeId> slashed;   // by this block
  std::vector<Evidence> proofs;  // against those
  std::vector<Vote> votes = {};  // a quorum for one link, or none
};
BOOST_DESCRIBE_STRUCT(Seal, (), (slot, signature, slashed, proofs, votes))

class ProofOfStake : public chain::Follower {
 public:
  ProofOfStake(const chain::Settings& settings, const Recovered& recovered, chain::Host* host = nullptr);

 protected:
  static constexpr std::uint64_t epoch = 4;  // blocks between checkpoints

  [[nodiscard]] bool counts(const chain::Block& block, const chain::Ledger::Known& parent) override;
  [[nodiscard]] std::uint64_t weight(const chain::Block& /*block*/) const override { return 1; }
  [[nodiscard]] bool tally(chain::Ledger::Known& known, const chain::Ledger::Known& parent) override;
  void took(const chain::Block& block, Out& out) override;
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
  using Heard = std::map<NodeId, std::vector<Vote>>;  // the latest of each validator

  void note(const Vote& vote, const chain::Electorate& electorate, Out& out);
  void convict(const Evidence& evidence, Out& out);
  [[nodiscard]] std::vector<Vote> quorum_behind(const chain::Ledger::Known& parent) const;
  [[nodiscard]] bool valid(const Vote& vote, const chain::Stake* by) const;
  [[nodiscard]] bool valid(const Evidence& evidence, const chain::Electorate& electorate) const;

  std::uint64_t slot_ = 0;      // in which it has had its chance
  std::uint64_t proposed_ = 0;  // the last slot that it has filled
  std::optional<Vote> last_;    // this node's own: it contradicts none before it
  Ticket last_durable_;
  Heard votes_;
  Heard proposals_;
  std::map<NodeId, Evidence> convicted_;
};

[[nodiscard]] std::unique_ptr<chain::Protocol> make_pos(const chain::Settings& settings, Recovered recovered);
// Proposes two blocks in its slots and votes for two targets, and tells each half of the others one of them.
[[nodiscard]] std::unique_ptr<chain::Protocol> make_equivocator(const chain::Settings& settings,
                                                                Recovered recovered);

}  // namespace quorate::pos
