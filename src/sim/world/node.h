// One node's share of a keyspace, as clients, faults and judges know it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/membership.h"
#include "node/keyspace.h"
#include "sim/kernel/faulty_drive.h"
#include "sim/kernel/machine.h"
#include "sim/world/stage.h"

namespace quorate::sim {

class Probe;

// A machine for keyspaces, as the stage's seed and tuning have it.
Machine& add_machine(Stage& stage);

class Node final : private Tenant {
 public:
  Node(Stage& stage, Machine& machine, Membership initial);

  // Before its first start: it joins a keyspace that runs this protocol, and knows these members.
  void invite(std::string protocol, std::vector<NodeId> sponsors) {
    configured_ = std::move(protocol);
    sponsors_ = std::move(sponsors);
  }
  void set_newer(bool newer) { newer_ = newer; }  // which release the next process runs

  // Its machine, which other keyspaces may share.
  [[nodiscard]] Machine& machine() const { return *machine_; }
  [[nodiscard]] FaultyDrive& drive() const { return *drive_; }
  [[nodiscard]] NodeId id() const { return machine_->id(); }
  [[nodiscard]] std::uint32_t slot() const { return machine_->slot(); }
  [[nodiscard]] bool up() const { return machine_->up(); }
  [[nodiscard]] bool gone() const { return machine_->gone(); }
  [[nodiscard]] bool paused() const { return machine_->paused(); }
  [[nodiscard]] bool halted() const { return machine_->halted().has_value(); }
  [[nodiscard]] bool dead() const { return machine_->dead(); }
  [[nodiscard]] std::uint64_t process() const { return machine_->process(); }
  [[nodiscard]] Instant now() const { return machine_->alarms().now(); }

  // While it is up: what is asked, and what is looked at.
  [[nodiscard]] node::Keyspace& keyspace() { return *keyspace_; }
  [[nodiscard]] replica::Replica& replica() { return keyspace_->replica(); }
  [[nodiscard]] NodeId leader() const { return leader_; }
  [[nodiscard]] Epoch epoch() const { return epoch_; }

  void operate(std::uint64_t operation);                          // a client's operation arrives
  void gather() { machine_->gather(stage_->tuning.pump_delay); }  // commands were handed in
  void settle() { machine_->settle(); }                           // after anything was asked of it
  // Asks for a change of members, and has judged what comes of it. Where members may lie, others are asked
  // for the same.
  void reconfigure(std::vector<Member> members, replica::Done done = {}, std::vector<Member> base = {});
  void reconfigure_alone(std::vector<Member> members, replica::Done done, std::vector<Member> base);

  // At the end, when all is applied.
  void must_be_whole();  // its rows are those of its digest
  void must_know_as_removed(const std::vector<NodeId>& former);

 private:
  void configure(node::Config& config) override;
  void recovered(KeyspaceId keyspace, const Recovered& log, Index applied) override;
  void opened(node::Keyspace& keyspace) override;
  void stopped() override;
  void written_off() override { stage_->checks.lost(id()); }
  void resumes() override;
  void harmed(Moment until) override { stage_->patience.harmed(slot(), until); }
  void sends(NodeId to, Bytes frame) override;
  void arrives(const Event& frame) override;
  void misses(std::uint32_t from) override { stage_->patience.harmed(from, slot(), stage_->now); }
  void appends(Ticket ticket, const std::vector<Write>& writes) override;
  void durable(Ticket upto) override;
  void state_durable(Index upto) override;
  void flush_ended() override;
  void log_given_up(const std::map<RecordKey, Bytes>& records) override;
  void turned() override;
  void handled(const Event& event) override;
  void operation(std::uint64_t number, bool run) override { stage_->operation(*this, number, run); }
  void leader_changed(KeyspaceId keyspace, NodeId leader, Epoch epoch) override;
  void membership_changed(KeyspaceId keyspace, const Membership& membership) override;
  void generation_changed(KeyspaceId keyspace) override;

  [[nodiscard]] Descriptor watched(Descriptor protocol);
  void judge_protocol();
  void judge_removed();
  void transmit(std::uint32_t target, Bytes frame, ReadJudge::Stamp stamp);
  void trace_frame(Trace::Line& line, const Bytes& frame);

  Stage* stage_;
  Machine* machine_;
  FaultyDrive* drive_;
  Membership initial_;
  std::string configured_;  // its protocol
  std::vector<NodeId> sponsors_;
  std::vector<Descriptor> protocols_;  // that it may run, each watched
  bool newer_ = false;

  // Of the process.
  node::Keyspace* keyspace_ = nullptr;
  Probe* probe_ = nullptr;  // around its protocol, if it runs one
  struct Made {             // a protocol that the checks do not know of yet
    Recovered from;
    Membership initial;
  };
  std::optional<Made> made_;
  Index logged_;            // up to here the log was cut at the start
  Index arriving_;          // the state whose chunk came last, if no protocol announces it
  Ticket earlier_tickets_;  // the last of earlier generations: each protocol counts its own from 1
  Ticket submitted_;
  std::shared_ptr<const storage::Reader> pinned_;  // a client that reads an old state, through a restore too
  bool runs_newer_ = false;
  std::uint64_t frames_ = 0;  // sent while it is newer
  Index seen_applied_;
  struct Grounds {  // on which it takes others for removed
    Index applied;
    Index membership;
    std::size_t departed = 0;
    bool rejoining = false;
    bool operator==(const Grounds&) const = default;
  };
  Grounds grounds_;  // when that was last judged
  NodeId leader_;
  Epoch epoch_;
};

}  // namespace quorate::sim
