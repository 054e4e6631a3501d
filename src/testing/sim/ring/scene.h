// The machines of a ring's run, each with the server's own member on it, and a calendar.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "redis/ring/group.h"
#include "sim/kernel/faulty_drive.h"
#include "sim/kernel/kernel.h"

namespace quorate::sim::ring {

class Scene;
using Line = std::vector<std::string>;

struct Plot {
  std::uint32_t founders = 3;
  std::uint32_t copies = 3;
  std::uint32_t zones = 0;
  Duration round_time = 1s;
};

class Resident final : public Tenant {
 public:
  Resident(Scene& scene, Machine& its_machine);

  [[nodiscard]] bool runs() const { return machine.up() && !machine.paused(); }
  [[nodiscard]] eventual::Group& group() const { return *group_; }  // while it is up
  [[nodiscard]] const eventual::Site& site() const { return group_->site(); }
  [[nodiscard]] FaultyDrive& drive() const { return static_cast<FaultyDrive&>(machine.drive()); }
  void start();  // unless it is up, or gone
  void lose_state();
  // `done` gets the reply, in RESP, unless the process ends first.
  void ask(const Line& line, eventual::Quorum quorum, std::function<void(const std::string&)> done);

  Machine& machine;
  Duration clock_error{};

 private:
  [[nodiscard]] std::uint64_t unix_us() const;
  void configure(node::Config& config) override;
  void sends(NodeId /*to*/, Bytes /*frame*/) override {}
  void sends_on(KeyspaceId channel, NodeId to, Bytes frame) override;
  void say(Level level, const std::string& words) override;

  Scene* scene_;
  eventual::Group* group_ = nullptr;
};

class Scene {
 public:
  Scene(const Plot& its_plot, Rng its_rng);  // with its founders running
  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;
  ~Scene() { kernel.end_processes(); }

  Resident& add_machine();
  void in(Duration wait, std::function<void()> act);
  void run_for(Duration time);
  bool run_until(const std::function<bool()>& reached, Duration within);
  std::string call(Resident& at, const Line& line, eventual::Quorum quorum = {});
  void cut(std::uint64_t name, std::uint32_t side);  // a bit for each machine

  // Why the members are not at rest: all hold the same, and only what they own. Empty if they are.
  [[nodiscard]] std::string unrest() const;
  [[nodiscard]] bool failed() const { return kernel.verdict.failure().has_value(); }
  void say(const std::string& words) const;

  const Plot plot;
  Rng rng;
  Kernel kernel;
  std::vector<std::unique_ptr<Resident>> residents;
  std::function<void(const std::string&)> narrator;
  std::uint64_t bytes_sent = 0;  // but for the charter's log

 private:
  std::map<std::uint64_t, std::function<void()>> acts_;
  std::uint64_t last_act_ = 0;
};

}  // namespace quorate::sim::ring
