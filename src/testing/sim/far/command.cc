#include "sim/far/command.h"

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <utility>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <fmt/format.h>

#include "core/accrual.h"
#include "registry/registry.h"
#include "sim/far/trials.h"
#include "sim/seeds.h"

namespace quorate::sim::far {

namespace {

struct Asked {
  std::vector<std::string> protocols;
  std::vector<std::string> trials;
  std::vector<std::string> timeouts{"adaptive", "180", "500", "1000"};
  std::string regions = "virginia,ohio,oregon,ireland,tokyo";
  std::uint64_t seed = 1;
  unsigned seconds = 30;
  unsigned rate = 100;
  unsigned times = 20;
};

struct Trial {
  std::string name;
  std::string what;
  std::function<Outcome(Setup)> run;
};

std::vector<Trial> all_trials(const Asked& asked, const std::vector<Region>& regions) {
  const Duration length = std::chrono::seconds(asked.seconds);
  const Duration every = Duration(1s) / asked.rate;
  const unsigned times = asked.times;
  const auto far = [regions](Setup setup) { return setup.regions = regions, setup; };
  const auto cut = [](Partition kind) {
    return [kind](Setup setup) { return partial(std::move(setup), kind); };
  };
  const auto links = [length](Network::Way way, std::size_t bytes) {
    return [=](const Setup& setup) { return bad_links(setup, way, length, bytes); };
  };
  return {
      {"regions", "a commit at the leader", [=](const Setup& s) { return steady(far(s), length, every); }},
      {"rack", "a commit at the leader", [=](const Setup& s) { return steady(s, length, every); }},
      {"killed", "the next write, in a rack",
       [=](const Setup& s) { return failover(s, End::killed, times); }},
      {"blacked-out", "the next write, in a rack",
       [=](const Setup& s) { return failover(s, End::blacked_out, times); }},
      {"killed-far", "the next write, over the regions",
       [=](const Setup& s) { return failover(far(s), End::killed, times); }},
      {"weather", "the next write, with round trips of 1 to 200 ms",
       [=](const Setup& s) { return weather(s, times); }},
      {"quorum-loss", "the next write", cut(Partition::quorum_loss)},
      {"constrained-election", "the next write", cut(Partition::constrained_election)},
      {"chain", "the next write", cut(Partition::chain)},
      {"loss", "a commit, with 20 % of the frames lost", links({.latency = 20ms, .loss = 0.2}, 16)},
      {"narrow", "a commit of 4 KiB, 20 times a second, at 64 kB/s",
       links({.latency = 20ms, .bytes_a_second = 64'000}, 4096)},
      {"near-reads", "a read at most 200 ms stale",
       [=](const Setup& s) { return near_reads(far(s), length); }},
  };
}

bool among(const std::vector<std::string>& chosen, std::string_view name) {
  return chosen.empty() || std::ranges::find(chosen, name) != chosen.end();
}

std::string row_of(const Outcome& outcome) {
  std::string row = fmt::format("{:>10.1f} {:>10.1f} {:>10.0f} {:>9}", Accrual::ms(outcome.usual),
                                Accrual::ms(outcome.worst), Accrual::ms(outcome.sum), outcome.needless);
  if (outcome.ideal != Duration()) row += fmt::format("  links alone {:.1f}", Accrual::ms(outcome.ideal));
  if (outcome.share != 0) row += fmt::format("  served {:.1f} %", 100 * outcome.share);
  return outcome.failure.empty() ? row : row + "  FAILED " + outcome.failure;
}

bool print_trial(const Trial& trial, const Asked& asked) {
  fmt::print("\n{}: {}\n  {:12} {:9} {:>10} {:>10} {:>10} {:>9}\n", trial.name, trial.what, "protocol",
             "time-out", "median ms", "worst ms", "sum ms", "elections");
  bool passed = true;
  for (const Descriptor& protocol : registry::all()) {
    if (asked.protocols.empty() ? !protocol.can.lease_reads : !among(asked.protocols, protocol.name))
      continue;
    for (const std::string& timeout : asked.timeouts) {
      Setup setup{.protocol = &protocol, .seed = asked.seed};
      if (timeout != "adaptive") setup.fixed = std::chrono::milliseconds(*whole_number(timeout));
      const Outcome outcome = trial.run(setup);
      passed &= outcome.failure.empty();
      fmt::print("  {:12} {:9} {}\n", protocol.name, timeout, row_of(outcome));
      std::fflush(stdout);
    }
  }
  return passed;
}

std::string timeout_error(const std::string& text) {
  const auto ms = whole_number(text);
  const bool good = text == "adaptive" || (ms && *ms >= 6 && *ms <= 60'000);
  return good ? "" : "a time-out is `adaptive`, or 6 to 60000 milliseconds";
}

}  // namespace

int far_main(std::vector<std::string> args, const std::function<bool(CLI::App&)>& dress) {
  CLI::App app("Measure adaptive and fixed time-outs over long, lossy and narrow links, in simulated time.",
               "quorate sim far");
  app.footer(
      "EXAMPLES\n  quorate sim far\n  quorate sim far --trial regions --regions ireland,frankfurt,tokyo");
  Asked asked;
  std::vector<std::string> protocols;
  for (const Descriptor& each : registry::all()) protocols.emplace_back(each.name);
  std::vector<std::string> trials;
  for (const Trial& each : all_trials(asked, {})) trials.push_back(each.name);
  app.add_option("--trial", asked.trials, "which ones (all)")->delimiter(',')->check(CLI::IsMember(trials));
  app.add_option("--protocol", asked.protocols, "which ones (those that adapt)")
      ->delimiter(',')
      ->check(CLI::IsMember(protocols));
  app.add_option("--timeout", asked.timeouts, "adaptive, or milliseconds (adaptive,180,500,1000)")
      ->delimiter(',')
      ->check(timeout_error);
  app.add_option("--regions", asked.regions, "one for each member (" + asked.regions + ")")
      ->type_name("LIST");
  app.add_option("--seed", asked.seed, "of all chance (1)");
  app.add_option("--seconds", asked.seconds, "of load (30)")->check(CLI::Range(1, 86'400));
  app.add_option("--rate", asked.rate, "writes a second at each member (100)")->check(CLI::Range(1, 100'000));
  app.add_option("--times", asked.times, "that a leader ends (20)")->check(CLI::Range(1, 10'000));
  if (!dress(app)) return 0;
  try {
    std::ranges::reverse(args);
    app.parse(std::move(args));
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  const auto regions = parse_regions(asked.regions);
  if (!regions || regions->size() < 3 || regions->size() > most_nodes) {
    fmt::print(stderr, "quorate sim far: --regions: {}\n",
               regions ? fmt::format("name 3 to {} of them", most_nodes) : regions.error());
    return 2;
  }
  bool passed = true;
  for (const Trial& trial : all_trials(asked, *regions)) {
    if (among(asked.trials, trial.name)) passed &= print_trial(trial, asked);
  }
  return passed ? 0 : 1;
}

}  // namespace quorate::sim::far
