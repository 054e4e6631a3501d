// Aims the faults of a run at its first keyspace. It does those that concern members and leaders, through the
// operators and the ambushes.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/faults/ambush.h"
#include "sim/faults/targets.h"
#include "sim/world/operators.h"

namespace quorate::sim {

class Aims final : public Targets, public Powers {
 public:
  Aims(RunState& run, Supervisor& supervisor, Operators& operators, const Victims& victims);

  [[nodiscard]] Ambushes& ambushes() { return ambushes_; }

 private:
  void cut_snapshots(std::uint32_t from, std::uint32_t to);

  // Targets.
  [[nodiscard]] Bounds bounds() const override;
  [[nodiscard]] Machine* any_victim(Rng& rng) override;
  [[nodiscard]] bool follows(const Machine& machine) const override;
  [[nodiscard]] std::string draw_state(Machine& machine, const Fault& fault) override;
  void set_release(const Machine& machine, bool newer) override { node(machine.slot()).set_newer(newer); }
  void fail(const char* property, std::string what) override {
    run_->stage.checks.fail(property, std::move(what));
  }
  void begin(std::uint32_t number, Rng& rng) override;
  void go_on(std::uint32_t number, std::uint32_t slot) override;
  void end(std::uint32_t number) override;
  void over() override { ambushes_.over(); }

  // Powers.
  std::uint32_t node_count() override { return static_cast<std::uint32_t>(run_->nodes.size()); }
  Node& node(std::uint32_t slot) override { return *run_->nodes[slot]; }
  void stop(Node& node, Drive::Survival survival, const char* reason, Duration down) override;
  void change_members(Node& at, Rng& rng) override { operators_->change_members(at, rng); }
  void ask_again(Node& at) override { operators_->ask_again(at); }
  void hand_over(Node& leader, Rng& rng) override { operators_->hand_over(leader, rng); }
  void burst(Node& at, unsigned commands) override;
  void took_effect(std::uint32_t number) override { run_->plan.took_effect(number); }
  void took_down(std::uint32_t number, Node& node) override { run_->plan.took_down(number, node.machine()); }

  RunState* run_;
  Supervisor* supervisor_;
  Operators* operators_;
  const Victims* victims_;
  Ambushes ambushes_;
  std::vector<std::uint32_t> snapshot_cuts_;  // faults that wait for a snapshot's chunk
};

}  // namespace quorate::sim
