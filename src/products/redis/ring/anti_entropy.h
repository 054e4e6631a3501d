// Brings each other member the rows that it lacks, of the ranges that both hold. A *pass* goes down the
// Merkle tree where the sums differ, so its cost follows the difference and not the store. When it ends, the
// other has on its disk all that this member had when it began.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "redis/ring/peers.h"
#include "redis/ring/site.h"

namespace quorate::eventual {

class AntiEntropy {
 public:
  AntiEntropy(Site& site, Peers& peers) : site_(&site), peers_(&peers) {}

  void follow_charter();
  void tend();  // begins passes, and repeats what got no answer
  void on(NodeId from, const Compare& compare);
  void on(NodeId from, const Compared& compared);
  void on(NodeId from, const Stored& stored);

  [[nodiscard]] bool has_passed_all() const;  // in this term
  [[nodiscard]] std::uint64_t rows_sent() const { return rows_sent_; }

 private:
  struct Pass {
    std::vector<bool> shared;  // by range
    std::uint64_t term = 0;    // in which it began; 0: there is none
    std::uint64_t passed = 0;  // the term of the last one that has ended
    std::array<std::vector<std::uint32_t>, leaf_level + 1> differing{};  // nodes of the tree, by level
    Compare question{};
    // Leaves of which the other's rows are known, and where in the last of them to go on.
    std::vector<std::uint32_t> leaves{};
    std::set<std::uint64_t> theirs{};
    std::string from{};
    std::map<std::uint32_t, std::string> unconfirmed{};  // keys that were sent
    Instant sent_at{};
    Instant again_at{};
  };

  [[nodiscard]] std::uint64_t sum(const Pass& pass, std::uint32_t level, std::uint32_t index) const;
  void step(NodeId member, Pass& pass);
  void choose_rows(Pass& pass);
  void send(NodeId member, Pass& pass);

  Site* site_;
  Peers* peers_;
  std::map<NodeId, Pass> passes_;
  std::uint64_t rows_sent_ = 0;
};

}  // namespace quorate::eventual
