// One replica of a keyspace of the pool, under the judges of that keyspace.
#pragma once

#include <string>

#include "sim/judges/watched_replica.h"
#include "sim/pool/judge.h"

namespace quorate::sim::pool {

class Resident;
class Scene;

class Replica final : public WatchedReplica {
 public:
  Replica(Scene& scene, Resident& resident, KeyspaceId group, NodeId member, Judge::Group& judges);

  using WatchedReplica::recovered;

 private:
  [[nodiscard]] bool runs_newer() const override;
  void configure(node::Config& /*config*/) override {}  // the pool does
  void opened(node::Keyspace& keyspace) override;
  void erased(KeyspaceId keyspace) override;
  void sends(NodeId /*to*/, Bytes /*frame*/) override {}
  // These two are only for a member that is a node. The pool carries the frames of seats.
  void sends_on(KeyspaceId channel, NodeId to, Bytes frame) override;
  void arrives(const Event& frame) override { hears(NodeId(frame.number), frame.stamp); }
  void misses(std::uint32_t from) override;
  void resumes() override;
  void turned() override;
  void leader_changed(KeyspaceId keyspace, NodeId leader, Epoch epoch) override;
  void membership_changed(KeyspaceId keyspace, const Membership& membership) override;
  void generation_changed(KeyspaceId keyspace) override;

  Scene* scene_;
  Resident* resident_;
  Judge::Group* judges_;
  bool unsettled_ = false;  // its members are to be judged
};

}  // namespace quorate::sim::pool
