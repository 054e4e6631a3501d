#include "sim/pool/command.h"

#include <algorithm>
#include <cstdio>
#include <mutex>
#include <thread>
#include <utility>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <fmt/format.h>

#include "registry/registry.h"
#include "sim/pool/run.h"
#include "sim/portion.h"
#include "sim/seeds.h"

namespace quorate::sim::pool {
namespace {

class Sweep {
 public:
  Sweep(const Options& options, Seeds seeds, std::string same)
      : options_(&options), seeds_(seeds), same_(std::move(same)) {}

  int run(unsigned jobs, bool keeps_going) {
    std::vector<std::jthread> threads;
    for (unsigned job = 0; job < jobs; ++job) {
      threads.emplace_back([&] {
        while (const auto seed = next(keeps_going)) took(*seed, pool::run(*options_, *seed));
      });
    }
    threads.clear();
    fmt::print("{} nodes, {} keyspaces, {} replicas erased, {} operations acknowledged, {:.1f} M events\n",
               sum_.nodes, sum_.keyspaces, sum_.erased, sum_.acknowledged,
               static_cast<double>(sum_.events) / 1e6);
    fmt::print("judged: {} leaders, {} entries; {} of {} kinds of fault struck\n", sum_.epochs,
               sum_.committed, sum_.struck.kinds().size(), options_->faults.kinds().size());
    fmt::print("deposed leaders were asked {} times; {} requests were owed an answer\n", sum_.doubted,
               sum_.owed);
    fmt::print("{} keyspaces lost their leader at rest; the slowest had another after {} ms\n", sum_.orphans,
               sum_.orphaned_for / 1ms);
    fmt::print("pool: {} seeds, {} passed, {} failed\n", begun_, begun_ - failed_, failed_);
    return failed_ == 0 ? 0 : 1;
  }

 private:
  std::optional<std::uint64_t> next(bool keeps_going) {
    const std::lock_guard lock(mutex_);
    if (begun_ > seeds_.last - seeds_.first || (failed_ != 0 && !keeps_going)) return std::nullopt;
    return seeds_.first + begun_++;
  }

  void took(std::uint64_t seed, const Result& result) {
    const std::lock_guard lock(mutex_);
    sum_.events += result.events;
    sum_.acknowledged += result.acknowledged;
    sum_.nodes += result.nodes;
    sum_.keyspaces += result.keyspaces;
    sum_.erased += result.erased;
    sum_.doubted += result.doubted;
    sum_.owed += result.owed;
    sum_.epochs += result.epochs;
    sum_.committed += result.committed;
    for (const FaultKind kind : result.struck.kinds()) sum_.struck.add(kind);
    sum_.orphans += result.orphans;
    sum_.orphaned_for = std::max(sum_.orphaned_for, result.orphaned_for);
    if (!result.shares.empty() && seeds_.first == seeds_.last)
      fmt::print("shards at rest: {}\n", result.shares);
    if (result.ok()) return;
    ++failed_;
    fmt::print("FAILED {} at {} ms: {} | quorate sim pool{} --seeds {} --verbose\n", result.property,
               result.simulated / 1ms, result.failure, same_, seed);
    std::fflush(stdout);
  }

  const Options* options_;
  Seeds seeds_;
  std::string same_;
  std::mutex mutex_;
  Result sum_;
  std::uint64_t begun_ = 0;
  std::uint64_t failed_ = 0;
};

}  // namespace

int pool_main(std::vector<std::string> args, const std::function<bool(CLI::App&)>& dress) {
  CLI::App app("Run a whole pool: nodes join, drain and die, keyspaces are created, moved and dropped.",
               "quorate sim pool");
  app.footer(
      "EXAMPLES\n  quorate sim pool --seeds 1..200\n  quorate sim pool --nodes 200 --keyspaces 500 --seeds "
      "1");
  Options options;
  std::string range = "1..20";
  std::string faults = "all";
  std::uint32_t seconds = 25;
  bool calm = false;
  bool verbose = false;
  bool keeps_going = false;
  unsigned jobs = std::max(1U, std::thread::hardware_concurrency());
  std::vector<std::string> protocols;
  for (const Descriptor& each : registry::all()) protocols.emplace_back(each.name);
  app.add_option("--seeds", range, "one seed, or FIRST..LAST (1..20)")->type_name("RANGE");
  app.add_option("--nodes", options.nodes, "nodes at the start (a few, by the seed)")
      ->check(CLI::Range(1, 900));
  app.add_option("--keyspaces", options.keyspaces, "keyspaces at the start (a few, by the seed)")
      ->check(CLI::Range(1, 5000));
  app.add_option("--shards", options.shards, "shards of unequal sizes, which must come to be even (none)")
      ->check(CLI::Range(1, 4096));
  app.add_option("--protocol", options.protocol, "of all keyspaces (by the seed)")
      ->check(CLI::IsMember(protocols));
  app.add_option("--seconds", seconds, "for so long operators and faults are at work (25)")
      ->check(CLI::Range(1, 300));
  app.add_option("--faults", faults, "allowed faults, or all, or none; -KIND leaves one out (all)")
      ->type_name("KIND,...");
  app.add_flag("--no-faults", calm, "only clients and operators")->excludes("--faults");
  app.add_option("--jobs", jobs, "threads (one for each core)")->check(CLI::Range(1, 1024));
  app.add_flag("--keep-going", keeps_going, "do not stop at the first seed that fails");
  app.add_flag("--verbose", verbose, "print what nodes and operators do");
  Portion portion;
  portion.add_to(app);
  if (!dress(app)) return 0;
  std::ranges::reverse(args);  // CLI11 takes them from the back
  try {
    app.parse(std::move(args));
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  const auto seeds = parse_seeds(range);
  if (!seeds) {
    std::fputs("quorate sim pool: --seeds must be a number, or FIRST..LAST\n", stderr);
    return 2;
  }
  const auto allowed =
      FaultSet::parse(calm ? "none" : faults, known_faults(), known_faults(), known_faults());
  if (!allowed) {
    fmt::print(stderr, "quorate sim pool: {}\n", allowed.error());
    return 2;
  }
  options.faults = *allowed;
  options.storm = std::chrono::seconds(seconds);
  if (verbose) options.say = [](const std::string& line) { fmt::print("{}\n", line); };
  std::string same = calm ? " --no-faults" : "";
  if (faults != "all") same += " --faults " + faults;
  if (options.storm != Options().storm) same += fmt::format(" --seconds {}", seconds);
  if (options.nodes != 0) same += fmt::format(" --nodes {}", options.nodes);
  if (options.keyspaces != 0) same += fmt::format(" --keyspaces {}", options.keyspaces);
  if (options.shards != 0) same += fmt::format(" --shards {}", options.shards);
  if (!options.protocol.empty()) same += " --protocol " + options.protocol;
  const auto own = portion.of(*seeds);
  return own ? Sweep(options, *own, same).run(verbose ? 1 : jobs, keeps_going) : portion.empty();
}

}  // namespace quorate::sim::pool
