// A cluster has no pool until somebody asks for what needs one. Until then it writes nothing that an earlier
// release would not know. The members of its first keyspace found the pool together, and all must agree: so
// each runs a release that has pools, and none is in another.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cluster/calls.h"
#include "cluster/copy.h"
#include "cluster/site.h"

namespace quorate::cluster {

// The first version of the atlas. It is the same whichever member makes it.
[[nodiscard]] Delta charter_of(ClusterId cluster, const Membership& members,
                               const replicated_log::Settings& timing);

class Founding {
 public:
  Founding(Site& site, Copy& copy) : site_(&site), copy_(&copy) {}

  void ask(Done done);  // of a node that is in no pool
  void on(NodeId from, const Propose& propose);
  void on(NodeId from, const Willing& willing);
  void timer();
  void finish(const std::expected<void, Refusal>& outcome);

  [[nodiscard]] bool is_fellow(NodeId node) const;  // a member of a keyspace of this node's file
  [[nodiscard]] std::string objection() const;      // of this node to any pool; empty: none

 private:
  void propose(node::Keyspace& first);
  [[nodiscard]] std::string promise(std::uint64_t pool);

  Site* site_;
  Copy* copy_;
  std::vector<Done> waiting_;
  std::optional<Delta> charter_;
  std::set<NodeId> silent_;
  Instant deadline_;
  std::uint64_t promised_ = 0;  // the pool that this node has agreed to
  Instant promised_until_ = Instant::min();
};

}  // namespace quorate::cluster
