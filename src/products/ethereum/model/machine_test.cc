#include <gtest/gtest.h>

#include "ethereum/model/execution.h"
#include "ethereum/model/test_support.h"

namespace quorate::models::ethereum::testing {
namespace {

using namespace op;

// Without fees, and with any gas.
Execution call_of(const TestLedger& ledger, Address to, std::string input = {},
                  std::uint64_t gas = 1'000'000) {
  Pace pace(100);
  Machine machine({}, pace);
  const Store::View state = ledger.state();
  World world(state);
  const Transaction transaction{.gas = gas, .to = to, .data = Bytes::adopt(std::move(input))};
  Steps<Execution> steps(execute(machine, world, transaction));
  while (!steps.go_on()) pace.refill(100);
  return steps.result();
}

std::string words(std::initializer_list<Word> all) {
  std::string bytes;
  for (const Word& each : all) bytes += Hash::of(each).view();
  return bytes;
}

TEST(Machine, ComputesAtTheEdges) {
  const Word top = Word(1) << 255, all = ~Word(), minus_two = all - 1;
  const struct {
    int instruction;
    Word a, b, c, result;
  } cases[] = {{ADD, all, 2, 0, 1},
               {MUL, all, all, 0, 1},
               {SUB, 0, 1, 0, all},
               {DIV, all, top, 0, 1},
               {DIV, 1, 0, 0, 0},
               {SDIV, top, all, 0, top},
               {SDIV, all - 4, 2, 0, minus_two},
               {SMOD, all - 7, 3, 0, minus_two},
               {MOD, 5, 0, 0, 0},
               {ADDMOD, all, 2, 3, 2},
               {MULMOD, all, all, minus_two, 1},
               {EXP, 2, 255, 0, top},
               {EXP, 0, 0, 0, 1},
               {SIGNEXTEND, 0, 0xfe, 0, minus_two},
               {SIGNEXTEND, 0, 0x17e, 0, 0x7e},
               {SLT, top, 0, 0, 1},
               {LT, top, 0, 0, 0},
               {BYTE, 0, top, 0, 0x80},
               {BYTE, 32, all, 0, 0},
               {SHL, 255, 3, 0, top},
               {SHR, 256, all, 0, 0},
               {SAR, 254, top, 0, minus_two},
               {SAR, top, top, 0, all}};
  for (const auto& each : cases) {
    const TestLedger ledger(
        genesis_with(program({PUSH1, 64, CALLDATALOAD, PUSH1, 32, CALLDATALOAD, PUSH0, CALLDATALOAD,
                              each.instruction, PUSH0, MSTORE, PUSH1, 32, PUSH0, RETURN})));
    EXPECT_EQ(call_of(ledger, at(contract), words({each.a, each.b, each.c})).output, words({each.result}))
        << each.instruction;
  }
}

TEST(Machine, HaltsForTheRightReason) {
  const std::pair<std::string, Halt> cases[] = {
      {program({ADD}), Halt::stack_underflow},
      {program({JUMPDEST, PUSH0, PUSH0, JUMP}), Halt::stack_overflow},
      {program({PUSH1, 4, JUMP, PUSH1, JUMPDEST}), Halt::invalid_jump},
      {program({0x1e}), Halt::invalid_opcode},  // Osaka's CLZ
      {program({PUSH1, 1, PUSH0, PUSH0, RETURNDATACOPY}), Halt::return_data_out_of_bounds},
      {program({JUMPDEST, PUSH0, JUMP}), Halt::out_of_gas},
      {program({PUSH32}), Halt::success}};
  for (const auto& [code, halt] : cases)
    EXPECT_EQ(call_of(TestLedger(genesis_with(code)), at(contract), "", 50'000).halt, halt)
        << to_string(halt);
}

TEST(Machine, ChargesForMemoryBeforeItTakesIt) {
  const TestLedger ledger(genesis_with(program({PUSH0, CALLDATALOAD, MLOAD})));
  const auto load_at = [&](const Word& offset) { return call_of(ledger, at(contract), words({offset})); };
  EXPECT_EQ(load_at(32 * 1023).gas_used - load_at(32 * 511).gas_used, (3 * 1024 + 2048) - (3 * 512 + 512));
  for (const Word& far : {Word(UINT32_MAX), Word(1) << 60, ~Word()})
    EXPECT_EQ(load_at(far).halt, Halt::out_of_gas);
}

TEST(Machine, GoesAsDeepAsAllowedAndNoDeeper) {
  // It calls itself, and returns one more than that call did.
  const TestLedger ledger(
      genesis_with(program({PUSH1, 32, PUSH0, PUSH0, PUSH0, ADDRESS, GAS, STATICCALL, PUSH0, MLOAD, PUSH1, 1,
                            ADD, PUSH0, MSTORE, PUSH1, 32, PUSH0, RETURN})));
  EXPECT_EQ(call_of(ledger, at(contract), "", 1ULL << 50U).output, words({1025}));
}

TEST(Machine, AFailedCallPaysUsesItsNonceAndLosesItsLogsAndWrites) {
  TestLedger ledger(
      genesis_with(program({PUSH1, 1, PUSH0, SSTORE, PUSH0, PUSH0, LOG0, PUSH0, PUSH0, REVERT})));
  Transaction transaction = ledger.next(at(contract));
  transaction.value = 5;
  ASSERT_EQ(ledger.send(transaction), Refusal::none);
  const std::uint64_t gas = 21'000 + 5 + 22'100 + 4 + 375 + 4;
  EXPECT_FALSE(ledger.last().success);
  EXPECT_EQ(ledger.last().gas_used, gas);
  EXPECT_TRUE(ledger.last().logs.empty());
  EXPECT_EQ(ledger.slot(0), 0);
  EXPECT_EQ(ledger.state().account(ledger.sender), (Account{1, power(10, 22) - 12 * gas, 0}));
  EXPECT_EQ(ledger.state().account(at(0xfee)).balance, 2 * gas);
}

TEST(Machine, RefundsAClearedSlotUpToAFifth) {
  Genesis genesis = genesis_with(program({PUSH0, PUSH0, SSTORE, PUSH0, PUSH1, 1, SSTORE}));
  genesis.accounts[at(contract)].storage = {{0, 1}, {1, 1}};
  const Execution done = call_of(TestLedger(genesis), at(contract));
  EXPECT_EQ(done.gas_used + done.gas_refunded, 21'000 + 9 + 2 * 5000);
  EXPECT_EQ(done.gas_refunded, 31'009 / 5);
}

TEST(Machine, AStaticCallWritesNothing) {
  Genesis genesis = genesis_with(program(
      {PUSH0, PUSH0, PUSH0, PUSH0, PUSH1, 0xc1, GAS, STATICCALL, PUSH0, MSTORE, PUSH1, 32, PUSH0, RETURN}));
  for (const int write : {SSTORE, TSTORE, LOG0, CREATE, SELFDESTRUCT, POP}) {
    genesis.accounts[at(0xc1)].code = program({PUSH0, PUSH0, PUSH0, write});
    EXPECT_EQ(call_of(TestLedger(genesis), at(contract)).output, words({write == POP ? 1U : 0U})) << write;
  }
}

TEST(Machine, RemovesOnlyAContractOfTheSameTransaction) {
  TestLedger ledger(genesis_with(program({CALLER, SELFDESTRUCT})));
  ledger.send(ledger.next(at(contract)));
  EXPECT_TRUE(ledger.state().account(at(contract)).code_hash);
  ledger.send(ledger.next(std::nullopt, 200'000, program({PUSH1, 1, PUSH0, SSTORE, CALLER, SELFDESTRUCT})));
  EXPECT_TRUE(ledger.last().success);
  EXPECT_TRUE(ledger.state().account(created_address(ledger.sender, 1)).empty());
  EXPECT_EQ(ledger.state().slot(created_address(ledger.sender, 1), 0), 0);
}

TEST(Precompiles, AMissingOneEndsTheWholeTransaction) {
  // It does not look at what the call gives.
  const TestLedger ledger(
      genesis_with(program({PUSH0, PUSH0, PUSH0, PUSH0, PUSH0, CALLDATALOAD, GAS, STATICCALL})));
  for (const unsigned missing : {0x0aU, 0x0bU, 0x11U})
    EXPECT_EQ(call_of(ledger, at(contract), words({missing})).halt, Halt::precompile_missing);
  EXPECT_EQ(call_of(ledger, at(contract), words({0x12})).halt, Halt::success);
}

TEST(Precompiles, HashAndRecover) {
  const TestLedger ledger(genesis_with(""));
  const Signature signature = ledger.key.sign(keccak("m"));
  EXPECT_EQ(
      call_of(ledger, at(1), words({keccak("m").word(), signature.odd ? 28U : 27U, signature.r, signature.s}))
          .output,
      words({ledger.sender.word()}));
  EXPECT_EQ(call_of(ledger, at(2), "abc").output,
            unhex("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"));
  EXPECT_EQ(call_of(ledger, at(3), "abc").output.substr(12),
            unhex("8eb208f7e05d987a9b044a8e98c6b087f15a0bfc"));
  // BLAKE2b-512 of "abc" is one compression (RFC 7693, appendix A).
  const std::uint64_t state[] = {0x6a09e667f2bdc948, 0xbb67ae8584caa73b, 0x3c6ef372fe94f82b,
                                 0xa54ff53a5f1d36f1, 0x510e527fade682d1, 0x9b05688c2b3e6c1f,
                                 0x1f83d9abfb41bd6b, 0x5be0cd19137e2179};
  const std::string input = unhex("0000000c") + std::string(reinterpret_cast<const char*>(state), 64) +
                            "abc" + std::string(125, '\0') + '\3' + std::string(15, '\0') + '\1';
  EXPECT_EQ(call_of(ledger, at(9), input).output.substr(0, 16), unhex("ba80a53f981c4d0d6a2797b69f12f6e9"));
}

TEST(Precompiles, APowerWithALongExponentIsTakenInPieces) {
  // By Fermat, 3 to a multiple of 256 is 1 modulo 257. So only the last byte counts.
  const std::string input = words({1, 9001, 2}) + '\3' + std::string(9000, '\x5b') + '\5' + "\1\1";
  EXPECT_EQ(call_of(TestLedger(genesis_with("")), at(5), input).output, unhex("00f3"));
}

TEST(Precompiles, ThePairingIsBilinear) {
  const TestLedger ledger(genesis_with(""));
  const auto times = [&](const Word& factor) { return call_of(ledger, at(7), words({1, 2, factor})).output; };
  const Word order(0x30644e72e131a029, 0xb85045b68181585d, 0x2833e84879b97091, 0x43e1f593f0000001);
  const std::string generator = unhex(
      "198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c21800deef121f1e76426a00665e5c4479674322"
      "d4f75edadd"
      "46debd5cd992f6ed090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b12c85ea5db8c6deb4aab71"
      "808dcb408f"
      "e3d1e7690c43d37b4ce6cc0166fa7daa");
  EXPECT_EQ(call_of(ledger, at(6), times(3) + times(4)).output, times(7));
  const std::string two = times(3) + generator + times(4) + generator;
  EXPECT_EQ(call_of(ledger, at(8), two + times(order - 7) + generator).output, words({1}));
  EXPECT_EQ(call_of(ledger, at(8), two).output, words({0}));
  EXPECT_EQ(call_of(ledger, at(6), words({1, 3})).halt, Halt::precompile_input);
}

}  // namespace
}  // namespace quorate::models::ethereum::testing
