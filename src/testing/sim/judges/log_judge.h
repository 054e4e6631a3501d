// The verifiable log. The judge builds a tree of its own from the commands that the replicated log executes.
// Each member's tree must be the part of it that the member has applied, so all roots are equal and only
// extend. Each certificate must be of that tree, and must pass for a verifier who trusts the first set of
// signers alone.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/rng.h"
#include "proof/signers.h"
#include "replica/replica.h"

namespace quorate::sim {

class LogJudge {
 public:
  using Fail = std::function<void(std::string property, std::string what)>;
  // `keys_change`: a member may start with a new key.
  LogJudge(Rng rng, bool keys_change, Fail fail);

  // For each start of a member. In some runs only those that start again want the log.
  [[nodiscard]] replica::Verifiable settings(NodeId node);

  void executed(Index at, const Bytes& command);  // in the order of the log
  void applied(NodeId node, replica::Replica& replica);

  // To be given to the member's certify(): now and then, and at the end until each has had a certificate.
  [[nodiscard]] bool asks_now() { return rng_.chance(0.05); }
  [[nodiscard]] replica::CertifyDone ask(NodeId node, replica::Replica& replica, bool last = false);
  [[nodiscard]] bool owes(NodeId node) const { return (from_start_ || begun_) && !served_.contains(node); }
  [[nodiscard]] const std::string& why_owed(NodeId node) { return why_[node]; }

  [[nodiscard]] const proof::Keys& keys() const { return keys_; }
  [[nodiscard]] std::uint64_t certificates() const { return certificates_; }

 private:
  struct Executed {
    Index at;
    Bytes command;
  };
  struct Peak {  // of the right edge
    std::uint64_t leaves = 0;
    std::string root;
  };

  void grow(const proof::Log& log, Index upto);
  void follow_keys(NodeId node, const proof::Log& log);
  void certified(NodeId node, const std::string& note, std::uint64_t least);
  void fail(const char* property, NodeId node, const std::string& what) const;

  Rng rng_;
  Fail fail_;
  bool from_start_;
  bool keys_change_;
  std::uint64_t keep_;
  std::map<NodeId, std::uint64_t> starts_;

  std::vector<Executed> executed_;
  std::size_t taken_ = 0;  // of these, into the tree or past it
  bool begun_ = false;
  Index begun_at_;
  Index seen_without_;  // the furthest state that had no log
  std::string origin_;
  std::vector<Index> places_;       // of the leaves
  std::vector<std::string> roots_;  // by size
  std::vector<Peak> peaks_;
  proof::Keys keys_;
  std::uint64_t certificates_ = 0;
  std::set<NodeId> served_;
  std::map<NodeId, std::string> why_;
};

}  // namespace quorate::sim
