// Tests your state machine in a simulated cluster whose network, disks and clocks fail.
// Link quorate::simulator.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <string>
#include <string_view>

#include "quorate/state_machine.h"

namespace quorate {

struct Simulation {
  // Turns a random number into a request. The same number must give the same request.
  using Generate = std::function<std::string(std::uint64_t random)>;
  // Returns the state machine's answer to `query`.
  using Read = std::function<std::string(std::string_view query)>;

  // Makes the commands that clients propose. Required. Include malformed ones if clients can send them.
  Generate command = {};
  // Makes queries, whose answers are compared between the nodes. Optional.
  Generate query = {};
  // Your own rule, such as "no balance is negative". It must return true after every command. Optional.
  std::function<bool(const Read& read)> invariant = {};

  std::uint64_t first_seed = 1;    // A seed decides everything in a run, so it repeats the run exactly.
  std::uint64_t runs = 100;        // with consecutive seeds
  std::uint32_t operations = 500;  // of clients in each run; about half of them are commands
  std::uint32_t nodes = 0;         // at the start of a run, at most 9; 0: each seed draws 1 to 5
  std::string protocol = "raft";   // or "multi_paxos", "zab", "paxos"
  std::string faults = "all";      // as for `quorate sim --faults`: "none", "loss,partition", "all,-drift"
  std::string trace_file = {};     // If set, it receives the failed run. `quorate lab show FILE` opens it.
};

struct SimulationReport {
  bool ok = false;             // Every run passed.
  std::string text;            // One line for people: the totals, or the seed and what went wrong.
  std::string violated;        // The name of the failed check; "options" if the Simulation is unusable.
  std::uint64_t seed = 0;      // of the last run, which is the failed one if one failed
  std::uint64_t commands = 0;  // executed in all runs
  std::uint64_t faults = 0;    // scheduled in all runs
};

// Runs the state machines of `make` as `simulation` says, and stops at the first run that fails. It runs on
// the calling thread and opens no socket.
//
// One more copy of the state machine executes the same commands and suffers no fault. A run fails if a node
// differs from that copy in a "result", in its "state" or in an "answer". It also fails on a broken
// "invariant", on an "exception", and on any check of `quorate sim`, such as linearizability.
//
// A plain models::Model may use tables 1 to 6 here, and its commands run without pauses.
[[nodiscard]] SimulationReport simulate(const MakeStateMachine& make, const Simulation& simulation);

// The same on a new thread. Several ranges of seeds can so run at once. The future's destructor waits.
[[nodiscard]] std::future<SimulationReport> simulate_async(MakeStateMachine make, Simulation simulation);

}  // namespace quorate
