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
  std::uint32_t nodes = 5;
  std::uint32_t failed = 1;
  bool unequal_logs = false;  // each has another length: the shortest can not get a majority
  Duration give_up = 60s;
};

struct Election {
  double ms = 0;
  bool split = false;  // the first term had no leader
};

// All servers that live start their timers at the same moment.
Election elect(std::uint64_t seed, const Electorate& terms) {
  const std::uint32_t nodes = terms.nodes;
  if (2 * terms.failed >= nodes)
    throw BadSetting{fmt::format("{} servers have no majority when {} have failed", nodes, terms.failed)};
  Rng rng(~seed);
  Setup setup = quiet(seed, nodes, {});
  setup.link = [&](std::uint32_t, std::uint32_t, const Bytes&) { return terms.message.draw(rng); };
  setup.disk = [&](std::uint32_t) { return terms.disk.draw(rng); };
  LogExperiment run(setup, [&](std::uint32_t node, Recovered recovered) {
    if (node < terms.failed) return std::unique_ptr<replicated_log::Protocol>();
    auto settings = voter_settings(node, nodes);
    settings.election_timeout = from_ms(terms.timeout_ms);
    settings.heartbeat = settings.election_timeout / 2;
    if (terms.unequal_logs)
      recovered.snapshot = SnapshotMeta{Index(node + 1), Epoch(1), settings.initial, {}};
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

// A trial that was given up counts with its length so far. The reader must know that.
void tell_given_up(std::vector<Figure>& figures, const std::string& of, double count) {
  if (count != 0) figures.push_back({of + "trials that ended without a leader", {}, count});
}

// The timers start at the last heartbeat, and the leader crashes before its next one.
void add_downtimes(std::vector<Figure>& figures, const Values& values, double timeout, double range) {
  const Electorate terms{.make = registry::raft_as_published(from_ms(range)),
                         .timeout_ms = timeout,
                         .message = {values["message"], values["message"]},
                         .disk = {values["disk"] / 2, values["disk"] * 3 / 2},
                         .nodes = values.count("nodes"),
                         .failed = values.count("failed"),
                         .unequal_logs = values.text("logs") == "unequal",
                         .give_up = 11s};
  const std::uint64_t trials = range == 0 ? (values.count("trials") + 9) / 10 : values.count("trials");
  Rng crashes(1);
  Sample down;
  double given_up = 0;
  for (std::uint64_t seed = 1; seed <= trials; ++seed) {
    const double ms = elect(seed, terms).ms;
    given_up += ms == to_ms(terms.give_up) ? 1 : 0;
    down.add(ms + values["message"] - crashes.unit() * timeout / 2);
  }
  // The paper gives a local network and 15 ms for a round of voting, but not how those divide.
  const bool theirs = terms.nodes == 5 && terms.failed == 1 && terms.unequal_logs && values["message"] <= 1 &&
                      values["disk"] >= 1 && values["disk"] <= 15 && values["trials"] >= 100;
  const auto is = [&](double least, double more) { return theirs && timeout == least && range == more; };
  const bool as_many = values["trials"] >= 200 && values["trials"] <= 2000;  // the longest grows with them
  const std::string why =
      "votes split when timers differ by less than a disk write, and the paper does not give that time";
  const std::string other_disk = values["disk"] == 7.25 ? "" : why;
  const std::string of = fmt::format("{:g}-{:g} ms: ", timeout, timeout + range);
  figures.push_back(mean_of(of + "mean, ms", down, only_if(is(12, 12), 35), timeout, why));
  if (is(150, 0))
    figures.push_back(
        {of + "median, ms, at least", 10'000, down.quantile(.5), 0, other_disk, Figure::Kind::at_least});
  if (is(150, 5)) figures.push_back({of + "median, ms", 287, down.quantile(.5), timeout, why});
  if (is(150, 50) && as_many)
    figures.push_back({of + "longest, ms", 513, down.greatest(), timeout + range, other_disk});
  if (is(12, 12) && as_many)
    figures.push_back({of + "longest, ms", 152, down.greatest(), timeout + range, why});
  tell_given_up(figures, of, given_up);
}

std::vector<Figure> run_leader_crash(const Values& values) {
  std::vector<Figure> figures;
  for (const double timeout : values.all("timeout")) {
    for (const double range : values.all("range")) add_downtimes(figures, values, timeout, range);
  }
  return figures;
}

void add_elections(std::vector<Figure>& figures, const Values& values, std::uint32_t failed) {
  const double range = values["timeout"] * values["spread"];
  const bool pre_vote = values.text("pre_vote") == "on";
  const Electorate terms{.make = registry::raft_as_published(from_ms(range), pre_vote),
                         .timeout_ms = values["timeout"],
                         .message = {values["least"], values["most"]},
                         .nodes = values.count("nodes"),
                         .failed = failed,
                         .unequal_logs = values.text("logs") == "unequal"};
  Sample times;
  double given_up = 0;
  for (std::uint64_t seed = 1; seed <= values.count("trials"); ++seed) {
    const double ms = elect(seed, terms).ms;
    given_up += ms == to_ms(terms.give_up) ? 1 : 0;
    times.add(ms);
  }
  const bool theirs = terms.nodes == 5 && failed != 0 && !terms.unequal_logs && !pre_vote && range == 300 &&
                      values["timeout"] == 300 && values["least"] == 30 && values["most"] == 40;
  const double mean = failed == 1 ? 475 : 650;
  const std::string of = fmt::format("{} failed: ", failed);
  figures.push_back(mean_of(of + "mean, ms", times, only_if(theirs, mean), mean * .05 + 4 * times.error()));
  figures.push_back({of + "99.9th percentile, ms, at most",
                     only_if(theirs && values["trials"] >= 10'000, failed == 1 ? 1500 : 3000),
                     times.quantile(.999), 0, "", Figure::Kind::at_most});
  tell_given_up(figures, of, given_up);
}

std::vector<Figure> run_elections(const Values& values) {
  if (values["most"] < values["least"]) throw BadSetting{"most must not be below least"};
  std::vector<Figure> figures;
  for (const std::uint32_t failed : values.counts("failed")) add_elections(figures, values, failed);
  return figures;
}

// The thesis's formula: so many servers time out within one delay that the first gets no majority.
double chance_of_split(std::uint32_t nodes, std::uint32_t alive, double delay) {
  double sum = 0;
  double ways = 1;
  for (std::uint32_t k = 0; k <= alive; ++k) {
    if (k + nodes / 2 >= alive) sum += ways * std::pow(delay, k) * std::pow(1 - delay, alive - k);
    ways = ways * (alive - k) / (k + 1);
  }
  return sum;
}

std::vector<Figure> run_split_votes(const Values& values) {
  const std::map<double, double> published{{.01, .0006}, {.1, .052}, {.2, .181}};
  std::vector<Figure> figures;
  const double range = values["range"];
  for (const double delay : values.all("latency")) {
    const Electorate terms{.make = registry::raft_as_published(from_ms(range)),
                           .timeout_ms = range,
                           .message = {range * delay, range * (delay + values["jitter"])},
                           .nodes = values.count("nodes"),
                           .failed = values.count("failed")};
    Sample splits;
    for (std::uint64_t seed = 1; seed <= values.count("trials"); ++seed)
      splits.add(elect(seed, terms).split ? 1 : 0);
    const std::string of = fmt::format("latency {:g} % of the range: ", delay * 100);
    const double formula = chance_of_split(terms.nodes, terms.nodes - terms.failed, delay);
    const bool fixed = values["jitter"] == 0;
    if (const auto at = published.find(delay);
        fixed && terms.nodes == 5 && terms.failed == 1 && at != published.end())
      figures.push_back({of + "formula", at->second, formula, at->second * .02});
    figures.push_back({of + "elections", only_if(fixed, formula), splits.mean(),
                       4 * std::sqrt(formula / values["trials"]) + 1 / values["trials"]});
  }
  return figures;
}

constexpr std::string_view thesis = "Ongaro, Consensus: Bridging Theory and Practice (2014), chapter 9";

}  // namespace

Paper leader_crash() {
  return {
      .name = "leader-crash",
      .title = "Random timeouts end Raft's split votes",
      .source = "Ongaro, Ousterhout, In Search of an Understandable Consensus Algorithm (2014), figure 16",
      .set_up =
          "No pre-vote. The leader crashes at a random time after a synchronised "
          "heartbeat. With unequal logs, some followers can not win. A round of voting takes about 15 ms: we "
          "assume a local network and two disk writes. A trial ends after 11 s. The lower graph is --set "
          "timeout=12 --set range=12.",
      .tolerance = "One election timeout, since the downtime grows in steps of that size.",
      .parameters =
          {Parameter::whole("trials", "crashes for each range; a tenth without randomness", "1000")
               .quickly("200"),
           Parameter::real("timeout", "the shortest election timeout, ms", "150", 10, 1000).several(),
           Parameter::real("range", "the randomness on top of it, ms", "0,5,50", 0, 1000).several(),
           Parameter::whole("nodes", "servers", "5", 3, 31),
           Parameter::whole("failed", "failed servers, the leader among them", "1", 1, 15),
           Parameter::word("logs", "the lengths of the logs", {"unequal", "equal"}),
           Parameter::real("message", "the latency of a message, ms", "0.25", 0, 1000),
           Parameter::real("disk", "the mean disk write, ms; each varies by half", "7.25", 0, 1000)},
      .run = run_leader_crash};
}

Paper elections() {
  return {
      .name = "elections",
      .title = "The time to elect a leader in a wide area network",
      .source = thesis,
      .set_up =
          "All timers start together. Disks take no time. A "
          "trial ends after 60 s.",
      .tolerance =
          "5 %, since the thesis says \"about\", plus four standard errors. The percentile is compared from "
          "10,000 trials on.",
      .parameters =
          {Parameter::whole("trials", "elections; the percentile needs thousands", "10000").quickly("1000"),
           Parameter::real("timeout", "the shortest timeout, ms", "300", 10, 1e4),
           Parameter::real("spread", "the randomness on top of it, as a multiple of it", "1", 0, 100),
           Parameter::whole("nodes", "servers", "5", 3, 31),
           Parameter::whole("failed", "failed servers", "0,1,2", 0, 15).several(),
           Parameter::word("logs", "the lengths of the logs", {"equal", "unequal"}),
           Parameter::word("pre_vote", "the round before an election that the server adds", {"off", "on"}),
           Parameter::real("least", "the lowest latency of a message, ms", "30", 0, 1e4),
           Parameter::real("most", "the highest latency of a message, ms", "40", 0, 1e4)},
      .run = run_elections};
}

Paper split_votes() {
  return {
      .name = "split-votes",
      .title = "How often the first round of voting has no winner",
      .source = thesis,
      .set_up =
          "No pre-vote. Without jitter every message takes the same time, and the thesis has a formula for "
          "any cluster.",
      .tolerance =
          "The published digits for the formula, and four standard errors and one trial for the elections.",
      .parameters = {Parameter::whole("trials", "elections for each latency", "10000").quickly("500"),
                     Parameter::real("range", "the range of the timeouts, ms", "300", 10, 1e4),
                     Parameter::whole("nodes", "servers", "5", 3, 31),
                     Parameter::whole("failed", "failed servers", "1", 0, 15),
                     Parameter::real("latency", "of a message, as a share of the range", "0.01,0.1,0.2", 0,
                                     .45)
                         .several(),
                     Parameter::real("jitter",
                                     "a message takes up to so much longer, as a share of the range", "0", 0,
                                     .5)},
      .run = run_split_votes};
}

}  // namespace quorate::lab
