// One node's share of a keyspace, as clients, faults and judges know it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/membership.h"
#include "sim/judges/watched_replica.h"
#include "sim/kernel/faulty_drive.h"
#include "sim/world/stage.h"

namespace quorate::sim {

// A machine for keyspaces, as the stage's seed and tuning have it.
Machine& add_machine(Stage& stage);

class Node final : public WatchedReplica {
 public:
  Node(Stage& stage, Machine& machine, Membership initial);

  // Before its first start: it joins a keyspace that runs this protocol, and knows these members.
  void invite(std::string protocol, std::vector<NodeId> sponsors) {
    configured_ = std::move(protocol);
    sponsors_ = std::move(sponsors);
  }
  void set_newer(bool newer) { newer_ = newer; }  // which release the next process runs

  // Its machine, which other keyspaces may share.
  [[nodiscard]] FaultyDrive& drive() const { return *drive_; }
  [[nodiscard]] std::uint32_t slot() const { return machine().slot(); }
  [[nodiscard]] bool up() const { return machine().up(); }
  [[nodiscard]] bool gone() const { return machine().gone(); }
  [[nodiscard]] bool paused() const { return machine().paused(); }
  [[nodiscard]] bool halted() const { return machine().halted().has_value(); }
  [[nodiscard]] bool dead() const { return machine().dead(); }
  [[nodiscard]] std::uint64_t process() const { return machine().process(); }
  [[nodiscard]] Instant now() const { return machine().alarms().now(); }

  // While it is up.
  [[nodiscard]] NodeId leader() const { return leader_; }
  [[nodiscard]] Epoch epoch() const { return epoch_; }

  void operate(std::uint64_t operation);                          // a client's operation arrives
  void gather() { machine().gather(stage_->tuning.pump_delay); }  // commands were handed in
  void settle() { machine().settle(); }                           // after anything was asked of it
  // Asks for a change of members, and has judged what comes of it. Where members may lie, others are asked
  // for the same.
  void reconfigure(std::vector<Member> members, replica::Done done = {}, std::vector<Member> base = {});
  void reconfigure_alone(std::vector<Member> members, replica::Done done, std::vector<Member> base);

 private:
  [[nodiscard]] bool runs_newer() const override { return runs_newer_; }
  void applied() override;
  void configure(node::Config& config) override;
  void recovered(KeyspaceId keyspace, const Recovered& log, Index applied) override;
  void stopped() override;
  void resumes() override;
  void harmed(Moment until) override { stage_->patience.harmed(slot(), until); }
  void sends(NodeId to, Bytes frame) override;
  void arrives(const Event& frame) override;
  void misses(std::uint32_t from) override;
  void appends(Ticket ticket, const std::vector<Write>& writes) override;
  void state_durable(Index upto) override;
  void log_given_up(const std::map<RecordKey, Bytes>& records) override;
  void turned() override;
  void handled(const Event& event) override;
  void operation(std::uint64_t number, bool run) override { stage_->operation(*this, number, run); }
  void leader_changed(KeyspaceId keyspace, NodeId leader, Epoch epoch) override;
  void membership_changed(KeyspaceId keyspace, const Membership& membership) override;
  void generation_changed(KeyspaceId keyspace) override;

  void transmit(std::uint32_t target, Bytes frame, ReadJudge::Stamp stamp);
  void trace_frame(Trace::Line& line, const Bytes& frame);

  Stage* stage_;
  FaultyDrive* drive_;
  Membership initial_;
  std::string configured_;  // its protocol
  std::vector<NodeId> sponsors_;
  std::vector<Descriptor> protocols_;  // that it may run, each watched
  bool newer_ = false;

  // Of the process.
  std::shared_ptr<const storage::Reader> pinned_;  // a client that reads an old state, through a restore too
  bool runs_newer_ = false;
  std::uint64_t frames_ = 0;  // sent while it is newer
  NodeId leader_;
  Epoch epoch_;
};

}  // namespace quorate::sim
