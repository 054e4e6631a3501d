// Delegated proof of stake (Larimer, "Delegated Proof-of-Stake", 2014; "DPOS Consensus Algorithm: The Missing
// White Paper", 2017): the stake elects producers, who take turns. A block is irreversible when two thirds of
// them and one have confirmed that as many had confirmed it. Votes count once they are irreversible.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "chain/follower.h"

namespace quorate::dpos {

struct Seal {
  std::uint64_t slot = 0;
  std::uint64_t confirms = 0;  // so many blocks, this one the last: none that compete with its producer's own
  Bytes signature;             // of the block without it
};
BOOST_DESCRIBE_STRUCT(Seal, (), (slot, confirms, signature))

class Delegated : public chain::Follower {
 public:
  Delegated(const chain::Settings& settings, std::size_t producers, const Recovered& recovered,
            chain::Host* host = nullptr);

  [[nodiscard]] std::vector<NodeId> producers() const override { return turns(ledger_.top()); }

 protected:
  [[nodiscard]] bool counts(const chain::Block& block, const chain::Ledger::Known& parent) override;
  [[nodiscard]] std::uint64_t weight(const chain::Block& /*block*/) const override { return 1; }
  [[nodiscard]] bool tally(chain::Ledger::Known& known, const chain::Ledger::Known& parent) override;
  void took(const chain::Block& block, Out& out) override;
  void tick(Env& env, Out& out) override;
  [[nodiscard]] Duration interval() const override { return settings().round_trip; }
  void delegate(Env& env, NodeId to, Out& out) override;
  [[nodiscard]] std::optional<chain::Report> report_on(std::uint64_t height) const override;

  virtual void produce(Env& env, chain::Block block, std::uint64_t slot, Out& out);
  void seal(chain::Block& block, std::uint64_t slot, std::uint64_t confirms) const;

 private:
  using Producers = std::vector<NodeId>;
  [[nodiscard]] Producers elect(chain::Stakes stakes) const;
  [[nodiscard]] Producers turns(const chain::Ledger::Known& parent) const;
  [[nodiscard]] bool valid(const chain::Transaction& transaction) const;

  std::size_t seats_;
  std::uint64_t slot_ = 0;      // in which it has had its chance
  std::uint64_t produced_ = 0;  // the highest block that this node ever made, on whatever fork
  std::uint64_t locked_ = 0;  // the highest that was proposed to be irreversible on a chain that it extended
  std::uint64_t votes_ = 0;   // this node cast, in the lab
  std::string last_vote_;
};

[[nodiscard]] std::unique_ptr<chain::Protocol> make_dpos(const chain::Settings& settings,
                                                         Recovered recovered);
// Makes two blocks in its turn, and confirms everything in both.
[[nodiscard]] std::unique_ptr<chain::Protocol> make_double_producer(const chain::Settings& settings,
                                                                    Recovered recovered);

[[nodiscard]] std::size_t seats_of(const chain::Settings& settings);  // for producers

}  // namespace quorate::dpos
