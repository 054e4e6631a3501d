// The eyes of a keyspace's judges on one of its members: a node, or a seat of a pool. It tells them what the
// replica recovers, writes, sends and applies. It outlives the processes of its machine.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "node/keyspace.h"
#include "sim/judges/checks.h"
#include "sim/judges/read_judge.h"
#include "sim/kernel/machine.h"

namespace quorate::sim {

class Probe;

class WatchedReplica : public Tenant {
 public:
  // It becomes the machine's tenant for this group.
  WatchedReplica(Machine& machine, KeyspaceId group, NodeId member, Checks& checks, ReadJudge& reads);

  // The same protocol, with a probe around each instance. `find` gives the member that it is made for.
  using Find = std::function<WatchedReplica&(NodeId member)>;
  [[nodiscard]] static Descriptor watched(Descriptor protocol, Find find);

  [[nodiscard]] Machine& machine() const { return *machine_; }
  [[nodiscard]] NodeId id() const { return member_; }
  [[nodiscard]] bool is_open() const {
    return keyspace_ != nullptr && machine_->up() && machine_->node().find(group_) != nullptr;
  }
  // While it is open.
  [[nodiscard]] node::Keyspace& keyspace() { return *keyspace_; }
  [[nodiscard]] replica::Replica& replica() { return keyspace_->replica(); }

  // Whoever carries its frames tells of them. The stamp travels with the frame.
  [[nodiscard]] ReadJudge::Stamp tells(NodeId to, const Bytes& frame);
  void hears(NodeId from, ReadJudge::Stamp stamp) { reads_->arrived(from, member_, stamp); }

  // At the end, when all is applied. `model` makes its state machine.
  void judge_final_state(const WorkloadModel& model);

 protected:
  [[nodiscard]] virtual bool runs_newer() const = 0;     // a later release (newer_version.h)
  virtual void applied() {}                              // more, and no command is half done
  [[nodiscard]] bool has_news();                         // since the last turned()
  void receives_state(Index upto) { arriving_ = upto; }  // that no protocol announces; none: it is announced

  void recovered(KeyspaceId keyspace, const Recovered& log, Index applied) override;
  void opened(node::Keyspace& keyspace) override;
  void stopped() override;
  void written_off() override { checks_->lost(member_); }
  void appends(Ticket ticket, const std::vector<Write>& /*writes*/) override { submitted_ = ticket; }
  void durable(Ticket upto) override;
  void state_durable(Index upto) override { checks_->state_durable(member_, upto); }
  void flush_ended() override;
  void log_given_up(const std::map<RecordKey, Bytes>& records) override {
    checks_->damaged(member_, records);
  }
  void turned() override;
  // The same change may be told again, in force.
  void membership_changed(KeyspaceId /*keyspace*/, const Membership& /*membership*/) override {
    grounds_ = {};
  }
  void generation_changed(KeyspaceId keyspace) override;

 private:
  template <class Told, class Settings, class Make>
  auto probed(const Settings& settings, Recovered recovered, const Witness& witness, const Make& make);
  void judge_protocol();
  void judge_removed();
  void must_know_as_removed();
  void must_be_whole(const WorkloadModel& model);

  Machine* machine_;
  KeyspaceId group_;
  NodeId member_;
  Checks* checks_;
  ReadJudge* reads_;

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
  Index seen_applied_;
  struct Grounds {  // on which it takes others for removed
    Index applied;
    Index membership;
    std::size_t departed = 0;
    bool rejoining = false;
    bool operator==(const Grounds&) const = default;
  };
  Grounds grounds_;  // when that was last judged
};

}  // namespace quorate::sim
