// The blocks that a node has in memory: a root, and the tree on it. The chain that it follows among them, and
// what that makes of the lab's coins.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "chain/block.h"
#include "core/chain.h"

namespace quorate::chain {

class Ledger {
 public:
  struct Known {
    Block block;
    std::uint64_t weight = 0;  // of the whole chain up to it
    bool bad = false;          // it, or one before it, spends what is not there or reports what is not so
    Tally tally = {};
    NodeId from = {};  // who brought it
  };
  struct Move {                       // from one end of the chain to another
    std::vector<std::string> undone;  // newest first
    std::vector<std::string> applied;
  };

  Ledger() : Ledger(Known()) {}
  explicit Ledger(Known root);

  [[nodiscard]] const Known* find(const std::string& id) const;
  // What `id` and its ancestors are missing: an id to ask for. Nothing if the block is in.
  std::optional<std::string> add(const std::string& id, Block block, std::uint64_t weight);
  void add(const std::string& id, Known known);  // whose parent is there
  void condemn(const std::string& id);           // it is bad, and so is all behind it
  void forget_below(std::uint64_t height);       // the block of the chain there becomes the root
  [[nodiscard]] std::size_t bytes_from(NodeId node) const;
  // Blocks that waited for this one.
  [[nodiscard]] std::vector<std::pair<std::string, Block>> adopt_orphans(const std::string& parent);

  [[nodiscard]] std::size_t orphans() const { return waits_for_.size(); }

  // Good blocks that no block follows, or a bad one.
  [[nodiscard]] std::vector<std::string> ends() const { return {ends_.begin(), ends_.end()}; }

  // Follows the chain that ends there, if all its blocks are good; no block below `floor` is undone.
  std::optional<Move> follow(const std::string& id, std::uint64_t floor);

  [[nodiscard]] const std::string& head() const { return chain_.back(); }
  [[nodiscard]] std::uint64_t height() const { return base_ + chain_.size() - 1; }
  [[nodiscard]] std::uint64_t base() const { return base_; }  // the height of the root
  [[nodiscard]] const std::string& at(std::uint64_t height) const { return chain_[height - base_]; }
  [[nodiscard]] const Known& known_at(std::uint64_t height) const { return *find(at(height)); }
  [[nodiscard]] const Known& top() const { return *find(head()); }
  [[nodiscard]] bool has_child(const std::string& id) const { return children_.contains(id); }
  [[nodiscard]] bool on_chain(const std::string& id) const;
  [[nodiscard]] bool descends(std::string id, const std::string& ancestor) const;

  // Waiting transactions; false for one that is known, or can not be done now.
  bool submit(const Transaction& transaction);
  [[nodiscard]] std::vector<Transaction> waiting(std::size_t most) const;

 private:
  static constexpr std::size_t most_orphans = 1'000;
  static constexpr std::size_t most_orphan_bytes = 16U << 20U;
  static constexpr std::size_t most_waiting = 10'000;

  [[nodiscard]] std::vector<std::string> all_from(const std::string& id) const;  // it, and all behind it
  void erase(const std::string& id);
  [[nodiscard]] bool possible(const Transaction& transaction) const;
  bool apply(const Block& block);
  void undo(const Block& block);

  std::map<std::string, Known> blocks_;
  std::multimap<std::string, std::pair<std::string, Block>> orphans_;  // by the parent that is missing
  std::map<std::string, std::string> waits_for_;                       // each orphan's parent
  std::size_t orphan_bytes_ = 0;
  std::multimap<std::string, std::string> children_;
  std::map<NodeId, std::size_t> bytes_from_;
  std::uint64_t base_ = 0;
  std::deque<std::string> chain_;  // ids by height; the root first
  std::set<std::string> ends_;
  std::set<std::string> created_;
  std::set<std::string> spent_;
  std::set<Transaction> pool_;
};
BOOST_DESCRIBE_STRUCT(Ledger::Known, (), (block, weight, tally))

}  // namespace quorate::chain
