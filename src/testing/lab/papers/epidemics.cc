// Rumours among many sites, in cycles that all begin together, as the paper has them.
#include <array>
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

using Rules = std::map<std::string, std::string>;

struct Spreads {
  Sample residue;  // the share that never hears of it
  Sample traffic;  // messages with the rumour, a site
  Sample average;  // the cycle in which a site hears of it
  Sample last;     // the cycle in which the last one hears of it
};

struct Outbreak {
  std::uint32_t sites = 0;
  Rules rules;
  double arrive = 1;
  bool endless = false;  // no site loses interest, so the run ends when all know
};

// The first message of a contact arrives at the end of its cycle, and answers come at once. A site that hears
// the rumour passes it on in the next cycle.
void spread(std::uint64_t seed, Outbreak terms, Spreads& into) {
  const bool both = terms.rules["direction"] == "push_pull";  // only anti-entropy does that
  const bool pull = terms.rules["direction"] == "pull";
  const auto& make = std::get<ds::Factory>(registry::find_standalone(both ? "anti_entropy" : "rumour")->make);
  terms.rules.insert({{"anti_entropy", both ? "1" : "0"}, {"interval_ms", "100"}});
  Experiment<ds::Protocol>* running = nullptr;
  double rumours = 0;
  Setup setup = quiet(seed, terms.sites, {});
  setup.link = [&](std::uint32_t from, std::uint32_t, const Bytes& message) -> std::optional<Duration> {
    const Duration into_cycle = running->now() % cycle;
    const bool answer = into_cycle.count() == 0;
    rumours += (pull ? answer && running->kind(from, message) == "Rumours" : !answer) ? 1 : 0;
    if (!answer && terms.arrive < 1 && !running->rng().chance(terms.arrive)) return std::nullopt;
    return answer ? into_cycle : cycle - into_cycle;
  };
  const std::vector<NodeId> members = members_of(terms.sites);
  Experiment<ds::Protocol> run(setup, [&](std::uint32_t node, Recovered recovered) {
    return make({.self = NodeId(node + 1), .members = members, .options = terms.rules}, std::move(recovered));
  });
  running = &run;
  Sample heard;
  std::vector<std::uint32_t> telling;
  run.on_event([&](std::uint32_t node, const ds::Event& event) {
    if (!std::holds_alternative<ds::Delivered>(event)) return;
    heard.add(std::floor(in_units(run.now(), cycle)));
    telling.push_back(node);
    if (terms.endless && heard.size() == terms.sites) run.end();
  });
  std::function<void()> look = [&] {  // between two cycles, when no message is on its way
    while (!telling.empty() && run.describe(telling.back()).ends_with(" 0 hot")) telling.pop_back();
    telling.empty() ? run.end() : run.later(cycle, look);
  };
  run.run([&] {
    run.ask(0, ds::Publish{Bytes::copy("key"), Bytes::copy("value")});
    if (!terms.endless) run.later(cycle + Duration(1), look);
  });
  into.residue.add(1 - static_cast<double>(heard.size()) / terms.sites);
  into.traffic.add(rumours / terms.sites);
  into.average.add(heard.mean());
  into.last.add(heard.greatest());
}

Spreads spreads(const Values& values, const Outbreak& terms) {
  Spreads out;
  for (std::uint64_t seed = 1; seed <= values.count("trials"); ++seed) spread(seed, terms, out);
  return out;
}

struct Cell {
  double value = 0;
  double last_digit = 0;
};
using TableRow = std::array<Cell, 4>;  // as the members of Spreads

// Tables 1 and 2.
std::optional<TableRow> published_row(const Values& values, std::uint32_t k) {
  static constexpr std::array<TableRow, 5> by_counter{
      {{{{.18, .01}, {1.7, .1}, {11.0, .1}, {16.8, .1}}},
       {{{.037, .001}, {3.3, .1}, {12.1, .1}, {16.9, .1}}},
       {{{.011, .001}, {4.5, .1}, {12.5, .1}, {17.4, .1}}},
       {{{.0036, .0001}, {5.6, .1}, {12.7, .1}, {17.5, .1}}},
       {{{.0012, .0001}, {6.7, .1}, {12.8, .1}, {17.7, .1}}}}};
  static constexpr std::array<TableRow, 5> by_coin{{{{{.96, .01}, {.04, .01}, {19, 1}, {38, 1}}},
                                                    {{{.20, .01}, {1.6, .1}, {17, 1}, {33, 1}}},
                                                    {{{.060, .001}, {2.8, .1}, {15, 1}, {32, 1}}},
                                                    {{{.021, .001}, {3.9, .1}, {14.1, .1}, {32, 1}}},
                                                    {{{.008, .001}, {4.9, .1}, {13.8, .1}, {32, 1}}}}};
  if (values["sites"] != 1000 || k > by_counter.size() || values.text("direction") != "push")
    return std::nullopt;
  const bool blind = values.text("response") == "blind";
  const bool coin = values.text("stop") == "coin";
  if (blind && coin) return by_coin[k - 1];
  if (!blind && !coin && values.text("reset") == "true") return by_counter[k - 1];
  return std::nullopt;
}

std::vector<Figure> run_rumours(const Values& values) {
  std::vector<Figure> figures;
  for (const std::uint32_t k : values.counts("k")) {
    const Spreads ours =
        spreads(values, {values.count("sites"),
                         {{"direction", values.text("direction")},
                          {"feedback", values.text("response") == "feedback" ? "true" : "false"},
                          {"counter", values.text("stop") == "counter" ? "true" : "false"},
                          {"reset", values.text("reset")},
                          {"k", std::to_string(k)}}});
    const auto theirs = published_row(values, k);
    const auto add = [&](std::size_t column, const char* what, const Sample& sample) {
      const Cell cell = theirs ? (*theirs)[column] : Cell{};
      figures.push_back(mean_of(fmt::format("k = {}: {}", k, what), sample,
                                only_if(theirs.has_value(), cell.value),
                                cell.last_digit / 2 + 6 * sample.error()));
    };
    add(0, "share that never hears", ours.residue);
    add(1, "messages per site", ours.traffic);
    add(2, "cycles until a site hears", ours.average);
    figures.back().why =
        "ours is the mean over the sites that hear, and is up to three cycles lower. We have not found out "
        "what the paper averages";
    add(3, "cycles until the last hears", ours.last);
  }
  return figures;
}

std::vector<Figure> run_by_coin(const Values& values) {
  std::vector<Figure> figures;
  for (const std::uint32_t k : values.counts("k")) {
    const Sample residue =
        spreads(
            values,
            {values.count("sites"),
             {{"direction", "push"}, {"feedback", "true"}, {"counter", "false"}, {"k", std::to_string(k)}},
             values["arrive"]})
            .residue;
    double solved = 0;
    for (int i = 0; i < 100; ++i) solved = std::exp(-(k + 1.0) * (1 - solved));
    figures.push_back(mean_of(fmt::format("k = {}: share that never hears", k), residue,
                              only_if(values["arrive"] <= .2 && values["sites"] >= 1000, solved),
                              solved * .1 + 3 * residue.error() + 1 / (values["sites"] * values["trials"])));
  }
  return figures;
}

std::vector<Figure> run_push(const Values& values) {
  std::vector<Figure> figures;
  const std::string& direction = values.text("direction");
  for (const std::uint32_t sites : values.counts("sites")) {
    const Sample last =
        spreads(values, {sites, {{"direction", direction}, {"k", "1000000000"}}, 1, true}).last;
    figures.push_back(mean_of(fmt::format("{} sites: cycles until the last hears", sites), last,
                              only_if(direction == "push", std::log2(sites) + std::log(sites)),
                              2 + 3 * last.error()));
  }
  return figures;
}

constexpr std::string_view demers =
    "Demers et al., Epidemic Algorithms for Replicated Database Maintenance (1987)";

}  // namespace

Paper rumours() {
  return {.name = "rumours",
          .title = "Few sites miss a rumour that stops after k useless pushes",
          .source =
              "Demers et al., Epidemic Algorithms for Replicated Database Maintenance (1987), tables 1 and 2",
          .set_up =
              "In each cycle a site pushes the rumour to a random site. A push is useless if the target knew "
              "the rumour when the cycle began. A site stops after k useless pushes in a row. That is table "
              "1. Table 2 is --set response=blind --set stop=coin.",
          .tolerance = "Half a published digit, plus three standard errors for each of the two means.",
          .parameters =
              {Parameter::whole("sites", "the number of sites", "1000", 2, 1e5),
               Parameter::whole("trials", "runs for each k", "50").quickly("10"),
               Parameter::whole("k", "how soon a site loses interest", "1,2,3,4,5", 1, 100)
                   .several()
                   .quickly("1,3"),
               Parameter::word("direction", "a site tells the rumour, or asks for it", {"push", "pull"}),
               Parameter::word("response", "only useless contacts count, or all do", {"feedback", "blind"}),
               Parameter::word("stop", "at the k-th contact that counts, or at each with chance 1/k",
                               {"counter", "coin"}),
               Parameter::word("reset", "a useful contact begins the count anew", {"true", "false"})},
          .run = run_rumours};
}

Paper rumours_by_coin() {
  return {.name = "rumours-by-coin",
          .title = "How many sites miss a rumour that stops by a coin toss",
          .source = demers,
          .set_up =
              "After each useless push a site stops with chance 1/k. The published figure solves s = "
              "exp(-(k+1)(1-s)). That equation has continuous time, so only a share of the pushes arrives in "
              "each cycle. It is compared where that is at most 0.2, among 1000 sites or more.",
          .tolerance = "10 %, since the equation has no cycles, plus three standard errors and one site.",
          .parameters = {Parameter::whole("sites", "the number of sites", "1000", 2, 1e5),
                         Parameter::whole("trials", "runs for each k", "20").quickly("4"),
                         Parameter::whole("k", "how soon a site loses interest", "1,2,3,4,5", 1, 100)
                             .several()
                             .quickly("1,2"),
                         Parameter::real("arrive", "the share of pushes that arrive", "0.2", .01, 1)},
          .run = run_by_coin};
}

Paper push() {
  return {.name = "push",
          .title = "Endless pushing reaches all sites in log2 n + ln n cycles",
          .source = demers,
          .set_up = "In each cycle every site that knows the rumour pushes it to a random site.",
          .tolerance = "Two cycles, since the result leaves a constant open, plus three standard errors.",
          .parameters = {Parameter::whole("sites", "the number of sites", "64,256,1024,4096", 2, 1e5)
                             .several()
                             .quickly("64,256"),
                         Parameter::whole("trials", "runs for each size", "30").quickly("10"),
                         Parameter::word("direction", "a site tells the rumour, asks for it, or does both",
                                         {"push", "pull", "push_pull"})},
          .run = run_push};
}

}  // namespace quorate::lab
