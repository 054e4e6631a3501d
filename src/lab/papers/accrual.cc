// What the threshold of the phi accrual failure detector means.
#include <cmath>

#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "lab/sample.h"
#include "registry/variants.h"

namespace quorate::lab {
namespace {

std::vector<Figure> run_phi_accrual(const Values& values) {
  Rng rng(1);
  const auto watch = [&](double threshold, std::uint64_t heartbeats) {
    std::vector<Duration> gaps(heartbeats);
    for (Duration& gap : gaps) gap = from_ms(-std::log(1 - rng.unit()) * values["gap"]);
    return registry::watch_by_accrual(threshold, gaps);
  };
  Sample detection;
  for (std::uint64_t i = 0; i < values.count("trials"); ++i)
    detection.add(to_ms(watch(8, 200).detection) / values["gap"]);
  std::vector<Figure> figures{{"phi = 8: silence until suspicion, in mean gaps", 18.4, detection.mean(),
                               .05 + 4 * detection.error()}};
  for (const int phi : {1, 2, 3}) {
    const double rate = std::pow(10, -phi);
    const auto mistakes = static_cast<double>(watch(phi, values.count("heartbeats")).mistakes);
    figures.push_back({fmt::format("phi = {}: false suspicions per heartbeat", phi), rate,
                       mistakes / values["heartbeats"],
                       .13 * rate + 4 * std::sqrt(rate / values["heartbeats"])});
  }
  return figures;
}

}  // namespace

Paper phi_accrual() {
  return {.name = "phi-accrual",
          .title = "A detector with threshold phi errs once in 10^phi heartbeats",
          .source =
              "Hayashibara et al., The Phi Accrual Failure Detector (2004), with exponential gaps as in "
              "Cassandra",
          .set_up =
              "Heartbeats arrive with exponential gaps. The detector estimates their mean from the last 200.",
          .tolerance =
              "Four standard errors. The silence gets half a published digit more. The rates get 13 % more, "
              "which a mean of only 200 gaps adds at phi = 3.",
          .parameters = {{"trials", "crashes", 2000, 200},
                         {"heartbeats", "heartbeats for each rate", 2e6, 2e5, 1000, 2e7},
                         {"gap", "the mean gap, ms", 100, 100, 10, 1e4}},
          .run = run_phi_accrual};
}

}  // namespace quorate::lab
