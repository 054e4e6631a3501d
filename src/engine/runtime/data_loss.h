// Decides whether what a peer says or does shows that this node has lost its data directory, or runs from an
// old copy of it. Each function returns the reason to stop, or nothing.
#pragma once

#include <optional>
#include <string>

#include "net/frame.h"
#include "node/node.h"
#include "runtime/identity.h"
#include "runtime/progress.h"

namespace quorate::runtime {

class DataLossDetector {
 public:
  DataLossDetector(const node::Node& node, const Identity& identity, std::string data_directory,
                   std::string log_directory);

  // A peer has returned a mark that does not fit this node's log.
  [[nodiscard]] std::optional<std::string> judge_mark(NodeId witness, Progress::Verdict verdict) const;
  // A node of the same cluster has dialled this one, which has no mark of it.
  [[nodiscard]] std::optional<std::string> judge_caller(NodeId caller, const net::Hosted& theirs) const;
  void note_frame(KeyspaceId group) { heard_of_a_pool_ = heard_of_a_pool_ || group == pool_channel_; }

 private:
  [[nodiscard]] bool trusts_peers() const;
  [[nodiscard]] bool was_always_alone() const;

  const node::Node& node_;
  std::string data_directory_;
  std::string log_directory_;
  bool sole_founder_;
  bool founds_now_;  // this is the first start of one of the cluster's first members
  KeyspaceId pool_channel_ = node::keyspace_id("/pool");
  bool heard_of_a_pool_ = false;
};

}  // namespace quorate::runtime
