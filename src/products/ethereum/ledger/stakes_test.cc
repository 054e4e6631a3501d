#include "ethereum/ledger/stakes.h"

#include <gmock/gmock.h>

#include "ethereum/ledger/charter.h"
#include "ethereum/ledger/dismissals.h"
#include "ethereum/ledger/state_sum.h"
#include "ethereum/model/test_support.h"

namespace quorate::ledger {
namespace {

using testing::HasSubstr;

model::Genesis with_terms(const model::Terms& terms) {
  model::Genesis genesis = model::development_genesis();
  genesis.header.base_fee = 0;
  genesis.terms = terms;
  return genesis;
}

// The first two development accounts have a stake of 100 each.
class Holders {
 public:
  explicit Holders(const char* protocol) : ledger_(genesis(protocol)) {}

  bool calls(std::size_t who, const std::string& data, const Word& value = {}) {
    const model::Transaction transaction{.chain_id = 1337,
                                         .nonce = ledger_.state().account(account(who)).nonce.low(),
                                         .gas = 1'000'000,
                                         .to = stakes_address(),
                                         .value = value,
                                         .data = Bytes::copy(data)};
    ledger_.apply(
        model::Bundle{clock, {signed_by(model::development_keys().at(who), transaction).raw}}.command());
    return ledger_.last().success;
  }
  // As the chain does in front of a block's transactions.
  void told(const chain::Block& block, const chain::Tally& tally = {}) {
    auto& store = const_cast<model::Store&>(ledger_.model.store());
    storage::Transaction rows(*ledger_.engine);
    store.write_through(rows);
    const model::Store::View now(store, store.meta.blocks);
    model::World world(now);
    tell_stakes(world, block, tally, true);
    models::Pace pace;
    models::Steps<Hash>(store.commit(world, {}, pace)).go_on();
  }
  [[nodiscard]] model::Store::View state() const { return {ledger_.model.store(), ledger_.height() + 1}; }
  [[nodiscard]] static Address account(std::size_t who) {
    return model::development_keys().at(who).address();
  }
  [[nodiscard]] std::optional<std::uint64_t> weight(std::size_t who) const {
    for (const Candidate& each : candidates_in(state())) {
      if (each.address == account(who)) return each.weight;
    }
    return std::nullopt;
  }

  std::uint64_t clock = 1000;

 private:
  static model::Genesis genesis(const char* protocol) {
    const registry::Chain& chain = *registry::find_chain(protocol);
    return Charter::of(chain, with_terms({.missed_turns = chain.power == Power::votes ? 2U : 0U,
                                          .unbonding_seconds = 50,
                                          .minimum_stake = 100,
                                          .validators = {{account(0), 100}, {account(1), 100}}}))
        .value()
        .genesis;
  }
  model::testing::TestLedger ledger_;
};

chain::Block reporting() {
  chain::Block block;
  block.report.emplace();
  return block;
}

TEST(Stakes, AValidatorJoinsWithTheMinimumAndTheLastOneStays) {
  Holders holders("pos");
  EXPECT_FALSE(holders.calls(2, call_of("stake()"), 99));
  EXPECT_TRUE(holders.calls(2, call_of("stake()"), 300));
  EXPECT_EQ(holders.weight(2), 300U);
  EXPECT_FALSE(holders.calls(3, call_of("vote(address)", {Holders::account(2).word()}), 5));
  EXPECT_FALSE(holders.calls(3, call_of("slash(address)", {Holders::account(2).word()})));
  EXPECT_FALSE(holders.calls(0, call_of("unstake(uint256)", {101})));
  EXPECT_TRUE(holders.calls(0, call_of("unstake(uint256)", {1})));
  EXPECT_TRUE(holders.calls(1, call_of("unstake(uint256)", {100})));
  EXPECT_EQ(stakes_in(holders.state()).size(), 1U);
  EXPECT_FALSE(holders.calls(2, call_of("unstake(uint256)", {300})));
}

TEST(Stakes, UnbondingTakesItsTimeAndFourReports) {
  for (const bool time_first : {true, false}) {
    Holders holders("pos");
    ASSERT_TRUE(holders.calls(0, call_of("unstake(uint256)", {100})));
    holders.clock += time_first ? 50 : 49;
    for (int i = 0; i < (time_first ? 3 : 4); ++i) holders.told(reporting());
    EXPECT_FALSE(holders.calls(0, call_of("withdraw()")));
    ++holders.clock;
    holders.told(reporting());
    EXPECT_TRUE(holders.calls(0, call_of("withdraw()")));
    EXPECT_EQ(holders.state().account(Holders::account(0)).balance, model::power(10, 22) + 100);
    EXPECT_FALSE(holders.calls(0, call_of("withdraw()")));
  }
}

TEST(Stakes, EquivocationBurnsAlsoWhatIsLeaving) {
  Holders holders("pos");
  ASSERT_TRUE(holders.calls(0, call_of("stake()"), 50));
  ASSERT_TRUE(holders.calls(0, call_of("unstake(uint256)", {40})));
  holders.told({}, {.convicted = {Bytes::copy(Holders::account(0).view())}});
  EXPECT_EQ(holders.state().account({}).balance, 150);
  EXPECT_EQ(holders.state().account(stakes_address()).balance, 100);
  EXPECT_EQ(holders.weight(0), std::nullopt);
  EXPECT_FALSE(holders.calls(0, call_of("stake()"), 100));
}

TEST(Stakes, VotesMoveAndASilentProducerLosesThemUntilItStandsAgain) {
  Holders holders("dpos");
  EXPECT_FALSE(holders.calls(3, call_of("vote(address)", {Holders::account(2).word()}), 5));
  ASSERT_TRUE(holders.calls(3, call_of("vote(address)", {Holders::account(0).word()}), 5));
  ASSERT_TRUE(holders.calls(3, call_of("vote(address)", {Holders::account(1).word()}), 2));
  EXPECT_EQ(holders.weight(0), 101U);
  EXPECT_EQ(holders.weight(1), 108U);
  const chain::Tally missed{.missed = {name_of(Holders::account(1))}};
  chain::Block own;
  own.producer = name_of(Holders::account(1));
  holders.told(own, missed);
  holders.told({}, missed);
  EXPECT_EQ(holders.weight(1), 108U);
  holders.told({}, missed);
  EXPECT_EQ(holders.weight(1), 0U);
  ASSERT_TRUE(holders.calls(1, call_of("stake()")));
  EXPECT_EQ(holders.weight(1), 108U);
}

TEST(Charter, ATermIsHonouredOrRefused) {
  const auto flaw = [](const char* protocol, const model::Terms& terms) {
    const auto charter = Charter::of(*registry::find_chain(protocol), with_terms(terms));
    return charter ? "" : charter.error();
  };
  const std::map<Address, Word> one{{Holders::account(0), model::power(10, 18)}};
  EXPECT_EQ(flaw("pos", {.validators = one}), "");
  EXPECT_THAT(flaw("pos", {}), HasSubstr("config.quorate.validators"));
  EXPECT_THAT(flaw("pos", {.depth = 3, .validators = one}), HasSubstr("depth is not for the protocol pos"));
  EXPECT_THAT(flaw("dpos", {.seats = 101, .validators = one}), HasSubstr("seats must be from 1 to 100"));
  EXPECT_THAT(flaw("dpos", {.validators = {{Holders::account(0), 1}}}), HasSubstr("below minimumStake"));
  EXPECT_THAT(flaw("pow", {.validators = one}), HasSubstr("validators is not for"));
  EXPECT_THAT(flaw("pow", {}), HasSubstr("difficulty"));
  EXPECT_THAT(flaw("pow", {.dismissals = {{5, Holders::account(0)}}}), HasSubstr("dismissals is not for"));
}

TEST(Charter, NoSeatIsFreeAtFirst) {
  const Word stake = model::power(10, 18);
  const model::Terms terms{.validators = {{Holders::account(0), stake}, {Holders::account(1), stake}}};
  EXPECT_EQ(Charter::of(*registry::find_chain("dpos"), with_terms(terms)).value().terms.seats, 2U);
}

TEST(Dismissals, ThoseThatHaveTakenEffectNeverChange) {
  const model::Terms none, one{.dismissals = {{10, Holders::account(0)}}};
  const std::string row = dismissals_row(one, "", 9).value();
  EXPECT_THAT(dismissals_row(one, "", 10).error(), HasSubstr("block 10 is final here without it"));
  EXPECT_EQ(dismissals_row(one, row, 500), row);
  EXPECT_EQ(dismissals_row(none, row, 8), "");
  EXPECT_THAT(dismissals_row(none, row, 9).error(), HasSubstr("lacks one at block 10"));
}

TEST(Dismissals, AReportOnAnEarlierStateBringsNobodyBack) {
  const auto left = [](std::uint64_t height, std::uint64_t reported) {
    chain::Ledger::Known known{reporting()};
    known.block.height = height;
    known.tally = chain::first_tally({{NodeId(1), 1, Bytes::copy(Holders::account(0).view())},
                                      {NodeId(2), 1, Bytes::copy(Holders::account(1).view())}});
    strike_dismissed({.dismissals = {{10, Holders::account(0)}}}, known, reported);
    return electorate_of(known.tally).forward.size();
  };
  EXPECT_EQ(left(8, 4), 2U);
  EXPECT_EQ(left(9, 4), 1U);
  EXPECT_EQ(left(30, 9), 1U);
  EXPECT_EQ(left(30, 10), 2U) << "it has staked again";
}

TEST(StateSum, DependsOnTheRowsAndNotOnTheirWay) {
  StateSum one, other;
  one.add("a", "1");
  one.add("b", "2");
  other.add("b", "2");
  other.add("a1", "x");
  other.add("c", "");
  EXPECT_NE(one.proof("block"), other.proof("block"));
  other.remove("a1", "x");
  other.add("a", "1");
  EXPECT_EQ(StateSum::of_row(one.row()).proof("block"), other.proof("block"));
  EXPECT_NE(one.proof("block"), one.proof("other"));
  EXPECT_EQ(StateSum::bytes_in(one.proof("")), 4U);
}

}  // namespace
}  // namespace quorate::ledger
