#include "sim/world/neighbours.h"

#include <fmt/format.h>

#include "sim/workloads/register_model.h"

namespace quorate::sim {

namespace {

// Where members may lie or most disks are damaged, the first keyspace has rules for what it bears which the
// others do not share.
std::uint32_t draw_neighbours(const RunState& run) {
  if (run.options.byzantine() || run.options.damaged_majority) return 0;
  if (run.options.keyspaces != 0) return run.options.keyspaces - 1;
  if (run.options.edition < 2 || run.options.crash) return 0;
  Rng rng(run.seed ^ 0x4e45'4947);
  return rng.chance(0.25) ? static_cast<std::uint32_t>(rng.between(1, 2)) : 0;
}

void add_neighbour(RunState& run, Rng& rng) {
  Options options = run.options;
  options.changes.clear();
  options.model = "register";
  if (!run.options.beside.empty() && rng.chance(0.6))
    options.protocol = run.options.beside[rng.below(run.options.beside.size())];
  const bool quiet = rng.chance(0.5);
  options.operations = quiet ? static_cast<std::uint32_t>(rng.between(1, 10)) : run.options.operations / 3;
  const KeyspaceId group(run.keyspaces.size() + 1);
  KeyspaceRun& added =
      run.keyspaces.emplace_back(run.kernel, group, std::move(options), rng.fork(), *run.registers);
  added.stage.tuning = run.stage.tuning;
  if (quiet) {
    added.stage.tuning.replica.flush_after_entries = 100'000;
    added.stage.tuning.replica.flush_after_bytes = 12U << 20U;
  }
  added.initial = run.main.initial;
  added.stage.checks.founded(added.initial);
  for (const auto& machine : run.kernel.machines)
    added.nodes.push_back(std::make_unique<Node>(added.stage, *machine, added.initial));
  const auto clients = static_cast<std::uint32_t>(rng.between(1, 3));
  const Duration think = run.length * clients / std::max(added.options.operations, 1U) / 2;
  added.clients =
      std::make_unique<Clients>(added.stage, rng.fork(), clients, 2, think, added.options.operations,
                                [&run, &added](Rng& r) { return added.any_to_ask(r, run.plan.over()); });
}

}  // namespace

void add_neighbours(RunState& run) {
  const std::uint32_t count = draw_neighbours(run);
  if (count == 0) return;
  Rng rng(run.seed ^ 0x4e45'4948);
  // Soon reached, so that a keyspace in which little happens is asked for checkpoints.
  run.stage.tuning.log_bytes = run.stage.tuning.segment_bytes * rng.between(2, 6);
  run.registers = make_register_workload();
  for (std::uint32_t i = 0; i < count; ++i) add_neighbour(run, rng);
}

// The log is cut only in front of what every keyspace has in its state, so one that idles could hold it all.
std::string overgrown_log(const RunState& run) {
  if (run.keyspaces.size() == 1) return {};
  const std::uint64_t most = run.stage.tuning.log_bytes + 2 * run.stage.tuning.segment_bytes;
  for (Node* node : run.main.members()) {
    if (const std::uint64_t live = node->drive().log_stats().live_bytes; live > most)
      return fmt::format("node {} keeps {} bytes of its log, and {} are allowed", node->id().value, live,
                         most);
  }
  return {};
}

}  // namespace quorate::sim
