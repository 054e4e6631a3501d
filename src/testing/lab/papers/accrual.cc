// What the threshold of the phi accrual failure detector means.
#include <cmath>
#include <numbers>

#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "lab/sample.h"
#include "registry/variants.h"

namespace quorate::lab {
namespace {

std::vector<Figure> run_phi_accrual(const Values& values) {
  Rng rng(1);
  constexpr std::uint32_t window = 200;  // the gaps that the detector keeps
  const auto watch = [&](double threshold, std::uint64_t heartbeats) {
    std::vector<Duration> gaps(heartbeats);
    for (Duration& gap : gaps) gap = from_ms(-std::log(1 - rng.unit()) * values["gap"]);
    return registry::watch_by_accrual(threshold, gaps);
  };
  std::vector<Figure> figures;
  for (const double phi : values.all("threshold")) {
    Sample detection;
    for (std::uint64_t i = 0; i < values.count("trials"); ++i)
      detection.add(to_ms(watch(phi, window).detection) / values["gap"]);
    figures.push_back(mean_of(fmt::format("phi = {:g}: silence until suspicion, in mean gaps", phi),
                              detection, phi * std::numbers::ln10,
                              1 / values["gap"] + 4 * detection.error()));
  }
  for (const double phi : values.all("phi")) {
    const double rate = std::pow(10, -phi);
    const double estimated = std::pow(1 + phi * std::numbers::ln10 / window, -double{window});
    const auto mistakes = static_cast<double>(watch(phi, values.count("heartbeats")).mistakes);
    figures.push_back({fmt::format("phi = {:g}: false suspicions per heartbeat", phi), rate,
                       mistakes / values["heartbeats"],
                       estimated - rate + 4 * std::sqrt(estimated / values["heartbeats"])});
  }
  return figures;
}

}  // namespace

Paper phi_accrual() {
  return {
      .name = "phi-accrual",
      .title = "A detector with threshold phi errs once in 10^phi heartbeats",
      .source =
          "Hayashibara et al., The Phi Accrual Failure Detector (2004), with exponential gaps as in "
          "Cassandra",
      .set_up =
          "Heartbeats arrive with exponential gaps. The detector estimates their mean from the last 200.",
      .tolerance =
          "Four standard errors. The silence gets 1 ms more, the step in which it is measured. The rates get "
          "what a mean of only 200 gaps adds: 13 % at phi = 3.",
      .parameters =
          {Parameter::whole("trials", "crashes", "2000").quickly("200"),
           Parameter::whole("heartbeats", "heartbeats for each rate", "2000000", 1000, 2e7).quickly("200000"),
           Parameter::real("gap", "the mean gap, ms", "100", 10, 1e4),
           Parameter::real("threshold", "phi, for the time to suspect a crash", "8", .5, 16).several(),
           Parameter::real("phi", "phi, for the rate of false suspicions", "1,2,3", .5, 16).several()},
      .run = run_phi_accrual};
}

}  // namespace quorate::lab
