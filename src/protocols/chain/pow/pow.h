// Proof of work (Nakamoto, "Bitcoin: A Peer-to-Peer Electronic Cash System", 2008): whoever finds a hash
// below the target produces the next block; the chain with the most work counts, and what lies deep in it is
// final as far as chance goes.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include <boost/describe.hpp>

#include "chain/follower.h"

namespace quorate::pow {

struct Seal {
  std::uint64_t target = 0;  // the first eight bytes of the block's id are below it
  std::uint64_t nonce = 0;
};
BOOST_DESCRIBE_STRUCT(Seal, (), (target, nonce))

struct Options {
  std::uint64_t depth = 6;       // blocks on top of a final one
  Duration spacing = 200ms;      // between blocks, aimed at
  std::uint64_t retarget = 16;   // blocks between two changes of the target
  std::uint64_t hashes = 8;      // a turn, for each unit of power
  std::uint64_t difficulty = 0;  // hashes for a block, at first and at least; 0: what all do in `spacing`
  Duration ahead = 2h;           // of this node's clock, at most
  bool restless = false;         // a turn begins as soon as the last one has ended
};

class ProofOfWork : public chain::Follower {
 public:
  ProofOfWork(const chain::Settings& settings, Options options, const Recovered& recovered,
              chain::Host* host = nullptr);

 protected:
  [[nodiscard]] bool counts(const chain::Block& block, const chain::Ledger::Known& parent) override;
  [[nodiscard]] std::uint64_t weight(const chain::Block& block) const override;
  [[nodiscard]] bool tally(chain::Ledger::Known& known, const chain::Ledger::Known& parent) override;
  [[nodiscard]] bool by_chance() const override { return true; }
  void tick(Env& env, Out& out) override;
  void changed(Env& env, Out& out) override;
  [[nodiscard]] Duration interval() const override { return settings().round_trip; }
  [[nodiscard]] std::uint64_t depth() const { return options_.depth; }

 private:
  struct Search;
  [[nodiscard]] std::uint64_t target_behind(const chain::Ledger::Known& parent) const;
  void mine(Env& env, Out& out);

  Options options_;
  std::uint64_t first_target_ = 0;  // and the easiest
  std::uint64_t nonce_ = 0;
  std::optional<chain::Block> draft_;  // that it mines
  std::shared_ptr<Search> search_;     // that is under way
};

[[nodiscard]] std::unique_ptr<chain::Protocol> make_pow(const chain::Settings& settings, Recovered recovered);
// Traitors who know each other work on a chain of their own. They show it when it has more work than the
// others', and what these took for final is undone.
[[nodiscard]] std::unique_ptr<chain::Protocol> make_secret_miner(const chain::Settings& settings,
                                                                 Recovered recovered);

[[nodiscard]] Options options_of(const chain::Settings& settings);

}  // namespace quorate::pow
