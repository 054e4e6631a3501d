// Comparing the states of all replicas: the leader names an index, each tells the digest it had there. A
// digest is kept per apply, so this scans nothing and can go on all the time.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "replica/common.h"

namespace quorate::replica {

class Digests {
 public:
  explicit Digests(Common& common) : common_(common) {}

  struct Difference {
    NodeId wrong;  // none: nobody can tell whose state it is
    std::string what;
  };

  void lead(Instant now);  // from now on
  // Time for the next round, as long as something is applied.
  [[nodiscard]] bool due(Instant now) const;
  // What the last round has shown.
  [[nodiscard]] std::vector<Difference> judge();
  void ask(Instant now);

  // The answer to who asked for a digest before this node was so far.
  void tell_sampled();
  void on_frame(NodeId from, const DigestAsk& frame);
  void on_frame(NodeId from, DigestTold&& frame);

 private:
  Common& common_;
  // Of the comparison under way, if this node leads; told_ holds its own.
  Index comparing_;
  Instant comparing_since_ = Instant::min();
  std::map<NodeId, Bytes> told_;
  Index compared_;  // equal at all members up to here
  NodeId asked_by_;
};

}  // namespace quorate::replica
