// One simulated machine: a clock, a drive, and while it is up a process with the server's own node in it.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/node.h"
#include "sim/kernel/alarms.h"
#include "sim/kernel/drive.h"
#include "sim/kernel/simulated_io.h"
#include "sim/kernel/tenant.h"

namespace quorate::sim {

struct Kernel;

[[nodiscard]] inline std::uint32_t slot_of(NodeId id) { return static_cast<std::uint32_t>(id.value - 1); }

class Machine final : private node::Tap {
 public:
  static constexpr ClusterId cluster{7};

  Machine(Kernel& kernel, std::uint32_t slot, Rng rng, Clock clock, std::unique_ptr<Drive> drive);
  ~Machine() override;

  void host(KeyspaceId group, Tenant& tenant) { tenants_[group] = &tenant; }
  void host_all(Tenant& tenant) { tenants_[KeyspaceId()] = &tenant; }  // every group that has no other
  void evict(KeyspaceId group) { tenants_.erase(group); }
  [[nodiscard]] Tenant* tenant(KeyspaceId group) const;  // null if it does not host that group
  [[nodiscard]] const std::map<KeyspaceId, Tenant*>& tenants() const { return tenants_; }

  // Starts a process, or tells why the node refuses. Then the machine is to be stopped.
  [[nodiscard]] std::expected<void, std::string> start();
  // The process dies, also within a step. `survival` is of what the disk was not told to sync.
  void stop(Drive::Survival survival, const char* reason);
  void end_process();                             // and nothing else happens
  void set_ready(bool ready) { ready_ = ready; }  // else nobody starts it yet
  void write_off();                               // it never starts again
  // The process must stop, and whoever runs the machine does that after the step.
  void halt(const std::string& reason);
  void die(const std::string& reason);  // the same, and nobody sees what it does until then

  void handle(Event&& event);               // one of this machine, already due
  void schedule(Duration in, Event event);  // for this process
  void settle();                            // after anything was asked of the node: its turn ends
  void gather(Duration mean);               // but not before about so long from now
  void pause() { paused_ = up(); }
  void resume();
  void stall(bool on) { stalled_ = on; }  // the disk does nothing, and does not fail
  void jump(Duration by);                 // its clock

  [[nodiscard]] std::uint32_t slot() const { return slot_; }
  [[nodiscard]] NodeId id() const { return NodeId(slot_ + 1); }
  [[nodiscard]] bool up() const { return process_ != nullptr; }
  [[nodiscard]] bool gone() const { return gone_; }
  [[nodiscard]] bool ready() const { return ready_ && !gone_; }
  [[nodiscard]] bool paused() const { return paused_; }
  [[nodiscard]] bool stalled() const { return stalled_; }
  [[nodiscard]] bool dead() const { return dead_; }
  [[nodiscard]] const std::optional<std::string>& halted() const { return halted_; }  // why
  [[nodiscard]] std::uint64_t process() const { return stamp_; }  // differs after each start and stop
  [[nodiscard]] node::Node& node() { return process_->node; }
  [[nodiscard]] Kernel& kernel() { return *kernel_; }
  [[nodiscard]] Drive& drive() { return *drive_; }
  [[nodiscard]] Alarms& alarms() { return alarms_; }
  [[nodiscard]] Rng& rng() { return rng_; }

 private:
  struct Process {
    Process(Machine& machine, node::Config config, node::Tap& tap)
        : io(machine), node(std::move(config), io, machine.drive(), tap) {}
    SimulatedIo io;
    node::Node node;
    std::map<std::uint32_t, std::uint64_t> met;  // the process of each peer that it has shaken hands with
    bool gathers = false;
  };
  class Step;

  [[nodiscard]] bool current(const Event& event) const;
  void dispatch(Event&& event);
  void perform(const Event& event);
  void turn();
  [[nodiscard]] bool shakes_hands(Machine& peer);

  // Each goes to the tenant of the keyspace.
  void say(Level level, const std::string& words) override;
  void halts(const std::string& reason) override { halt(reason); }
  void recovered(KeyspaceId keyspace, const Recovered& log, Index applied) override;
  void opened(node::Keyspace& keyspace) override;
  void erased(KeyspaceId keyspace) override { tenant(keyspace)->erased(keyspace); }
  void leader_changed(KeyspaceId keyspace, NodeId leader, Epoch epoch) override;
  void membership_changed(KeyspaceId keyspace, const Membership& membership) override;
  void generation_changed(KeyspaceId keyspace) override;

  Kernel* kernel_;
  std::uint32_t slot_;
  Rng rng_;
  Alarms alarms_;
  std::unique_ptr<Drive> drive_;
  std::map<KeyspaceId, Tenant*> tenants_;
  std::uint64_t incarnation_ = 0;
  std::uint64_t stamp_ = 0;  // of the events of its process
  std::unique_ptr<Process> process_;
  std::unique_ptr<Process> ended_;  // within the step that is still under way
  bool in_step_ = false;
  std::vector<Event> held_;  // while it is paused
  std::optional<std::string> halted_;
  bool paused_ = false;
  bool stalled_ = false;
  bool dead_ = false;
  bool gone_ = false;
  bool ready_ = true;
};

}  // namespace quorate::sim
