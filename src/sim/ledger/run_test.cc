#include "sim/ledger/run.h"

#include <gmock/gmock.h>

#include "sim/ledger/judge.h"

namespace quorate::sim::chains {
namespace {

// Until so many seeds have passed, and all that is `wanted` has happened in one of them.
void sweep(const char* protocol, const std::function<bool(const Result&)>& wanted) {
  Result sum;
  for (std::uint64_t seed = 1; seed <= 2 || !wanted(sum); ++seed) {
    ASSERT_LE(seed, 40U) << "the runs do not reach what they are for";
    const Result result = run({.protocol = protocol}, seed);
    ASSERT_EQ(result.property, "") << "seed " << seed << ": " << result.failure;
    sum.add(result);
  }
}

TEST(LedgerRuns, WorkBearsASecretMiner) {
  sweep("pow", [](const Result& sum) { return sum.undone != 0 && sum.fetched != 0; });
}

TEST(LedgerRuns, StakeBurnsThatOfAnEquivocator) {
  sweep("pos", [](const Result& sum) {
    return sum.slashed != 0 && sum.changes != 0 && sum.fetched != 0 && sum.false_reports != 0;
  });
}

TEST(LedgerRuns, DelegatesChangeWithACheaterAmongThem) {
  sweep("dpos",
        [](const Result& sum) { return sum.changes != 0 && sum.fetched != 0 && sum.false_reports != 0; });
}

TEST(LedgerRuns, BeyondItsBoundWorkSoundsTheAlarmAndTheOthersPart) {
  EXPECT_EQ(run({.protocol = "pow", .overwhelm = true}, 1).property, "alarm");
  EXPECT_EQ(run({.protocol = "pos", .overwhelm = true}, 1).property, "finality");
  EXPECT_EQ(run({.protocol = "dpos", .overwhelm = true}, 1).property, "finality");
}

// Node 2 is away for long. When it is back, it hears only the cheater at first.
class Returning {
 public:
  Returning(const char* protocol, bool cheater_hides) : scene({.protocol = protocol}, 1) {
    for (const auto& each : scene.residents) each->start();
    scene.run_for(1s);
    away.crash(false);
    const auto is_pair = [](std::uint32_t from, std::uint32_t to) { return from + to == 1; };
    if (cheater_hides)
      scene.kernel.network.build(
          0, [=](auto from, auto to) { return (from == 0 || to == 0) && !is_pair(from, to); });
    const model::Transaction payment{.chain_id = 7, .gas = 21'000, .to = scene.addresses[0]};
    (void)scene.residents[2]->participant().submit(signed_by(scene.keys.back(), payment).raw);
    scene.run_for(24s);
    scene.kernel.network.build(
        1, [=](auto from, auto to) { return (from == 1 || to == 1) && !is_pair(from, to); });
    away.start();
  }
  void hears_all_after(Duration time) {
    scene.run_for(time);
    scene.kernel.network.pull_down(1);
    scene.run_for(10s);
    EXPECT_FALSE(scene.failed()) << scene.kernel.verdict.failure().value_or(Verdict::Failure()).what;
    EXPECT_GT(away.participant().books().settled() + 10, scene.residents[2]->participant().books().settled());
  }

  Scene scene;
  Judge judge{scene};
  Resident& away = *scene.residents[1];
};

TEST(LedgerRuns, ALighterChainThatComesFirstIsNotFinal) {
  Returning run("pow", true);
  run.hears_all_after(1s);
  EXPECT_GT(run.away.participant().standing().undone, run.scene.charter.terms.depth);
}

TEST(LedgerRuns, AFalseStateIsRefused) {
  Returning run("dpos", false);
  run.hears_all_after(3s);
  EXPECT_NE(run.scene.result.false_states, 0U);
  EXPECT_EQ(run.away.participant().standing().fetched, 1U);
}

TEST(LedgerRuns, ASeedIsOneRun) {
  const Options options{.protocol = "pos", .storm = 5s};
  EXPECT_EQ(run(options, 7).hash, run(options, 7).hash);
  EXPECT_NE(run(options, 7).hash, run(options, 8).hash);
}

}  // namespace
}  // namespace quorate::sim::chains
