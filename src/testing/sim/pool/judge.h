// What must hold at every moment of a pool's run. Keyspaces are told by their names, which a run uses once.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "cluster/atlas.h"
#include "core/membership.h"
#include "sim/judges/checks.h"
#include "sim/judges/read_judge.h"
#include "sim/kernel/verdict.h"

namespace quorate::sim::pool {

class Resident;

inline constexpr const char* directory_name = "(directory)";

class Judge {
 public:
  explicit Judge(Verdict& verdict);

  using Place = std::pair<std::uint64_t, Index>;  // a generation, and the entry that names the members
  struct Group {                                  // a keyspace, or the directory
    Group(std::string its_name, const WorkloadModel* model, const Descriptor& first);

    std::string name;
    Checks checks;  // these two are the same as in a run of one keyspace
    ReadJudge reads;
    bool founded = false;
    std::set<NodeId> opened;
    std::set<NodeId> erased;
    std::map<NodeId, Resident*> homes;  // of all that were ever opened
    Moment changed{};                   // a replica was opened, or has other members or another protocol
    Membership members;                 // the latest that any replica has applied
    Place members_at;
  };
  Group& group(const std::string& name, const Descriptor& first);  // made at the first call
  [[nodiscard]] Group& group(const std::string& name) { return groups_.at(name); }
  [[nodiscard]] const std::map<std::string, Group>& groups() const { return groups_; }
  [[nodiscard]] const WorkloadModel& registers() const { return *registers_; }

  // A replica begins empty once, and never after it was erased.
  void opened(Group& group, NodeId member, const Membership& initial, bool empty);
  // No replica is erased while its keyspace counts on it, unless that is being dropped.
  void members(Group& group, Place place, const Membership& membership);
  void erased(Group& group, NodeId member);
  void may_be_dropped(const std::string& keyspace) { doomed_.insert(keyspace); }
  [[nodiscard]] bool is_doomed(const std::string& keyspace) const { return doomed_.contains(keyspace); }
  // A node's copy of the atlas never goes back. Copies of one version are equal.
  void copy_at(NodeId node, const cluster::Atlas& atlas, bool compare);
  // While the run forbids it, nobody is elected.
  void elected(const Group& group);
  void forbid_elections(bool on) { calm_ = on; }

  [[nodiscard]] std::size_t voters_of(const std::string& keyspace) const;

 private:
  void check_members(const Group& group);

  Verdict* verdict_;
  std::unique_ptr<WorkloadModel> registers_;
  std::map<std::string, Group> groups_;
  std::set<std::string> doomed_;
  std::map<NodeId, cluster::Version> versions_;
  std::map<cluster::Version, Bytes> atlases_;
  bool calm_ = false;
};

}  // namespace quorate::sim::pool
