// All blocks that a node knows, the chain it follows among them, and what that makes of coins and of
// transactions that wait.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "core/chain.h"

namespace quorate::chain {

struct Block {
  Bytes parent;  // its id
  std::uint64_t height = 0;
  NodeId producer;
  std::uint64_t time = 0;  // in ms, as the network has it
  std::vector<Transaction> transactions;
  Bytes seal;  // what makes it count: the protocol's
};
BOOST_DESCRIBE_STRUCT(Block, (), (parent, height, producer, time, transactions, seal))

[[nodiscard]] std::string id_of(const Block& block);

class Ledger {
 public:
  struct Known {
    Block block;
    std::uint64_t weight = 0;  // of the whole chain up to it
    bool bad = false;          // it, or one before it, spends what is not there
  };
  struct Move {                       // from one end of the chain to another
    std::vector<std::string> undone;  // newest first
    std::vector<std::string> applied;
  };

  Ledger();

  [[nodiscard]] const Known* find(const std::string& id) const;
  // What `id` and its ancestors are missing: an id to ask for. Nothing if the block is in.
  std::optional<std::string> add(const std::string& id, Block block, std::uint64_t weight);
  // Blocks that waited for this one.
  [[nodiscard]] std::vector<std::pair<std::string, Block>> adopt_orphans(const std::string& parent);

  [[nodiscard]] std::size_t orphans() const { return waits_for_.size(); }

  // Good blocks that no block follows, or a bad one.
  [[nodiscard]] std::vector<std::string> ends() const { return {ends_.begin(), ends_.end()}; }

  // Follows the chain that ends there, if all its blocks are good; no block below `floor` is undone.
  std::optional<Move> follow(const std::string& id, std::uint64_t floor);

  [[nodiscard]] const std::string& head() const { return chain_.back(); }
  [[nodiscard]] std::uint64_t height() const { return chain_.size() - 1; }
  [[nodiscard]] const std::string& at(std::uint64_t height) const { return chain_[height]; }
  [[nodiscard]] bool on_chain(const std::string& id) const;
  [[nodiscard]] bool descends(std::string id, const std::string& ancestor) const;

  // Waiting transactions; false for one that is known, or can not be done now.
  bool submit(const Transaction& transaction);
  [[nodiscard]] std::vector<Transaction> waiting(std::size_t most) const;

 private:
  static constexpr std::size_t most_orphans = 1'000;
  static constexpr std::size_t most_waiting = 10'000;

  [[nodiscard]] bool possible(const Transaction& transaction) const;
  bool apply(const Block& block);
  void undo(const Block& block);

  std::map<std::string, Known> blocks_;
  std::multimap<std::string, std::pair<std::string, Block>> orphans_;  // by the parent that is missing
  std::map<std::string, std::string> waits_for_;                       // each orphan's parent
  std::vector<std::string> chain_;                                     // ids by height; genesis first
  std::set<std::string> ends_;
  std::set<std::string> created_;
  std::set<std::string> spent_;
  std::set<Transaction> pool_;
};

}  // namespace quorate::chain
