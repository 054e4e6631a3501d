// What the atlas asks of a replica beside its membership. A shard is led from the seat that placement has
// chosen, and a gateway serves once it has caught up.
#pragma once

#include <map>
#include <set>

#include "cluster/pulse.h"
#include "cluster/site.h"

namespace quorate::cluster {

class Roles {
 public:
  Roles(Site& site, const Pulse& pulse) : site_(&site), pulse_(&pulse) {}

  void tend();
  [[nodiscard]] bool caught_up(NodeId gateway) const { return caught_up_.contains(gateway); }  // a seat here

 private:
  struct Astray {  // a shard that is led here, and is to be led elsewhere
    Instant due;
    Duration wait;
  };

  [[nodiscard]] bool is_astray(const KeyspaceRow& row, node::Keyspace& keyspace) const;
  void catch_up(node::Keyspace& keyspace);

  Site* site_;
  const Pulse* pulse_;
  std::map<Serial, Astray> astray_;
  std::set<NodeId> asking_;
  std::set<NodeId> caught_up_;
};

}  // namespace quorate::cluster
