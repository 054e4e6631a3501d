#include <gtest/gtest.h>

#include "ethereum/model/test_support.h"

namespace quorate::models::ethereum::testing {
namespace {

// Adds one to slot 0, and logs.
std::string counter() {
  using namespace op;
  return program({PUSH0, SLOAD, PUSH1, 1, ADD, PUSH0, SSTORE, PUSH0, PUSH0, LOG0});
}

Bytes among_liars(TestLedger& ledger, std::uint64_t member, const Bytes& command) {
  ledger.model.voters_are({NodeId(1), NodeId(2), NodeId(3), NodeId(4)}, 1);
  return ledger.apply(command, {{}, {}, NodeId(member), Duration()});
}

TEST(Ledger, ExecutesATransactionOnceAndOneOfTwoRivals) {
  TestLedger ledger(genesis_with(""));
  Transaction one = ledger.next(at(0xb1)), other = ledger.next(at(0xb2));
  one.value = other.value = 7;
  const Bytes raw = signed_by(ledger.key, one).raw;
  const auto low = static_cast<int>(Refusal::nonce_too_low);
  EXPECT_EQ(ledger.apply(Bundle{1, {raw, raw, signed_by(ledger.key, other).raw}}.command()).view(),
            program({0, low, low}));
  EXPECT_EQ(ledger.send_raw(raw), Refusal::nonce_too_low);
  EXPECT_EQ(ledger.height(), 1);
  EXPECT_EQ(ledger.state().account(at(0xb1)).balance, 7);
  EXPECT_EQ(ledger.state().account(at(0xb2)).balance, 0);
}

TEST(Ledger, ABlockTakesNoMoreThanItsGas) {
  TestLedger ledger(genesis_with(program({op::INVALID})));
  Transaction transaction = ledger.next(at(contract), 20'000'000);
  const Bytes first = signed_by(ledger.key, transaction).raw;
  ++transaction.nonce;
  EXPECT_EQ(ledger.apply(Bundle{1, {first, signed_by(ledger.key, transaction).raw}}.command()).view(),
            program({0, static_cast<int>(Refusal::block_full)}));
}

TEST(Ledger, KeepsTheStateAndTheLogsOfEveryBlock) {
  TestLedger ledger(genesis_with(counter()));
  for (int i = 0; i < 60; ++i) ledger.send(ledger.next(at(i % 2 == 0 ? contract : 0xbb)));
  ledger.model.open(*ledger.engine);
  for (std::uint64_t number = 0; number <= 60; ++number) {
    const Store::View state(ledger.model.store(), number);
    EXPECT_EQ(state.slot(at(contract), 0), (number + 1) / 2) << number;
    EXPECT_EQ(state.account(ledger.sender).nonce, number);
  }
  const auto logged = [&](std::optional<Address> emitter, std::uint64_t from, std::uint64_t to) {
    std::vector<Location> found;
    EXPECT_EQ(ledger.model.store().find_logs(emitter, from, to, found), to);
    return found.size();
  };
  EXPECT_EQ(logged(at(contract), 3, 41), 20);
  EXPECT_EQ(logged(std::nullopt, 3, 5), 2);
  EXPECT_EQ(logged(at(0xbb), 0, 60), 0);
  EXPECT_EQ(storage::inspect(*ledger.engine, *ledger.model.inspection()), std::nullopt);
  ledger.engine->put(storage::Table{3}, "stray", Bytes());
  EXPECT_NE(storage::inspect(*ledger.engine, *ledger.model.inspection()), std::nullopt);
}

TEST(Ledger, PausesChangeNothingAndShowNothing) {
  Genesis genesis = genesis_with(counter());
  genesis.accounts[at(0xc1)].code = program({op::JUMPDEST, op::PUSH0, op::JUMP});
  TestLedger whole(genesis), paced(genesis);
  Transaction endless = whole.next(at(0xc1));
  ++endless.nonce;
  const Transaction counting = signed_by(whole.key, whole.next(at(contract)));
  const Bytes command = Bundle{5, {counting.raw, signed_by(whole.key, endless).raw}}.command();
  paced.units = 100;
  paced.in_pause = [&] {
    EXPECT_EQ(paced.slot(0), 0);
    EXPECT_EQ(paced.model.find_transaction(counting.hash), std::nullopt);
  };
  EXPECT_EQ(paced.apply(command), whole.apply(command));
  EXPECT_EQ(paced.model.digest(), whole.model.digest());
  EXPECT_EQ(paced.slot(0), 1);
  EXPECT_GT(paced.pauses, 100);
}

TEST(Ledger, GarbageChangesNothing) {
  TestLedger ledger(genesis_with(""));
  const Bytes before = ledger.model.digest(), valid = signed_by(ledger.key, ledger.next(at(0xbb))).raw;
  for (const Bytes& garbage :
       {Bytes(), Bytes::copy("B\xff"), Bytes::copy("?"), genesis_command(development_genesis()),
        Bundle{0, {Bytes::copy("junk"), valid.slice(0, 50), Bytes()}}.command(),
        Bundle{0, std::vector<Bytes>(most_in_bundle + 1, valid)}.command()})
    ledger.apply(garbage);
  EXPECT_EQ(ledger.model.digest(), before);
}

TEST(Ledger, ALiarAloneChoosesNoGenesis) {
  TestLedger ledger;
  const Bytes honest = genesis_command(genesis_with("")), own = genesis_command(genesis_with("x"));
  for (const std::uint64_t member : {4, 4, 9}) among_liars(ledger, member, own);
  among_liars(ledger, 1, honest);
  EXPECT_FALSE(ledger.model.head());
  ledger.model.open(*ledger.engine);
  among_liars(ledger, 2, honest);
  ASSERT_TRUE(ledger.model.head());
  EXPECT_FALSE(ledger.state().account(at(contract)).code_hash);
}

TEST(Ledger, ALiarNeitherHastensNorStopsTheTime) {
  TestLedger ledger(genesis_with(""));
  const auto time_of_block_by = [&](std::uint64_t member, std::uint64_t clock) {
    among_liars(ledger, member, Bundle{clock, {signed_by(ledger.key, ledger.next(at(0xbb))).raw}}.command());
    return ledger.model.head()->header.timestamp;
  };
  EXPECT_EQ(time_of_block_by(1, 100), 0);
  EXPECT_EQ(time_of_block_by(4, 9'000'000), 100);
  EXPECT_EQ(time_of_block_by(9, 9'000'000), 100);
  EXPECT_EQ(time_of_block_by(4, 0), 100);
  among_liars(ledger, 1, Bundle{200}.command());
  among_liars(ledger, 2, Bundle{201}.command());
  EXPECT_EQ(time_of_block_by(4, 0), 200);
}

}  // namespace
}  // namespace quorate::models::ethereum::testing
