// Two who mine against each other. No node runs here: the results are of the race alone, and so are ours.
#include <cmath>

#include <fmt/format.h>

#include "core/rng.h"
#include "lab/papers/paper.h"

namespace quorate::lab {
namespace {

// As the paper reckons: while the honest find z blocks, those of the attacker follow Poisson's distribution.
double as_reckoned(double q, int z) {
  const double p = 1 - q;
  const double expected = z * q / p;
  double chance = 1;
  double poisson = std::exp(-expected);
  for (int k = 0; k <= z; ++k) {
    chance -= poisson * (1 - std::pow(q / p, z - k));
    poisson *= expected / (k + 1);
  }
  return chance;
}

// Each block is the attacker's with chance q. He wins if he ever draws level once the others have z.
double raced(double q, int z, std::uint64_t trials) {
  constexpr int hopeless = 40;
  Rng rng(1);
  std::uint64_t won = 0;
  for (std::uint64_t i = 0; i < trials; ++i) {
    int honest = 0;
    int lead = 0;  // of the honest
    while (honest < z || (lead > 0 && lead < hopeless)) {
      const bool attacker = rng.chance(q);
      lead += attacker ? -1 : 1;
      honest += attacker ? 0 : 1;
    }
    won += lead <= 0 ? 1U : 0U;
  }
  return static_cast<double>(won) / static_cast<double>(trials);
}

std::vector<Figure> run_double_spend(const Values& values) {
  const auto of = [](const char* how, int z) {
    return std::string(how) + ", " + std::to_string(z) + (z == 1 ? " block" : " blocks") + " deep";
  };
  std::vector<Figure> figures;
  for (const auto& [z, theirs] : {std::pair(1, .2045873), std::pair(5, .0009137), std::pair(10, .0000012)})
    figures.push_back({of("Nakamoto's formula", z), theirs, as_reckoned(values["power"], z), .5e-7});
  const std::uint64_t trials = values.count("trials");
  for (const auto& [z, theirs] : {std::pair(5, .00178), std::pair(6, .00059)})
    figures.push_back({of("simulated race", z), theirs, raced(values["power"], z, trials),
                       .5e-5 + 4 * std::sqrt(theirs / static_cast<double>(trials))});
  return figures;
}

// The share of all blocks that last which a pool earns that keeps its blocks to itself until others find one.
// Nobody builds on its block where two compete (gamma = 0).
double earned(double alpha, std::uint64_t blocks) {
  Rng rng(1);
  std::uint64_t own = 0;
  std::uint64_t others = 0;
  std::uint64_t hidden = 0;
  bool tie = false;
  for (std::uint64_t i = 0; i < blocks; ++i) {
    const bool pool = rng.chance(alpha);
    if (tie) {  // whoever finds the next block wins two
      (pool ? own : others) += 2;
      tie = false;
    } else if (pool) {
      ++hidden;
    } else if (hidden == 0) {
      ++others;
    } else if (hidden == 1) {
      tie = true;
      hidden = 0;
    } else if (hidden == 2) {  // all is shown, and wins
      own += 2;
      hidden = 0;
    } else {  // one is shown
      ++own;
      --hidden;
    }
  }
  return static_cast<double>(own) / static_cast<double>(own + others);
}

std::vector<Figure> run_selfish(const Values& values) {
  const std::uint64_t blocks = values.count("blocks");
  const double error = 4 / std::sqrt(static_cast<double>(blocks));
  return {{"revenue with a third of the power", .3333, earned(1.0 / 3, blocks), .5e-4 + error},
          {fmt::format("revenue with {:g} % of the power", values["power"] * 100), .4837,
           earned(values["power"], blocks), .5e-4 + error}};
}

}  // namespace

Paper double_spend() {
  return {
      .name = "double-spend",
      .title = "The chance to undo a payment that is z blocks deep",
      .source =
          "Nakamoto, Bitcoin (2008), section 11; Rosenfeld, Analysis of Hashrate-Based Double Spending "
          "(2014)",
      .set_up =
          "The attacker has a tenth of the hash power. No node runs: this is the race of blocks alone. "
          "Nakamoto's formula assumes that z blocks take their expected time, which understates the risk.",
      .tolerance = "The published digits. The race gets four standard errors more.",
      .parameters = {{"trials", "races for each depth", 5'000'000, 500'000},
                     {"power", "the attacker's share of the hash power", .1, .1, .001, .45}},
      .run = run_double_spend};
}

Paper selfish_mining() {
  return {.name = "selfish-mining",
          .title = "Hiding blocks pays from a third of the hash power on",
          .source = "Eyal, Sirer, Majority Is Not Enough: Bitcoin Mining Is Vulnerable (2014)",
          .set_up =
              "One pool hides its blocks. In a tie the others build on their own block (gamma = 0). No node "
              "runs: this is the race of blocks alone.",
          .tolerance = "Four standard errors.",
          .parameters = {{"blocks", "blocks to mine", 10'000'000, 1'000'000, 1000},
                         {"power", "the pool's share in the second row", .4, .4, .001, .49}},
          .run = run_selfish};
}

}  // namespace quorate::lab
