#include "quorate/simulate.h"

#include <fstream>

#include <fmt/format.h>

#include "quorate/detail/exception.h"
#include "quorate/detail/workload.h"
#include "registry/registry.h"
#include "sim/world/world.h"

namespace quorate {
namespace {

std::expected<sim::Options, std::string> options_of(const MakeStateMachine& make,
                                                    const Simulation& simulation) {
  if (!make) return std::unexpected("the function that makes the state machine is empty");
  if (!simulation.command) return std::unexpected("command is empty; clients need commands to propose");
  if (simulation.runs == 0 || simulation.operations == 0)
    return std::unexpected("runs and operations must be at least 1");
  if (simulation.nodes > 9) return std::unexpected("nodes must be at most 9");
  const auto protocol = registry::find(simulation.protocol);
  if (!protocol) return std::unexpected(protocol.error());
  if ((*protocol)->faults == FaultModel::byzantine)
    return std::unexpected(simulation.protocol +
                           " is not simulated here; test the state machine under a protocol for crashes");
  const auto faults = sim::FaultSet::parse(simulation.faults);
  if (!faults) return std::unexpected(faults.error());
  sim::Options options;
  options.protocol = **protocol;
  options.faults = *faults;
  options.nodes = simulation.nodes;
  options.operations = simulation.operations;
  return options;
}

sim::Result run_once(const sim::Options& options, embedding::Reference& reference, sim::Trace* trace) {
  sim::Result failed;
  try {
    const auto workload = embedding::make_workload(reference);
    return sim::World(options, *workload, reference.seed(), trace).run();
  } catch (...) {
    failed.property = "exception";
    failed.failure = embedding::exception_text();
  }
  return failed;
}

// Tracing is slow, so only the failed seed is traced, in a second run.
std::string write_trace(const sim::Options& options, embedding::Reference reference,
                        const std::string& path) {
  sim::Trace trace;
  sim::Trace::Line(trace, {}, "run")
      .field("title",
             fmt::format("your state machine on {}, seed {}", options.protocol.name, reference.seed()))
      .field("repeat", fmt::format("quorate::simulate with first_seed = {}", reference.seed()));
  run_once(options, reference, &trace);
  std::ofstream file(path, std::ios::binary);
  file << trace.finish();
  file.close();
  return (file ? "; see it with: quorate lab show " : "; cannot write ") + path;
}

}  // namespace

SimulationReport simulate(const MakeStateMachine& make, const Simulation& simulation) {
  SimulationReport report;
  const auto options = options_of(make, simulation);
  if (!options) {
    report.violated = "options";
    report.text = options.error();
    return report;
  }
  for (std::uint64_t run = 0; run < simulation.runs; ++run) {
    report.seed = simulation.first_seed + run;
    embedding::Reference reference(make, simulation, report.seed);
    const sim::Result result = run_once(*options, reference, nullptr);
    report.commands += reference.commands();
    report.faults += result.plan.size();
    if (result.ok) continue;
    report.violated = result.property;
    report.text = fmt::format("seed {} failed: {}: {}", report.seed, result.property, result.failure);
    if (!simulation.trace_file.empty())
      report.text += write_trace(*options, {make, simulation, report.seed}, simulation.trace_file);
    return report;
  }
  report.ok = true;
  report.text =
      fmt::format("{} runs passed: {} commands, {} faults", simulation.runs, report.commands, report.faults);
  return report;
}

std::future<SimulationReport> simulate_async(MakeStateMachine make, Simulation simulation) {
  return std::async(std::launch::async, simulate, std::move(make), std::move(simulation));
}

}  // namespace quorate
