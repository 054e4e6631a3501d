// What the parts of a run of keyspaces share.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/faults/damaged_frame.h"
#include "sim/faults/plan.h"
#include "sim/world/keyspace_run.h"

namespace quorate::sim {

enum class Phase : std::uint8_t { faults, recovery, trial, quiet, over };

struct RunState {
  RunState(Options of_run, const WorkloadModel& model, std::uint64_t its_seed, Trace* trace)
      : seed(its_seed),
        kernel(Rng(seed).fork(), {}, trace),
        main(keyspaces.emplace_back(kernel, first_keyspace, std::move(of_run), Rng(seed), model)),
        rng(stage.rng.fork()),
        plan(kernel, options.edition >= 2) {}

  void enter(Phase next, const char* name) {
    phase = next;
    entered = kernel.now;
    if (stage.trace != nullptr) Trace::Line(*stage.trace, kernel.now, "phase").field("what", name);
  }
  void rest() {  // the clients ask for nothing new
    for (auto& run : keyspaces) run.rest();
    enter(Phase::quiet, "quiet");
  }
  [[nodiscard]] std::string called(const KeyspaceRun& run) const {  // in front of what is said of it
    return &run == &main
               ? ""
               : "keyspace " + run.stage.name + " (" + std::string(run.options.protocol.name) + "): ";
  }
  [[nodiscard]] bool any_gone() const {
    return std::ranges::any_of(nodes, [](const auto& node) { return node->gone(); });
  }
  [[nodiscard]] bool byzantine_now() const { return stage.checks.last_judge().byzantine(); }

  std::uint64_t seed;
  Kernel kernel;
  std::unique_ptr<WorkloadModel> registers;  // of the further keyspaces
  std::deque<KeyspaceRun> keyspaces;         // by their ids, from 1
  // The first one, and its parts: operators, ambushes and trials aim at it.
  KeyspaceRun& main;
  Options& options = main.options;
  Stage& stage = main.stage;
  std::vector<std::unique_ptr<Node>>& nodes = main.nodes;
  Rng rng;  // for what is not drawn in advance
  Plan plan;
  Moment length{};  // of the phase with faults
  Phase phase = Phase::faults;
  Moment entered{};  // that phase
};

}  // namespace quorate::sim
