#include "sim/ledger/run.h"

#include <gmock/gmock.h>

#include "ethereum/ledger/stakes.h"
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

// All validators or miners run, and no twin.
class Calm {
 public:
  explicit Calm(const char* protocol) : scene({.protocol = protocol}, 1) {
    for (std::size_t i = 0; i < validators; ++i) at(i).start();
    scene.run_for(1s);
  }
  Resident& at(std::size_t index) { return *scene.residents[index]; }
  std::uint64_t final_at(std::size_t index) { return at(index).participant().books().settled(); }
  model::Store::View state_at(std::size_t index) {
    return {at(index).participant().books().store(), final_at(index)};
  }
  void pay(std::uint64_t value) {  // the last account's first transaction
    const model::Transaction payment{.chain_id = 7, .gas = 21'000, .to = scene.addresses[0], .value = value};
    (void)at(3).participant().submit(signed_by(scene.keys.back(), payment).raw);
    at(3).machine.settle();
  }
  [[nodiscard]] Verdict::Failure failure() const {
    return scene.kernel.verdict.failure().value_or(Verdict::Failure());
  }

  Scene scene;
  Judge judge{scene};
};

TEST(LedgerRuns, AMinerThatBoastsKeepsNobodyFromAState) {
  Calm run("pow");
  run.pay(1);
  run.scene.run_for(40s);
  run.at(0).boasts = true;
  run.at(1).crash(true);
  run.at(1).start();
  run.scene.run_for(8s);
  EXPECT_EQ(run.failure().what, "");
  EXPECT_EQ(run.at(1).participant().standing().fetched, 1U);
}

TEST(LedgerRuns, FinalityReturnsWhenThoseWhoAreGoneAreDismissed) {
  for (const char* protocol : {"pos", "dpos"}) {
    SCOPED_TRACE(protocol);
    Calm run(protocol);
    run.scene.run_for(3s);
    for (const std::size_t gone : {0U, 1U, 2U}) run.at(gone).crash(false);
    run.scene.run_for(3s);
    const std::uint64_t stuck = run.final_at(3);
    run.pay(1);
    run.scene.run_for(5s);
    ASSERT_EQ(run.final_at(3), stuck);

    // Blocks go on while the nodes restart, so some that were made without the dismissal are undone.
    const std::uint64_t from = run.at(3).participant().standing().height + 1;
    const auto restart = [&](std::size_t index, bool loses_state) {
      run.at(index).crash(loses_state);
      for (const std::size_t gone : {0U, 1U, 2U})
        run.at(index).setup().charter.terms.dismissals.emplace(from, run.scene.addresses[gone]);
      run.at(index).start();
      run.scene.run_for(2s);
    };
    for (const std::size_t index : {5U, 4U, 3U}) restart(index, false);
    run.scene.run_for(16s);
    EXPECT_GT(run.final_at(3), from + 64);
    EXPECT_EQ(run.at(3).participant().standing().producers.size(), 2U);
    EXPECT_EQ(run.state_at(3).account(run.scene.addresses.back()).nonce, 1);
    const ledger::Holder holder = ledger::holder_in(run.state_at(3), run.scene.addresses[1]);
    EXPECT_EQ(holder.leaving, least_stake);
    EXPECT_GT(holder.free_at, 3600U);

    restart(1, false);  // it was not gone for good
    restart(5, true);
    run.scene.run_for(4s);
    for (const std::size_t index : {1U, 5U}) EXPECT_GT(run.final_at(index) + 10, run.final_at(3)) << index;
    EXPECT_EQ(run.failure().what, "");
  }
}

// The account has no stake, so both files give each block to the same producer.
TEST(LedgerRuns, ANodeWithOtherDismissalsStopsInFrontOfTheirBlock) {
  Calm run("pos");
  for (std::size_t i = 0; i < validators; ++i) {
    run.at(i).crash(false);
    run.at(i).setup().charter.terms.dismissals.emplace(i + 1 < validators ? 20 : 21,
                                                       run.scene.addresses.back());
    run.at(i).start();
  }
  run.scene.run_for(7s);
  EXPECT_GT(run.final_at(1), 21U);
  EXPECT_EQ(run.at(validators - 1).participant().standing().height, 19U);
  EXPECT_EQ(run.failure().what, "");
}

// All nodes have the same fault, so no comparison between them shows it.
TEST(LedgerRuns, TheJudgeSeesCoinsFromNothingAndANonceThatIsUsedTwice) {
  for (const bool twice : {false, true}) {
    Calm run("dpos");
    run.pay(1);
    run.scene.run_for(3s);
    const model::Address& payer = run.scene.addresses.back();
    const model::Account real = run.state_at(3).account(payer);
    ASSERT_EQ(real.nonce, 1);
    model::rlp::Writer row;
    row.number(twice ? 0U : 1U).number(twice ? real.balance : real.balance + 1).number(0);
    for (std::size_t i = 0; i < validators; ++i) {
      storage::Batch batch;
      batch.put(model::table::state, model::tagged('a', payer.view()), model::sortable(0) + row.items());
      run.at(i).participant().write(std::move(batch));
      run.at(i).machine.settle();
    }
    run.pay(2);
    run.scene.run_for(3s);
    EXPECT_EQ(run.failure().property, twice ? "double spend" : "supply");
  }
}

TEST(LedgerRuns, ASeedIsOneRun) {
  const Options options{.protocol = "pos", .storm = 5s};
  EXPECT_EQ(run(options, 7).hash, run(options, 7).hash);
  EXPECT_NE(run(options, 7).hash, run(options, 8).hash);
}

}  // namespace
}  // namespace quorate::sim::chains
