// Aims the kernel's faults at a pool. All of them pass, but one machine may lose data, where every keyspace
// can bear that.
#pragma once

#include <cstdint>
#include <map>

#include "sim/faults/injector.h"
#include "sim/pool/operators.h"
#include "sim/pool/scene.h"

namespace quorate::sim::pool {

class Harm final : public Targets {
 public:
  Harm(Scene& scene, Operators& operators);

  void plan(Moment from, Moment until);
  void heal();

 private:
  [[nodiscard]] bool can_bear_a_loss() const;
  void stop_a_replica(std::uint32_t number, Rng& rng);
  void hand_over(std::uint32_t number, Rng& rng);
  void spring(FaultKind kind, const Machine& at);

  [[nodiscard]] Bounds bounds() const override { return {.drift_ppm = most_drift_ppm}; }
  [[nodiscard]] Machine* any_victim(Rng& rng) override;
  [[nodiscard]] bool follows(const Machine& machine) const override {
    return machine.up();
  }  // in some keyspace
  [[nodiscard]] std::string draw_state(Machine& machine, const Fault& fault) override;
  void set_release(const Machine& machine, bool newer) override;
  void fail(const char* property, std::string what) override;
  void begin(std::uint32_t number, Rng& rng) override;
  void go_on(std::uint32_t number, std::uint32_t slot) override;
  void end(std::uint32_t number) override;
  void over() override {}

  Scene* scene_;
  Operators* operators_;
  Plan& plan_ = scene_->plan;
  Supervisor supervisor_{scene_->kernel, plan_, *this, scene_->rng, std::nullopt};
  Injector injector_{scene_->kernel, plan_, *this, supervisor_, scene_->rng};
  std::map<FaultKind, std::uint32_t> traps_;  // faults that wait for their moment
};

}  // namespace quorate::sim::pool
