// All that lives on one machine of a pool's run: the server's own pool, with registers as its keyspaces.
#pragma once

#include <optional>
#include <set>

#include "cluster/pool.h"
#include "sim/kernel/faulty_drive.h"
#include "sim/kernel/machine.h"

namespace quorate::sim::pool {

class Scene;

class Resident final : public Tenant, private cluster::Listener {
 public:
  Resident(Scene& scene, Machine& machine);

  void start();                   // unless it is up, or may not
  void stop(const char* reason);  // with a random share of what its disk had not synced
  void admit(cluster::Delta seed) { seed_ = std::move(seed); }
  void write_off() { machine_->write_off(); }

  [[nodiscard]] NodeId id() const { return machine_->id(); }
  [[nodiscard]] bool runs() const { return machine_->up() && !machine_->paused(); }
  [[nodiscard]] bool is_founder() const;
  [[nodiscard]] bool admitted() const { return is_founder() || seed_; }
  [[nodiscard]] cluster::Machine description() const;
  [[nodiscard]] Machine& machine() const { return *machine_; }
  [[nodiscard]] FaultyDrive& drive() const { return static_cast<FaultyDrive&>(machine_->drive()); }
  [[nodiscard]] cluster::Pool& pool() const { return *pool_; }  // while it is up

  static constexpr const char* told_to_stop = "is told to stop";  // any other reason fails the run
  bool has_stopped_replica = false;                               // in this process
  bool may_refuse = false;                                        // to start

 private:
  [[nodiscard]] node::KeyspaceConfig keyspace_config(const std::string& name,
                                                     const std::string& protocol) const;

  void configure(node::Config& config) override;
  void sends(NodeId /*to*/, Bytes /*frame*/) override {}
  void sends_on(KeyspaceId channel, NodeId to, Bytes frame) override;
  void turned() override;
  void say(Level level, const std::string& words) override;
  void opened(node::Keyspace& keyspace) override;
  void erased(KeyspaceId keyspace) override;
  void leader_changed(KeyspaceId keyspace, NodeId leader, Epoch epoch) override;
  void membership_changed(KeyspaceId keyspace, const Membership& /*membership*/) override {
    unsettled_.insert(keyspace);
  }
  void generation_changed(KeyspaceId keyspace) override { unsettled_.insert(keyspace); }

  void changed() override;
  void closing(node::Keyspace& keyspace, std::function<void()> done) override;

  Scene* scene_;
  Machine* machine_;
  cluster::Pool* pool_ = nullptr;
  std::optional<cluster::Delta> seed_;
  std::map<KeyspaceId, std::pair<std::string, NodeId>> replicas_;  // ever opened: name and member
  std::set<KeyspaceId> unsettled_;                                 // their members are to be judged
  bool starting_ = false;
};

}  // namespace quorate::sim::pool
