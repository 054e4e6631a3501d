// How soon a group notices that one of it is gone.
#include <cmath>
#include <numbers>

#include "core/dissemination.h"
#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "lab/sample.h"
#include "registry/standalone.h"

namespace quorate::lab {
namespace {

namespace ds = dissemination;

constexpr Duration round_trip = 1ms;
constexpr Duration period = round_trip * 10;  // as the protocol takes it

std::unique_ptr<ds::Protocol> member(std::uint32_t node, const std::vector<NodeId>& all,
                                     Recovered recovered) {
  return std::get<ds::Factory>(registry::find_standalone("swim")->make)({.self = NodeId(node + 1),
                                                                         .members = all,
                                                                         .round_trip = round_trip,
                                                                         .options = {{"lifeguard", "false"}}},
                                                                        std::move(recovered));
}

// The period, counted from the crash, in which somebody probes who is gone.
double first_probe(std::uint64_t seed, std::uint32_t nodes) {
  const std::vector<NodeId> all = members_of(nodes);
  Experiment<ds::Protocol>* running = nullptr;
  std::optional<Moment> crashed;
  double found = 0;
  Setup setup = quiet(seed, nodes, {});
  setup.link = [&](std::uint32_t, std::uint32_t to, const Bytes&) {
    if (crashed && to == 0 && found == 0) {
      found = std::ceil(static_cast<double>((running->now() - *crashed).count()) /
                        static_cast<double>(period.count()));
      running->end();
    }
    return Duration(1us);
  };
  Experiment<ds::Protocol> run(setup, [&](std::uint32_t node, Recovered recovered) {
    return member(node, all, std::move(recovered));
  });
  running = &run;
  run.run([&] {
    run.later(period * 5, [&] {
      crashed = run.now();
      run.stop(0);
    });
  });
  return found;
}

// The longest time, in periods, between two probes of one member by another.
double longest_gap(std::uint64_t seed, std::uint32_t nodes) {
  const std::vector<NodeId> all = members_of(nodes);
  std::map<std::pair<std::uint32_t, std::uint32_t>, Moment> last;
  Experiment<ds::Protocol>* running = nullptr;
  Duration longest{};
  Setup setup = quiet(seed, nodes, {});
  setup.link = [&](std::uint32_t from, std::uint32_t to, const Bytes& message) {
    if (running->explain(from, message).contains("\"Ping\"")) {
      const auto [at, first] = last.try_emplace({from, to}, running->now());
      if (!first) longest = std::max(longest, running->now() - std::exchange(at->second, running->now()));
    }
    return Duration(1us);
  };
  Experiment<ds::Protocol> run(setup, [&](std::uint32_t node, Recovered recovered) {
    return member(node, all, std::move(recovered));
  });
  running = &run;
  run.run([&] { run.later(period * 20 * nodes, [&] { run.end(); }); });
  return std::round(static_cast<double>(longest.count()) / static_cast<double>(period.count()));
}

std::vector<Figure> run_first_detection(const Values& values) {
  const auto nodes = static_cast<std::uint32_t>(values.count("nodes"));
  Sample periods;
  for (std::uint64_t i = 0; i < values.count("trials"); ++i) periods.add(first_probe(i + 1, nodes));
  constexpr double e = std::numbers::e;
  const std::uint32_t few = 8;
  return {
      {"periods until the crashed member is probed", e / (e - 1), periods.mean(), .03 + 4 * periods.error()},
      {"8 members: periods between probes, at most", 2.0 * few - 1, longest_gap(1, few), 0, "",
       Figure::Kind::at_most}};
}

}  // namespace

Paper first_detection() {
  return {.name = "first-detection",
          .title = "SWIM notices a crash equally soon in groups of any size",
          .source = "Das, Gupta, Motivala, SWIM (2002), sections 3.1 and 4.3",
          .set_up = "Each member probes one other member per period. One member crashes.",
          .tolerance =
              "Four standard errors, plus 0.03: e/(e-1) is the limit for large groups, and our members probe "
              "in a shuffled round.",
          .parameters = {{"nodes", "members", 50, 50, 2, 1000}, {"trials", "crashes", 1000, 100}},
          .run = run_first_detection};
}

}  // namespace quorate::lab
