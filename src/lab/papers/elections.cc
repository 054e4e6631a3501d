// How long a Raft cluster is without a leader, and how often votes are split.
#include <cmath>

#include "lab/papers/log_cluster.h"
#include "lab/papers/paper.h"
#include "lab/sample.h"
#include "registry/registry.h"
#include "registry/variants.h"

namespace quorate::lab {
namespace {

struct Uniform {  // in ms
  double least = 0;
  double most = 0;
  [[nodiscard]] Duration draw(Rng& rng) const {
    return rng.between(from_ms(least), from_ms(std::max(least, most)));
  }
};

struct Electorate {
  replicated_log::Factory make;
  double timeout_ms = 0;
  Uniform message;
  Uniform disk = {};
  bool unequal_logs = false;  // four lengths: the two shortest logs can not get three votes
  Duration give_up = 60s;
};

struct Election {
  double ms = 0;
  bool split = false;  // the first term had no leader
};

// Four of five servers start their timers at the same moment. The fifth, the old leader, is gone.
Election elect(std::uint64_t seed, const Electorate& terms) {
  constexpr std::uint32_t nodes = 5;
  Rng rng(~seed);
  Setup setup = quiet(seed, nodes, {});
  setup.link = [&](std::uint32_t, std::uint32_t, const Bytes&) { return terms.message.draw(rng); };
  setup.disk = [&](std::uint32_t) { return terms.disk.draw(rng); };
  LogExperiment run(setup, [&](std::uint32_t node, Recovered recovered) {
    if (node == 0) return std::unique_ptr<replicated_log::Protocol>();
    auto settings = voter_settings(node, nodes);
    settings.election_timeout = from_ms(terms.timeout_ms);
    settings.heartbeat = settings.election_timeout / 2;
    if (terms.unequal_logs) recovered.snapshot = SnapshotMeta{Index(node), Epoch(1), settings.initial, {}};
    return terms.make(settings, std::move(recovered));
  });
  Election result{to_ms(terms.give_up), true};
  run.on_event([&](std::uint32_t node, const replicated_log::Event& event) {
    if (!begins_to_lead(node, event)) return;
    result = {to_ms(run.now()), std::get<replicated_log::LeaderChanged>(event).epoch.value > 1};
    run.end();
  });
  run.run([&] { run.later(terms.give_up, [&] { run.end(); }); });
  return result;
}

// The timers start at the last heartbeat, and the leader crashes before its next one.
Sample downtimes(const Values& values, double range_ms, std::uint64_t trials) {
  const Electorate terms{.make = registry::raft_as_published(from_ms(range_ms)),
                         .timeout_ms = values["timeout"],
                         .message = {values["message"], values["message"]},
                         .disk = {values["disk"] / 2, values["disk"] * 3 / 2},
                         .unequal_logs = true,
                         .give_up = 11s};
  Rng crashes(1);
  Sample sample;
  for (std::uint64_t seed = 1; seed <= trials; ++seed)
    sample.add(elect(seed, terms).ms + values["message"] - crashes.unit() * terms.timeout_ms / 2);
  return sample;
}

std::vector<Figure> run_leader_crash(const Values& values) {
  const std::uint64_t trials = values.count("trials");
  const double round = values["timeout"];
  return {{"no randomness: median, ms, at least", 10'000,
           downtimes(values, 0, (trials + 9) / 10).quantile(.5), 0, "", Figure::Kind::at_least},
          {"5 ms of randomness: median, ms", 287, downtimes(values, 5, trials).quantile(.5), round,
           "votes split when timers differ by less than a disk write, and the paper does not give that time; "
           "try --set disk=3"},
          {"50 ms of randomness: longest, ms", 513, downtimes(values, 50, trials).greatest(), round + 50}};
}

std::vector<Figure> run_elections(const Values& values) {
  const auto times = [&](replicated_log::Factory make) {
    const Electorate terms{std::move(make), values["timeout"], {values["least"], values["most"]}};
    Sample sample;
    for (std::uint64_t seed = 1; seed <= values.count("trials"); ++seed) sample.add(elect(seed, terms).ms);
    return sample;
  };
  const Sample published = times(registry::raft_as_published(from_ms(values["timeout"])));
  return {{"mean, ms", 475, published.mean(), 475 * .05},
          {"99.9th percentile, ms, at most", 1500, published.quantile(.999), 0, "", Figure::Kind::at_most},
          {"mean with the server's pre-vote, ms", 475, times((*registry::find("raft"))->make).mean(),
           475 * .05, "the pre-vote (thesis, 9.6) adds one round trip"}};
}

// The thesis's formula: three or more of four servers time out within one delay.
double chance_of_split(double delay) {
  double sum = 0;
  const double ways[] = {1, 4, 6, 4, 1};
  for (int k = 2; k <= 4; ++k) sum += ways[k] * std::pow(delay, k) * std::pow(1 - delay, 4 - k);
  return sum;
}

std::vector<Figure> run_split_votes(const Values& values) {
  std::vector<Figure> figures;
  const double range = values["range"];
  for (const auto& [delay, published] : {std::pair(.01, .0006), std::pair(.1, .052)}) {
    const Electorate terms{registry::raft_as_published(from_ms(range)), range, {range * delay}};
    Sample splits;
    for (std::uint64_t seed = 1; seed <= values.count("trials"); ++seed)
      splits.add(elect(seed, terms).split ? 1 : 0);
    const std::string of = fmt::format("latency {:g} % of the range: ", delay * 100);
    figures.push_back({of + "formula", published, chance_of_split(delay), published * .02});
    figures.push_back(
        {of + "elections", published, splits.mean(), 4 * std::sqrt(published / values["trials"])});
  }
  return figures;
}

constexpr std::string_view thesis = "Ongaro, Consensus: Bridging Theory and Practice (2014), chapter 9";

}  // namespace

Paper leader_crash() {
  return {.name = "leader-crash",
          .title = "Random timeouts end Raft's split votes",
          .source =
              "Ongaro, Ousterhout, In Search of an Understandable Consensus Algorithm (2014), figure 16, top",
          .set_up =
              "Five servers, no pre-vote. The leader crashes at a random time after a synchronised "
              "heartbeat. Two followers have logs too short to win. A round of voting takes about 15 ms: we "
              "assume a local network and two disk writes. A trial ends after 11 s.",
          .tolerance = "One election timeout, since the downtime grows in steps of that size.",
          .parameters = {{"trials", "crashes for each row; a tenth for the first", 1000, 200},
                         {"timeout", "the shortest election timeout, ms", 150, 150, 10, 1000},
                         {"message", "the latency of a message, ms", .25, .25, 0, 1000},
                         {"disk", "the mean disk write, ms; each varies by half", 7.25, 7.25, 0, 1000}},
          .run = run_leader_crash};
}

Paper elections() {
  return {
      .name = "elections",
      .title = "The time to elect a leader in a wide area network",
      .source = thesis,
      .set_up =
          "Five servers, one of them failed, no pre-vote. All timers start together. Disks take no time. A "
          "trial ends after 60 s.",
      .tolerance = "5 %, since the thesis says \"about\".",
      .parameters = {{"trials", "elections; the percentile needs thousands", 10000, 10000},
                     {"timeout", "the shortest timeout, ms; the longest is twice that", 300, 300, 10, 1e4},
                     {"least", "the lowest latency of a message, ms", 30, 30, 0, 1e4},
                     {"most", "the highest latency of a message, ms", 40, 40, 0, 1e4}},
      .run = run_elections};
}

Paper split_votes() {
  return {.name = "split-votes",
          .title = "How often the first round of voting has no winner",
          .source = thesis,
          .set_up = "Five servers, one of them failed, no pre-vote. Every message takes the same time.",
          .tolerance = "The published digits for the formula, and four standard errors for the elections.",
          .parameters = {{"trials", "elections for each latency", 10000, 500},
                         {"range", "the range of the timeouts, ms", 300, 300, 10, 1e4}},
          .run = run_split_votes};
}

}  // namespace quorate::lab
