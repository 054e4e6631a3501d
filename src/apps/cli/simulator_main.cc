// The program quorate-sim, which `quorate sim` and `quorate lab` become.
#include <cstdio>
#include <string>
#include <vector>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <fmt/format.h>

#include "command/help/described.h"
#include "command/help/help.h"
#include "lab/command.h"
#include "registry/purposes.h"
#include "registry/standalone.h"
#include "sim/far/command.h"
#include "sim/ledger/command.h"
#include "sim/pool/command.h"
#include "sim/sim_command.h"

// Read by jemalloc when it starts. A run takes and gives back the same few sizes all the time: what a thread
// keeps of them is not worth looking through every 64 KB.
extern "C" {
// NOLINTNEXTLINE(readability-identifier-naming)
extern const char* malloc_conf;
const char* malloc_conf = "tcache_gc_incr_bytes:16777216,lg_tcache_nslots_mul:2";
}

namespace quorate::cli {
namespace {

// For `quorate version`: the protocols that carry no keyspace, by family.
int list_standalone() {
  fmt::print("\nby themselves, in the simulator (quorate sim --protocol NAME):\n");
  for (const auto& protocol : registry::standalone()) {
    fmt::print("  {:14} {:15} {} nodes survive one faulty; bears {}\n", registry::family_of(protocol),
               protocol.name, protocol.nodes_for(1), registry::faults_of(protocol));
  }
  return 0;
}

int list_standalone_as_json() {
  std::string out;
  for (const auto& protocol : registry::standalone()) {
    out += fmt::format(R"({}{{"name":"{}","family":"{}","faults":"{}","nodes_for_one_fault":{}}})",
                       out.empty() ? "" : ",", protocol.name, registry::family_of(protocol),
                       registry::faults_of(protocol), protocol.nodes_for(1));
  }
  fmt::print("{}", out);
  return 0;
}

// A line for each option; behind a line for each verb, those of the verb.
void print_description(const Described& described) {
  for (const auto& [name, help] : described.options) fmt::print("{}\t{}\n", name, help);
  for (const Described& verb : described.subcommands) {
    fmt::print("{}\t{}\n", verb.name, verb.summary);
    print_description(verb);
  }
}

int run_simulator(std::vector<std::string> args) {
  const std::string first = args.empty() ? "" : args.front();
  if (first == "--standalone") return list_standalone();
  if (first == "--standalone-json") return list_standalone_as_json();
  const bool lab = first == "lab";
  const bool pool = first == "pool";
  const bool far = first == "far";
  const bool ledger = first == "ledger";
  if (lab || pool || far || ledger) args.erase(args.begin());
  const bool asked = !args.empty() && args.front() == "--describe";
  const auto dress = [&](CLI::App& app) {
    app.formatter(std::make_shared<HelpPage>());
    if (asked) print_description(describe(app));
    return !asked;
  };
  if (far) return sim::far::far_main(std::move(args), dress);
  if (ledger) return sim::chains::ledger_main(std::move(args), dress);
  if (pool) return sim::pool::pool_main(std::move(args), dress);
  return lab ? lab::lab_main(std::move(args), dress) : sim::sim_main(std::move(args), dress);
}

}  // namespace
}  // namespace quorate::cli

int main(int argc, char** argv) { return quorate::cli::run_simulator({argv + 1, argv + argc}); }
