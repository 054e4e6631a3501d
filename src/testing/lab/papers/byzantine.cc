// What it costs to agree where some may lie.
#include <cmath>

#include "core/byzantine_log.h"
#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "registry/standalone.h"
#include "sim/arena/costs.h"
#include "sim/arena/keys.h"
#include "sim/arena/run.h"

namespace quorate::lab {
namespace {

namespace bl = byzantine_log;

struct CommandCost {
  double messages = 0;
  double delays = 0;
};

// Of one command of a client, which stands apart: it asks the primary, and believes what f+1 replicas say.
CommandCost of_command(std::uint32_t nodes) {
  constexpr Duration latency = 10ms;
  const Standalone& protocol = *registry::find_standalone("pbft");
  const std::uint32_t enough = sim::arena::most_faulty(protocol, nodes) + 1;
  const sim::arena::Keys keys(1, std::vector<bool>(nodes));
  Membership membership;
  for (const NodeId member : members_of(nodes)) membership.members.push_back({member, Role::voter, {}});
  // The client's request, which its replica tells the others in its name, is none of the three phases.
  Experiment<bl::Protocol>* running = nullptr;
  std::uint64_t messages = 0;
  Setup setup = quiet(1, nodes, latency);
  setup.link = [&](std::uint32_t from, std::uint32_t, const Bytes& message) {
    messages += running->kind(from, message) == "Request" ? 0U : 1U;
    return latency;
  };
  Experiment<bl::Protocol> run(setup, [&](std::uint32_t node, Recovered recovered) {
    bl::Settings settings;
    settings.self = NodeId(node + 1);
    settings.initial = membership;
    settings.round_trip = latency * 2;
    settings.election_timeout = 10s;
    settings.heartbeat = 5s;
    settings.keys = keys.of(node);
    return std::get<bl::Factory>(protocol.make)(settings, std::move(recovered));
  });
  running = &run;
  std::uint32_t primary = 0;
  std::uint32_t replies = 0;
  std::uint64_t before = 0;
  Moment begun{};
  CommandCost cost;
  run.on_event([&](std::uint32_t, const bl::Event& event) {
    if (const auto* changed = std::get_if<bl::LeaderChanged>(&event); changed != nullptr && changed->leader)
      primary = static_cast<std::uint32_t>(changed->leader.value - 1);
    const auto* committed = std::get_if<bl::Committed>(&event);
    if (committed == nullptr || committed->entries.back().kind != EntryKind::payload) return;
    ++replies;
    if (replies == enough)
      cost.delays =
          static_cast<double>((run.now() + latency - begun).count()) / static_cast<double>(latency.count());
    if (replies < nodes) return;
    cost.messages = static_cast<double>(messages - before);
    run.end();
  });
  run.run([&] {
    run.later(1s, [&] {
      begun = run.now();
      run.later(latency, [&] {
        before = messages;
        run.ask(primary, bl::Propose{1, {Bytes::copy("command")}});
      });
    });
  });
  return cost;
}

std::vector<Figure> run_byzantine_costs(const Values& values) {
  std::vector<Figure> figures;
  for (const std::uint32_t nodes : values.counts("nodes")) {
    const double n = nodes;
    const CommandCost cost = of_command(nodes);
    const std::string of = std::to_string(nodes) + " replicas: ";
    figures.push_back(
        {of + "messages among them", (n - 1) + (n - 1) * (n - 1) + n * (n - 1), cost.messages, 0});
    figures.push_back({of + "delays until the client knows", 5, cost.delays, 0});
  }
  return figures;
}

std::vector<Figure> run_linear_costs(const Values& values) {
  const std::uint32_t few = values.count("few");
  const auto many = values.count("nodes");
  if (many <= few) throw BadSetting{"nodes must be more than few"};
  std::vector<Figure> figures;
  for (const auto& [name, exponent] : {std::pair("pbft", 2.0), std::pair("hotstuff", 1.0)}) {
    const Standalone& protocol = *registry::find_standalone(name);
    for (const auto& [of, count] : {std::pair("command", &sim::arena::costs_of_a_command),
                                    std::pair("new leader", &sim::arena::costs_of_a_new_leader)}) {
      const auto from = static_cast<double>(count(protocol, few).messages);
      const auto to = static_cast<double>(count(protocol, many).messages);
      figures.push_back({fmt::format("{}, {} ({:g} to {:g} messages)", name, of, from, to),
                         only_if(few >= 7 && many >= 16, exponent),
                         std::log(to / from) / std::log((many - 1.0) / (few - 1.0)), .25});
    }
  }
  return figures;
}

// The number of runs that end in disagreement, with an adversary that lies in the last round.
double broken(const Values& values, const char* rounds) {
  const Standalone& protocol = *registry::find_standalone("dolev_strong");
  std::uint64_t apart = 0;
  for (std::uint64_t seed = 1; seed <= values.count("trials"); ++seed) {
    Setup setup;
    setup.seed = seed;
    setup.nodes = values.count("nodes");
    setup.faulty = setup.expected = setup.traitors = values.count("liars");
    if (rounds != nullptr) setup.options["rounds"] = rounds;
    apart += sim::arena::run_seed(protocol, setup).ok() ? 0U : 1U;
  }
  return static_cast<double>(apart);
}

std::vector<Figure> run_signed_broadcast(const Values& values) {
  if (values["liars"] + 2 > values["nodes"]) throw BadSetting{"nodes must be at least liars + 2"};
  const double short_of_one = broken(values, "f");
  return {{"f+1 rounds: runs that disagree", 0, broken(values, nullptr), 0},
          {"f rounds: runs that disagree, at least", only_if(values["trials"] >= 100, 1), short_of_one, 0, "",
           Figure::Kind::at_least}};
}

}  // namespace

Paper byzantine_costs() {
  return {
      .name = "byzantine-costs",
      .title = "PBFT's messages grow with the square of the replicas",
      .source = "Castro, Liskov, Practical Byzantine Fault Tolerance (1999), section 4",
      .set_up =
          "One command, and no replica lies. The client runs on its own machine. As in the paper, only "
          "pre-prepare, prepare and commit count. `quorate lab compare` also counts requests, status "
          "messages and checkpoints.",
      .tolerance = "None: these are counts.",
      .parameters = {Parameter::whole("nodes", "replicas", "4,7,10,13", 4, 40).several().quickly("4,7,10")},
      .run = run_byzantine_costs};
}

Paper linear_costs() {
  return {
      .name = "linear-costs",
      .title = "HotStuff's messages grow linearly, even for a new leader",
      .source = "Yin, Malkhi, Reiter, Gueta, Abraham, HotStuff (2019)",
      .set_up =
          "Messages are counted among few replicas and among more. Each figure is the exponent of their "
          "growth in n-1: 1 is linear and 2 is quadratic.",
      .tolerance =
          "A quarter, since terms of lower order still count in small clusters. Below 7 and 16 replicas they "
          "count too much for a comparison.",
      .parameters = {Parameter::whole("nodes", "replicas of the larger cluster", "31", 5, 40).quickly("16"),
                     Parameter::whole("few", "replicas of the smaller cluster", "7", 4, 39)},
      .run = run_linear_costs};
}

Paper signed_broadcast() {
  return {.name = "signed-broadcast",
          .title = "Broadcast with f liars needs f+1 rounds",
          .source = "Dolev, Strong, Authenticated Algorithms for Byzantine Agreement (1983)",
          .set_up = "The liars lie together, in the last round too.",
          .tolerance = "None. No run may fail with f+1 rounds. One failure proves f rounds too few.",
          .parameters = {Parameter::whole("trials", "runs of each", "2000").quickly("300"),
                         Parameter::whole("nodes", "nodes", "4", 3, 16),
                         Parameter::whole("liars", "nodes that lie, f", "2", 1, 14)},
          .run = run_signed_broadcast};
}

}  // namespace quorate::lab
