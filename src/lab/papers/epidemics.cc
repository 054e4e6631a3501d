// Rumours among many sites, in cycles that all begin together, as the paper has them.
#include <cmath>

#include "core/dissemination.h"
#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "lab/sample.h"
#include "registry/standalone.h"

namespace quorate::lab {
namespace {

namespace ds = dissemination;

constexpr Duration cycle = 100ms;

struct Spread {
  double residue = 0;  // the share that never hears of it
  double traffic = 0;  // messages with the rumour, a site
  double last = 0;     // the cycle in which the last one hears of it
};

// A rumour arrives at the end of its cycle, and who hears it passes it on in the next one. What is answered
// comes at once.
Spread spread(std::uint64_t seed, std::uint32_t sites, std::map<std::string, std::string> options,
              double arrive = 1) {
  const auto& make = std::get<ds::Factory>(registry::find_standalone("rumour")->make);
  options.insert({{"anti_entropy", "0"}, {"direction", "push"}, {"interval_ms", "100"}});
  Experiment<ds::Protocol>* running = nullptr;
  std::uint64_t rumours = 0;
  Setup setup = quiet(seed, sites, {});
  setup.link = [&](std::uint32_t, std::uint32_t, const Bytes&) -> std::optional<Duration> {
    const Duration into = running->now() % cycle;
    rumours += into.count() == 0 ? 0U : 1U;
    if (into.count() != 0 && arrive < 1 && !running->rng().chance(arrive)) return std::nullopt;
    return into.count() == 0 ? into : cycle - into;
  };
  const std::vector<NodeId> members = members_of(sites);
  Experiment<ds::Protocol> run(setup, [&](std::uint32_t node, Recovered recovered) {
    return make({.self = NodeId(node + 1), .members = members, .options = options}, std::move(recovered));
  });
  running = &run;
  std::uint32_t heard = 0;
  Spread result;
  run.on_event([&](std::uint32_t, const ds::Event& event) {
    if (!std::holds_alternative<ds::Delivered>(event)) return;
    ++heard;
    result.last = static_cast<double>(run.now() / cycle);
    if (heard == sites) run.end();
  });
  std::uint64_t before = 0;
  std::function<void()> look = [&] {  // until nobody tells it any more
    if (rumours == before && run.now() > cycle) return run.end();
    before = rumours;
    run.later(cycle, look);
  };
  run.run([&] {
    run.ask(0, ds::Publish{Bytes::copy("key"), Bytes::copy("value")});
    run.later(cycle * 3 / 2, look);
  });
  result.residue = 1 - static_cast<double>(heard) / sites;
  result.traffic = static_cast<double>(rumours) / sites;
  return result;
}

// Half of the last digit, and three standard errors of our mean, and as much for theirs.
double allowed(double last_digit, const Sample& ours) { return last_digit / 2 + 6 * ours.error(); }

std::vector<Figure> run_rumours(const Values& values) {
  struct Row {
    double residue, digit, traffic, last;
  };
  constexpr Row table[] = {{.18, .01, 1.7, 16.8},
                           {.037, .001, 3.3, 16.9},
                           {.011, .001, 4.5, 17.4},
                           {.0036, .0001, 5.6, 17.5},
                           {.0012, .0001, 6.7, 17.7}};
  std::vector<Figure> figures;
  for (std::size_t k = 1; k <= std::size(table); ++k) {
    Sample residue;
    Sample traffic;
    Sample last;
    for (std::uint64_t i = 0; i < values.count("trials"); ++i) {
      const Spread each =
          spread(i + 1, static_cast<std::uint32_t>(values.count("sites")),
                 {{"feedback", "true"}, {"counter", "true"}, {"reset", "true"}, {"k", std::to_string(k)}});
      residue.add(each.residue);
      traffic.add(each.traffic);
      last.add(each.last);
    }
    const Row& theirs = table[k - 1];
    const std::string of = "k = " + std::to_string(k) + ": ";
    figures.push_back(
        {of + "share that never hears", theirs.residue, residue.mean(), allowed(theirs.digit, residue)});
    figures.push_back({of + "messages per site", theirs.traffic, traffic.mean(), allowed(.1, traffic)});
    figures.push_back({of + "cycles until the last hears", theirs.last, last.mean(), allowed(.1, last)});
  }
  return figures;
}

std::vector<Figure> run_by_coin(const Values& values) {
  constexpr double table[] = {.203, .060, .0198, .0070, .0025};
  std::vector<Figure> figures;
  for (std::size_t k = 1; k <= std::size(table); ++k) {
    Sample residue;
    for (std::uint64_t i = 0; i < values.count("trials"); ++i)
      residue.add(spread(i + 1, static_cast<std::uint32_t>(values.count("sites")),
                         {{"feedback", "true"}, {"counter", "false"}, {"k", std::to_string(k)}},
                         values["arrive"])
                      .residue);
    figures.push_back({"k = " + std::to_string(k) + ": share that never hears", table[k - 1], residue.mean(),
                       table[k - 1] * .1 + 3 * residue.error()});
  }
  return figures;
}

std::vector<Figure> run_push(const Values& values) {
  std::vector<Figure> figures;
  for (std::uint64_t sites = 64; sites <= values.count("sites"); sites *= 4) {
    Sample last;
    for (std::uint64_t i = 0; i < values.count("trials"); ++i)
      last.add(spread(i + 1, static_cast<std::uint32_t>(sites), {{"k", "1000000000"}}).last);
    const auto n = static_cast<double>(sites);
    figures.push_back({std::to_string(sites) + " sites: cycles until the last hears",
                       std::log2(n) + std::log(n), last.mean(), 2});
  }
  return figures;
}

constexpr std::string_view demers =
    "Demers et al., Epidemic Algorithms for Replicated Database Maintenance (1987)";

}  // namespace

Paper rumours() {
  return {.name = "rumours",
          .title = "Few sites miss a rumour that stops after k useless pushes",
          .source = "Demers et al., Epidemic Algorithms for Replicated Database Maintenance (1987), table 1",
          .set_up =
              "In each cycle a site pushes the rumour to a random site. A push is useless if the target knew "
              "the rumour when the cycle began. A site stops after k useless pushes in a row.",
          .tolerance = "Half a published digit, plus three standard errors for each of the two means.",
          .parameters = {{"sites", "the number of sites", 1000, 1000, 2, 1e5},
                         {"trials", "runs for each k", 50, 12}},
          .run = run_rumours};
}

Paper rumours_by_coin() {
  return {.name = "rumours-by-coin",
          .title = "How many sites miss a rumour that stops by a coin toss",
          .source = demers,
          .set_up =
              "After each useless push a site stops with chance 1/k. The published figure solves s = "
              "exp(-(k+1)(1-s)). That equation has continuous time, so only a share of the pushes arrives in "
              "each cycle.",
          .tolerance = "10 %, since the equation has no cycles, plus three standard errors.",
          .parameters = {{"sites", "the number of sites", 1000, 1000, 2, 1e5},
                         {"trials", "runs for each k", 20, 4},
                         {"arrive", "the share of pushes that arrive", .2, .2, .01, 1}},
          .run = run_by_coin};
}

Paper push() {
  return {.name = "push",
          .title = "Endless pushing reaches all sites in log2 n + ln n cycles",
          .source = demers,
          .set_up = "In each cycle every site that knows the rumour pushes it to a random site.",
          .tolerance = "Two cycles, since the result leaves a constant open.",
          .parameters = {{"sites", "the largest size; sizes are 64, 256, ...", 4096, 1024, 64, 1e5},
                         {"trials", "runs for each size", 30, 10}},
          .run = run_push};
}

}  // namespace quorate::lab
