// What chance can do for agreement, and what nothing can without it.
#include "core/agreement.h"

#include <cmath>

#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "lab/sample.h"
#include "registry/standalone.h"
#include "sim/arena/adversary.h"
#include "sim/arena/run.h"

namespace quorate::lab {
namespace {

// Rounds until a node decides, in the mean of all of them. All send at nearly the same time, so that which
// n-t messages a node hears first is chance, and the time tells the round: it has two steps.
double rounds(std::uint64_t seed, std::uint32_t nodes, bool split) {
  constexpr Duration step = 100ms;
  const auto& make = std::get<agreement::Factory>(registry::find_standalone("ben_or")->make);
  const std::vector<NodeId> members = members_of(nodes);
  Experiment<agreement::Protocol>* running = nullptr;
  Setup setup = quiet(seed, nodes, step);
  setup.link = [&](std::uint32_t, std::uint32_t, const Bytes&) {
    return step + running->rng().between(Duration(0), Duration(100us));
  };
  Experiment<agreement::Protocol> run(setup, [&](std::uint32_t node, Recovered recovered) {
    return make({.self = NodeId(node + 1), .members = members, .round_trip = 1h, .faulty = (nodes - 1) / 2},
                std::move(recovered));
  });
  running = &run;
  Sample decided;
  run.on_event([&](std::uint32_t, const agreement::Event&) {
    decided.add(std::round(static_cast<double>(run.now().count()) / static_cast<double>(2 * step.count())));
    if (decided.size() == nodes) run.end();
  });
  run.run([&] {
    for (std::uint32_t i = 0; i < nodes; ++i)
      run.ask(i, agreement::Propose{Bytes::copy(split && i % 2 == 0 ? "0" : "1")});
  });
  return decided.mean();
}

std::vector<Figure> run_coins(const Values& values) {
  std::vector<Figure> figures;
  const std::map<std::uint32_t, double> published{{3, 2.6}, {5, 3.8}, {7, 5.5}};
  const bool split = values.text("inputs") == "split";
  for (const std::uint32_t nodes : values.counts("nodes")) {
    Sample taken;
    for (std::uint64_t i = 0; i < values.count("trials"); ++i) taken.add(rounds(i + 1, nodes, split));
    const auto at = published.find(nodes);
    figures.push_back(mean_of(std::to_string(nodes) + " nodes: mean rounds", taken,
                              split && at != published.end() ? std::optional(at->second) : std::nullopt,
                              .05 + 6 * taken.error()));
  }
  return figures;
}

std::vector<Figure> run_no_decision(const Values& values) {
  const auto steps = values.count("steps");
  std::vector<Figure> figures;
  for (const char* name : {"basic_paxos", "ben_or"}) {
    const Standalone& protocol = *registry::find_standalone(name);
    Setup setup;
    setup.nodes = 3;
    setup.expected = sim::arena::most_faulty(protocol, setup.nodes);
    const auto siege = sim::arena::besiege(protocol, setup, steps);
    const bool coins = protocol.name == std::string_view("ben_or");
    const auto taken = static_cast<double>(siege ? siege->steps : 0);
    if (coins) {
      figures.push_back({"Ben-Or: steps until a decision, at most",
                         only_if(steps >= 500, static_cast<double>(steps) - 1), taken, 0, "",
                         Figure::Kind::at_most});
    } else {
      figures.push_back({"Paxos: steps without a decision", static_cast<double>(steps), taken, 0});
    }
  }
  return figures;
}

}  // namespace

Paper coins() {
  return {.name = "coins",
          .title = "Nodes that toss coins agree in a few rounds",
          .source = "Ben-Or, Another Advantage of Free Choice (1983), protocol A; means of simulations",
          .set_up =
              "n = 2t+1 nodes. With split inputs, half propose 0 and half propose 1. Messages arrive in "
              "random order, and a "
              "node uses the first n-t of each step.",
          .tolerance = "Half a published digit, plus three standard errors for each of the two means.",
          .parameters = {Parameter::whole("trials", "runs of each", "5000").quickly("300"),
                         Parameter::whole("nodes", "nodes, n", "3,5,7", 3, 15).several(),
                         Parameter::word("inputs", "what the nodes propose", {"split", "equal"})},
          .run = run_coins};
}

Paper no_decision() {
  return {
      .name = "no-decision",
      .title = "No deterministic protocol is sure to decide (FLP)",
      .source =
          "Fischer, Lynch, Paterson, Impossibility of Distributed Consensus with One Faulty Process (1985)",
      .set_up =
          "Three nodes. An adversary orders the messages, but must deliver each. It can not foresee coin "
          "tosses.",
      .tolerance = "None. Paxos must not decide within the steps, and Ben-Or must in 500 steps.",
      .parameters = {Parameter::whole("steps", "steps of the adversary", "5000").quickly("500")},
      .run = run_no_decision};
}

}  // namespace quorate::lab
