// All that lives on one machine of a pool's run: the server's own pool, with registers as its keyspaces.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/pool.h"
#include "sim/kernel/faulty_drive.h"
#include "sim/pool/replica.h"

namespace quorate::sim::pool {

class Resident final : public Tenant, private cluster::Listener {
 public:
  Resident(Scene& scene, Machine& machine);

  void start();                   // unless it is up, or may not
  void stop(const char* reason);  // with a random share of what its disk had not synced
  void admit(cluster::Delta seed);
  void set_newer(bool newer) { newer_ = newer; }  // which release the next process runs

  [[nodiscard]] NodeId id() const { return machine_->id(); }
  [[nodiscard]] bool runs() const { return machine_->up() && !machine_->paused(); }
  [[nodiscard]] bool runs_newer() const { return runs_newer_; }
  [[nodiscard]] bool is_starting() const { return starting_; }
  [[nodiscard]] bool is_founder() const;
  [[nodiscard]] bool admitted() const { return is_founder() || seed_; }
  [[nodiscard]] cluster::Machine description() const;
  [[nodiscard]] Machine& machine() const { return *machine_; }
  [[nodiscard]] FaultyDrive& drive() const { return static_cast<FaultyDrive&>(machine_->drive()); }
  [[nodiscard]] cluster::Pool& pool() const { return *pool_; }  // while it is up
  [[nodiscard]] Replica& replica(NodeId member) const {
    return *replicas_.at(member);
  }  // that was opened here

  // Judges and faults see a frame of a keyspace. None: it is lost.
  [[nodiscard]] std::optional<ReadJudge::Stamp> let_pass(Replica& from, NodeId to, const Bytes& frame);
  void transmit(KeyspaceId channel, NodeId to, Bytes frame, ReadJudge::Stamp stamp);

  static constexpr const char* told_to_stop = "is told to stop";  // any other reason must be in its disk
  bool has_stopped_replica = false;                               // in this process

 private:
  [[nodiscard]] Descriptor watched(const Descriptor& protocol) const;
  [[nodiscard]] node::KeyspaceConfig keyspace_config(const std::string& name, const std::string& protocol);

  void configure(node::Config& config) override;
  void sends(NodeId /*to*/, Bytes /*frame*/) override {}
  void sends_on(KeyspaceId channel, NodeId to, Bytes frame) override;
  void arrives(const Event& frame) override;
  void misses(std::uint32_t from) override;
  void harmed(Moment until) override;
  void resumes() override;
  void turned() override;
  void say(Level level, const std::string& words) override;
  void recovered(KeyspaceId keyspace, const Recovered& log, Index applied) override;

  void changed() override;
  void closing(node::Keyspace& keyspace, std::function<void()> done) override;

  Scene* scene_;
  Machine* machine_;
  std::vector<Descriptor> protocols_;  // each watched
  cluster::Pool* pool_ = nullptr;
  std::optional<cluster::Delta> seed_;
  std::map<NodeId, Judge::Group*> seats_;                // of the rows that it has configured
  std::map<NodeId, std::unique_ptr<Replica>> replicas_;  // ever opened, by member
  bool starting_ = false;
  bool newer_ = false;
  bool runs_newer_ = false;
};

}  // namespace quorate::sim::pool
