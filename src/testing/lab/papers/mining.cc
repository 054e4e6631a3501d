// An attacker and the honest miners, as two nodes of proof of work. The honest node says who won.
#include <array>
#include <cmath>
#include <numeric>

#include <fmt/format.h>

#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "registry/variants.h"

namespace quorate::lab {
namespace {

constexpr std::uint32_t honest_node = 0;
constexpr std::uint32_t attacking_node = 1;

// A block arrives at once, as the papers assume. The long round trip keeps the nodes from other talk.
struct TwoMiners {
  TwoMiners(std::uint64_t seed, const chain::Factory& honest, const chain::Factory& attacker)
      : run(quiet(seed, 2, 1us), [this, honest, attacker](std::uint32_t node, Recovered recovered) {
          return (node == honest_node ? honest : attacker)({.self = NodeId(node + 1),
                                                            .members = members_of(2),
                                                            .stakes = {},
                                                            .round_trip = 24h,
                                                            .genesis = run.genesis(node)},
                                                           std::move(recovered));
        }) {}
  Experiment<chain::Protocol> run;
};

// As Nakamoto reckons: while the honest find z blocks, those of the attacker follow Poisson's distribution.
double by_nakamoto(double q, std::uint32_t z) {
  const double p = 1 - q;
  const double expected = z * q / p;
  double chance = 1;
  double poisson = std::exp(-expected);
  for (std::uint32_t k = 0; k <= z; ++k) {
    chance -= poisson * (1 - std::pow(q / p, z - k));
    poisson *= expected / (k + 1);
  }
  return std::max(chance, 0.0);
}

// As Rosenfeld reckons: they follow the negative binomial distribution.
double by_rosenfeld(double q, std::uint32_t z) {
  const double p = 1 - q;
  double chance = 1;
  double ways = 1;
  for (std::uint32_t m = 0; m < z; ++m) {
    chance -= ways * (std::pow(p, z) * std::pow(q, m) - std::pow(p, m) * std::pow(q, z));
    ways = ways * (m + z) / (m + 1);
  }
  return std::max(chance, 0.0);
}

// Section 11 of Nakamoto's paper.
std::optional<double> in_nakamotos_table(double q, std::uint32_t z) {
  constexpr std::array tenth{.2045873, .0509779, .0131722, .0034552, .0009137,
                             .0002428, .0000647, .0000173, .0000046, .0000012};
  constexpr std::array three_tenths{.1773523, .0416605, .0101008, .0024804, .0006132,
                                    .0001522, .0000379, .0000095, .0000024, .0000006};
  if (q == .1 && z <= tenth.size()) return tenth[z - 1];
  if (q == .3 && z % 5 == 0 && z / 5 <= three_tenths.size()) return three_tenths[z / 5 - 1];
  return std::nullopt;
}

// Whether the honest node takes a payment for final, and later the attacker's rival one. The attacker gives
// up `hopeless` blocks behind.
bool spends_twice(std::uint64_t seed, double q, std::uint32_t z, std::uint64_t hopeless) {
  const chain::Transaction payment{Bytes::literal("genesis/coin"), Bytes::literal("merchant")};
  const chain::Transaction back{payment.spends, Bytes::literal("back")};
  TwoMiners miners(seed, registry::honest_miner(1 - q, z), registry::double_spender(q, z, back));
  auto& run = miners.run;
  std::array<std::uint64_t, 2> heights{};
  bool paid = false;
  bool undone = false;
  run.on_event([&](std::uint32_t node, const chain::Event& event) {
    if (const auto* extended = std::get_if<chain::Extended>(&event)) heights[node] = extended->height;
    if (const auto* final = std::get_if<chain::Final>(&event); final != nullptr && node == honest_node) {
      for (const chain::Transaction& each : final->transactions) {
        paid = paid || each == payment;
        undone = undone || each == back;
      }
    }
    if (undone || heights[honest_node] >= heights[attacking_node] + hopeless) run.end();
  });
  run.run([&] { run.ask(honest_node, chain::Submit{payment}); });
  return paid && undone;
}

std::vector<Figure> run_double_spend(const Values& values) {
  const double q = values["power"];
  const double trials = values["trials"];
  // From so far behind, the attacker would win less than one more of all races.
  const auto hopeless = static_cast<std::uint64_t>(std::ceil(std::log(trials + 1) / std::log((1 - q) / q)));
  std::vector<std::uint32_t> depths = values.counts("depth");
  std::ranges::sort(depths);
  std::vector<std::uint32_t> won(values.count("trials"));
  std::iota(won.begin(), won.end(), 1U);
  std::vector<Figure> figures;
  for (const std::uint32_t z : depths) {
    // A seed gives the same blocks at each depth. So a race that was lost is lost at a greater depth, too.
    std::erase_if(won, [&](std::uint32_t seed) { return !spends_twice(seed, q, z, hopeless); });
    const std::string deep = fmt::format(", {} block{} deep", z, z == 1 ? "" : "s");
    const double exact = by_rosenfeld(q, z);
    figures.push_back({"Nakamoto's formula" + deep, in_nakamotos_table(q, z), by_nakamoto(q, z), .5e-7});
    figures.push_back({"race of nodes" + deep, exact, static_cast<double>(won.size()) / trials,
                       4 * std::sqrt(exact * (1 - exact) / trials) + 2 / trials});
  }
  return figures;
}

// Adds the pool's share of each stretch of the chain that the honest node follows in the end.
void mine_selfishly(std::uint64_t seed, double alpha, double gamma, std::uint64_t blocks, Sample& shares) {
  constexpr std::size_t stretch = 100;
  TwoMiners miners(seed, registry::honest_miner(1 - alpha, 1, gamma), registry::selfish_pool(alpha));
  auto& run = miners.run;
  std::map<Bytes, std::uint32_t> finder;  // the first node to follow a block has found it
  std::vector<Bytes> followed;
  run.on_event([&](std::uint32_t node, const chain::Event& event) {
    if (const auto* extended = std::get_if<chain::Extended>(&event)) {
      // When the pool follows an honest block, it hides nothing that could undo the chain below.
      const std::uint32_t found_by = finder.try_emplace(extended->id, node).first->second;
      if (node == attacking_node && found_by == honest_node && extended->height >= blocks) run.end();
    }
    const auto* final = std::get_if<chain::Final>(&event);
    if (final == nullptr || node != honest_node) return;
    followed.resize(final->height);
    followed.back() = final->id;
  });
  run.run([] {});
  double own = 0;
  for (std::size_t i = 0; i < std::min<std::size_t>(blocks, followed.size()); ++i) {
    own += finder.at(followed[i]) == attacking_node ? 1 : 0;
    if ((i + 1) % stretch == 0) shares.add(std::exchange(own, 0) / stretch);
  }
}

// The paper's closed form of the pool's revenue.
double by_eyal_and_sirer(double alpha, double gamma) {
  return (alpha * std::pow(1 - alpha, 2) * (4 * alpha + gamma * (1 - 2 * alpha)) - std::pow(alpha, 3)) /
         (1 - alpha * (1 + (2 - alpha) * alpha));
}

std::vector<Figure> run_selfish(const Values& values) {
  constexpr std::uint64_t longest = 20'000;  // blocks of one run: nodes keep all of them in memory
  const std::uint64_t blocks = values.count("blocks");
  std::vector<Figure> figures;
  for (const double gamma : values.all("gamma")) {
    for (const double alpha : values.all("power")) {
      Sample shares;
      for (std::uint64_t done = 0; done < blocks; done += longest)
        mine_selfishly(done + 1, alpha, gamma, std::min(longest, blocks - done), shares);
      figures.push_back(
          mean_of(fmt::format("gamma = {:g}: revenue with {:g} % of the power", gamma, alpha * 100), shares,
                  by_eyal_and_sirer(alpha, gamma), 4 * shares.error() + 2 / values["blocks"]));
    }
  }
  return figures;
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
          "Two nodes of proof of work race. The attacker begins with one secret block. It wins when the "
          "honest node undoes a payment that it took for final. Beside each race stands Rosenfeld's exact "
          "formula. Nakamoto's formula is calculated and stands beside his table. It assumes that z blocks "
          "take their expected time, which understates the risk of deep payments.",
      .tolerance = "The published digits for the formula. Four standard errors and two trials for a race.",
      .parameters = {Parameter::whole("trials", "races for each depth", "20000", 1, 1e8).quickly("500"),
                     Parameter::real("power", "the attacker's share of the hash power", "0.1", .001, .45),
                     Parameter::whole("depth", "blocks that the merchant waits for, z", "1,2,3,5,6,10", 1,
                                      400)
                         .several()},
      .run = run_double_spend};
}

Paper selfish_mining() {
  return {.name = "selfish-mining",
          .title = "Hiding blocks pays from a third of the hash power on, or sooner",
          .source = "Eyal, Sirer, Majority Is Not Enough: Bitcoin Mining Is Vulnerable (2014)",
          .set_up =
              "Two nodes of proof of work mine, and one of them hides its blocks. In a tie the honest node "
              "changes to the pool's block with chance gamma. Revenue is the pool's share of the honest "
              "node's chain, in stretches of 100 blocks. Beside it stands the paper's formula.",
          .tolerance = "Four standard errors and two blocks.",
          .parameters = {Parameter::whole("blocks", "the length of the chain", "20000", 1000).quickly("2000"),
                         Parameter::real("power", "the pool's share of the hash power", "0.25,0.3333,0.4",
                                         .001, .49)
                             .several()
                             .quickly("0.4"),
                         Parameter::real("gamma",
                                         "the share of honest power that builds on the pool's block in a tie",
                                         "0,0.5,1", 0, 1)
                             .several()},
          .run = run_selfish};
}

}  // namespace quorate::lab
