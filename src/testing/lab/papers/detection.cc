// How soon a group notices that one of it is gone, and how often it is wrong.
#include <cmath>
#include <numbers>
#include <set>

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

using SwimOptions = std::map<std::string, std::string>;

SwimOptions lifeguard_parts(bool local_health, bool confirmations, bool buddy) {
  return {{"local_health", fmt::to_string(local_health)},
          {"confirmations", fmt::to_string(confirmations)},
          {"buddy", fmt::to_string(buddy)}};
}

Experiment<ds::Protocol>::Make swim_members(std::uint32_t nodes, const SwimOptions& options) {
  return [all = members_of(nodes), options](std::uint32_t node, Recovered recovered) {
    return std::get<ds::Factory>(registry::find_standalone("swim")->make)(
        {.self = NodeId(node + 1), .members = all, .round_trip = round_trip, .options = options},
        std::move(recovered));
  };
}

const ds::PeerState* death_in(const ds::Event& event) {
  const auto* state = std::get_if<ds::PeerState>(&event);
  return state != nullptr && state->standing == ds::Standing::dead ? state : nullptr;
}

struct Crashes {   // in periods from the crash
  Sample probed;   // somebody probes the crashed member
  Sample known;    // all take it for dead
  Sample load;     // messages of a member in a period, until then
  Sample wronged;  // living members that somebody took for dead, until then
};

// `whole`: the run goes on until all know. Otherwise it ends at the first probe.
void crash_one(std::uint64_t seed, std::uint32_t nodes, const SwimOptions& options, double loss, bool whole,
               Crashes& into) {
  constexpr Duration crash = period * 5;
  Experiment<ds::Protocol>* running = nullptr;
  std::optional<Moment> probed;
  Setup setup = quiet(seed, nodes, {});
  setup.link = [&](std::uint32_t from, std::uint32_t to, const Bytes& message) -> std::optional<Duration> {
    if (running->now() > crash && to == 0 && !probed && running->kind(from, message) == "Ping") {
      probed = running->now();
      if (!whole) running->end();
    }
    return running->rng().chance(loss) ? std::nullopt : std::optional<Duration>(1us);
  };
  Experiment<ds::Protocol> run(setup, swim_members(nodes, options));
  running = &run;
  std::set<std::uint32_t> know;
  std::set<NodeId> wronged;
  run.on_event([&](std::uint32_t node, const ds::Event& event) {
    const auto* death = death_in(event);
    if (death == nullptr) return;
    death->node == NodeId(1) ? void(know.insert(node)) : void(wronged.insert(death->node));
    if (know.size() + 1 == nodes && run.now() > crash) run.end();
  });
  const Outcome outcome = run.run([&] {
    run.later(crash, [&] { run.stop(0); });
    run.later(crash + period * 1000, [&] { run.end(); });
  });
  if (!whole) return into.probed.add(std::ceil(in_units(probed.value_or(outcome.done) - crash, period)));
  into.known.add(in_units(outcome.done - crash, period));
  into.load.add(static_cast<double>(outcome.messages) / nodes / in_units(outcome.done, period));
  into.wronged.add(static_cast<double>(wronged.size()));
}

// The longest time, in periods, between two probes of one member by another.
double longest_gap(std::uint64_t seed, std::uint32_t nodes) {
  std::map<std::pair<std::uint32_t, std::uint32_t>, Moment> last;
  Experiment<ds::Protocol>* running = nullptr;
  Duration longest{};
  Setup setup = quiet(seed, nodes, {});
  setup.link = [&](std::uint32_t from, std::uint32_t to, const Bytes& message) {
    if (running->kind(from, message) == "Ping") {
      const auto [at, first] = last.try_emplace({from, to}, running->now());
      if (!first) longest = std::max(longest, running->now() - std::exchange(at->second, running->now()));
    }
    return Duration(1us);
  };
  Experiment<ds::Protocol> run(setup, swim_members(nodes, lifeguard_parts(false, false, false)));
  running = &run;
  run.run([&] { run.later(period * 20 * nodes, [&] { run.end(); }); });
  return std::round(static_cast<double>(longest.count()) / static_cast<double>(period.count()));
}

std::vector<Figure> run_first_detection(const Values& values) {
  constexpr double e = std::numbers::e;
  SwimOptions options = lifeguard_parts(false, false, false);
  options["helpers"] = std::to_string(values.count("helpers"));
  std::vector<Figure> figures;
  for (const std::uint32_t nodes : values.counts("nodes")) {
    Crashes ours;
    for (std::uint64_t i = 0; i < values.count("trials"); ++i) {
      crash_one(i + 1, nodes, options, values["loss"], false, ours);
      if (i % 20 == 0) crash_one(i + 1, nodes, options, values["loss"], true, ours);
    }
    const std::string of = fmt::format("{} members: ", nodes);
    figures.push_back(mean_of(of + "periods until the crashed one is probed", ours.probed,
                              only_if(nodes >= 50, e / (e - 1)), .03 + 4 * ours.probed.error()));
    figures.push_back(mean_of(of + "periods until all take it for dead", ours.known));
    figures.push_back(mean_of(of + "messages per member and period", ours.load));
    figures.push_back(mean_of(of + "living ones taken for dead", ours.wronged));
  }
  const std::uint32_t few = values.count("few");
  figures.push_back({fmt::format("{} members: periods between probes, at most", few), 2.0 * few - 1,
                     longest_gap(1, few), 0, "", Figure::Kind::at_most});
  return figures;
}

struct Alarms {
  Sample all;         // times that a member took a healthy one for dead
  Sample of_healthy;  // those at healthy members
};

// The first members are slow: again and again their messages wait, in both directions, while their timers
// run.
void count_alarms(std::uint64_t seed, const Values& values, const SwimOptions& options, Alarms& into) {
  const std::uint32_t slow = values.count("slow");
  const Duration stall = from_ms(values["stall"] * to_ms(period));
  const Duration gap = from_ms(values["gap"] * to_ms(period));
  Experiment<ds::Protocol>* running = nullptr;
  Setup setup = quiet(seed, values.count("nodes"), {});
  setup.link = [&](std::uint32_t from, std::uint32_t to, const Bytes&) {
    const Duration phase = running->now() % (gap + stall);
    const bool waits = std::min(from, to) < slow && phase >= gap;
    return round_trip / 2 + (waits ? gap + stall - phase : Duration());
  };
  Experiment<ds::Protocol> run(setup, swim_members(setup.nodes, options));
  running = &run;
  double all = 0;
  double of_healthy = 0;
  run.on_event([&](std::uint32_t node, const ds::Event& event) {
    const auto* death = death_in(event);
    if (death == nullptr || death->node.value <= slow) return;
    ++all;
    of_healthy += node >= slow ? 1 : 0;
  });
  run.run([&] { run.later(period * values.count("periods"), [&] { run.end(); }); });
  into.all.add(all);
  into.of_healthy.add(of_healthy);
}

std::vector<Figure> run_false_alarms(const Values& values) {
  if (values["slow"] >= values["nodes"]) throw BadSetting{"slow must be below nodes"};
  std::vector<Figure> figures;
  for (auto [name, options] : {std::pair("SWIM", lifeguard_parts(false, false, false)),
                               std::pair("local health", lifeguard_parts(true, false, false)),
                               std::pair("confirmations", lifeguard_parts(false, true, false)),
                               std::pair("buddy system", lifeguard_parts(false, false, true)),
                               std::pair("Lifeguard", lifeguard_parts(true, true, true))}) {
    options["suspicion"] = std::to_string(values.count("alpha"));
    options["longest"] = std::to_string(values.count("beta"));
    Alarms alarms;
    Crashes crashes;
    for (std::uint64_t seed = 1; seed <= values.count("trials"); ++seed) {
      count_alarms(seed, values, options, alarms);
      crash_one(seed, values.count("nodes"), options, 0, true, crashes);
    }
    figures.push_back(mean_of(fmt::format("{}: false alarms", name), alarms.all));
    figures.push_back(mean_of(fmt::format("{}: those at healthy members", name), alarms.of_healthy));
    figures.push_back(mean_of(fmt::format("{}: periods until all know of a crash", name), crashes.known));
  }
  return figures;
}

}  // namespace

Paper first_detection() {
  return {
      .name = "first-detection",
      .title = "SWIM notices a crash equally soon in groups of any size",
      .source = "Das, Gupta, Motivala, SWIM (2002), sections 3.1 and 4.3",
      .set_up = "Each member probes one other member per period. One member crashes. Lifeguard is off.",
      .tolerance =
          "Four standard errors, plus 0.03: e/(e-1) is the limit for large groups, and our members probe "
          "in a shuffled round. It is compared from 50 members on.",
      .parameters = {Parameter::whole("nodes", "members", "50", 2, 1000).several(),
                     Parameter::whole("trials", "crashes; one in twenty is followed until all know", "1000")
                         .quickly("100"),
                     Parameter::real("loss", "the share of messages that is lost", "0", 0, .5),
                     Parameter::whole("helpers", "members that are asked to probe a silent one", "3", 0, 20),
                     Parameter::whole("few", "members, for the longest time between probes", "8", 2, 64)},
      .run = run_first_detection};
}

Paper false_alarms() {
  return {.name = "false-alarms",
          .title = "Lifeguard keeps slow members from declaring healthy ones dead",
          .source = "Dadgar, Phillips, Currey, Lifeguard (2017)",
          .set_up =
              "Some members stall again and again: their messages wait, and their timers run. A false alarm "
              "is one member taking a healthy one for dead. SWIM runs alone, with each part of Lifeguard, "
              "and with all three. A run without stalls times a true crash.",
          .tolerance =
              "None. The authors report 50 times fewer false alarms in all. We hold no figure for a single "
              "setting.",
          .parameters = {Parameter::whole("trials", "runs of each variant", "10").quickly("2"),
                         Parameter::whole("nodes", "members", "64", 3, 1000).quickly("16"),
                         Parameter::whole("slow", "members that stall", "4", 0, 999).quickly("2"),
                         Parameter::real("stall", "the length of a stall, periods", "16", .1, 1000),
                         Parameter::real("gap", "the time between two stalls, periods", "4", .001, 1000),
                         Parameter::whole("periods", "the length of a run", "120", 1, 1e5),
                         Parameter::whole("alpha", "periods of the shortest suspicion, times log10 n", "4", 1,
                                          100),
                         Parameter::whole("beta", "the longest suspicion, as a multiple of the shortest", "6",
                                          1, 100)},
          .run = run_false_alarms};
}

}  // namespace quorate::lab
