// What must hold at every moment of a pool's run. Keyspaces are told by their names, which a run uses once.
#pragma once

#include <map>
#include <set>
#include <string>

#include "cluster/atlas.h"
#include "core/membership.h"
#include "sim/kernel/verdict.h"

namespace quorate::sim::pool {

class Judge {
 public:
  explicit Judge(Verdict& verdict) : verdict_(&verdict) {}

  // Replicas that have applied as much have the same state.
  void applied(const std::string& keyspace, Index index, const Bytes& digest);
  // A replica begins empty once, and never after it was erased.
  void opened(const std::string& keyspace, NodeId member, bool empty);
  // No replica is erased while its keyspace counts on it, unless that is being dropped.
  using Place = std::pair<std::uint64_t, Index>;  // a generation, and the entry that names the members
  void members(const std::string& keyspace, Place place, const Membership& membership);
  void erased(const std::string& keyspace, NodeId member);
  void may_be_dropped(const std::string& keyspace) { keyspaces_[keyspace].doomed = true; }
  [[nodiscard]] bool is_doomed(const std::string& keyspace) { return keyspaces_[keyspace].doomed; }
  // A node's copy of the atlas never goes back. Copies of one version are equal.
  void copy_at(NodeId node, const cluster::Atlas& atlas, bool compare);
  // While the run forbids it, nobody is elected.
  void elected(const std::string& keyspace);
  void forbid_elections(bool on) { calm_ = on; }

  [[nodiscard]] const Membership& members_of(const std::string& keyspace) {
    return keyspaces_[keyspace].members;
  }

 private:
  struct Known {
    std::map<Index, Bytes> digests;
    std::set<NodeId> opened;
    std::set<NodeId> erased;
    Membership members;  // the latest that any replica has applied
    Place members_at;
    bool doomed = false;
  };
  void check_members(const std::string& keyspace, const Known& known);

  Verdict* verdict_;
  std::map<std::string, Known> keyspaces_;
  std::map<NodeId, cluster::Version> versions_;
  std::map<cluster::Version, Bytes> atlases_;
  bool calm_ = false;
};

}  // namespace quorate::sim::pool
