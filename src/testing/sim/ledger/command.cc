#include "sim/ledger/command.h"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <mutex>
#include <thread>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <fmt/format.h>

#include "registry/chains.h"
#include "sim/ledger/run.h"
#include "sim/seeds.h"

namespace quorate::sim::chains {
namespace {

// Without a protocol the seeds take them in turn.
int sweep(const Options& options, Seeds seeds, unsigned jobs, bool keeps_going, const std::string& same) {
  std::mutex mutex;
  std::atomic<std::uint64_t> next = 0;
  std::atomic<std::uint64_t> failed = 0;
  std::uint64_t passed = 0;
  Result sum;
  const auto job = [&] {
    for (std::uint64_t at = next++; at <= seeds.last - seeds.first && (keeps_going || failed == 0);
         at = next++) {
      const std::uint64_t seed = seeds.first + at;
      Options own = options;
      if (own.protocol.empty()) own.protocol = registry::chains()[seed % registry::chains().size()].name;
      const Result result = run(own, seed);
      const std::lock_guard lock(mutex);
      sum.add(result);
      result.ok() ? ++passed : ++failed;
      if (result.ok()) continue;
      fmt::print("FAILED {} at {} ms: {} | quorate sim ledger --protocol {}{} --seeds {} --verbose\n",
                 result.property, result.simulated / 1ms, result.failure, own.protocol, same, seed);
      std::fflush(stdout);
    }
  };
  std::vector<std::jthread> threads;
  while (threads.size() < jobs) threads.emplace_back(job);
  threads.clear();
  fmt::print(
      "{} final blocks, {} transactions, {} blocks undone, {} states received, {} changes of producers\n",
      sum.blocks, sum.transactions, sum.undone, sum.fetched, sum.changes);
  fmt::print("{} false reports and {} false states refused, {} stakes burnt\n", sum.false_reports,
             sum.false_states, sum.slashed);
  fmt::print("ledger: {} seeds, {} passed, {} failed\n", passed + failed, passed, failed.load());
  return failed == 0 ? 0 : 1;
}

}  // namespace

int ledger_main(std::vector<std::string> args, const std::function<bool(CLI::App&)>& dress) {
  CLI::App app("Run the server's ledger on a chain, with faults and a cheater.", "quorate sim ledger");
  app.footer(
      "EXAMPLES\n  quorate sim ledger --seeds 1..300\n  quorate sim ledger --protocol pow --overwhelm "
      "--seeds 1");
  Options options;
  std::string range = "1..30";
  std::uint32_t seconds = 45;
  bool calm = false, verbose = false, keeps_going = false;
  unsigned jobs = std::max(1U, std::thread::hardware_concurrency());
  std::vector<std::string> protocols;
  for (const registry::Chain& each : registry::chains()) protocols.emplace_back(each.name);
  app.add_option("--seeds", range, "one seed, or FIRST..LAST (1..30)")->type_name("RANGE");
  app.add_option("--protocol", options.protocol, "the chain (by the seed)")->check(CLI::IsMember(protocols));
  app.add_option("--seconds", seconds, "for so long people and faults are at work (45)")
      ->check(CLI::Range(1, 3600));
  app.add_flag("--no-faults", calm, "only people and the cheater");
  app.add_flag("--overwhelm", options.overwhelm, "the cheater has more power than the protocol bears");
  app.add_option("--jobs", jobs, "threads (one for each core)")->check(CLI::Range(1, 1024));
  app.add_flag("--keep-going", keeps_going, "do not stop at the first seed that fails");
  app.add_flag("--verbose", verbose, "print the faults, and what nodes log");
  if (!dress(app)) return 0;
  std::ranges::reverse(args);  // CLI11 takes them from the back
  try {
    app.parse(std::move(args));
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  const auto seeds = parse_seeds(range);
  if (!seeds) {
    std::fputs("quorate sim ledger: --seeds must be a number, or FIRST..LAST\n", stderr);
    return 2;
  }
  options.faults = !calm;
  options.storm = std::chrono::seconds(seconds);
  if (verbose) options.say = [](const std::string& line) { fmt::print("{}\n", line); };
  std::string same = std::string(calm ? " --no-faults" : "") + (options.overwhelm ? " --overwhelm" : "");
  if (options.storm != Options().storm) same += fmt::format(" --seconds {}", seconds);
  return sweep(options, *seeds, verbose ? 1 : jobs, keeps_going, same);
}

}  // namespace quorate::sim::chains
