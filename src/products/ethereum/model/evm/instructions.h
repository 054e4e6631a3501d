// The instructions of Cancun: their bytes, their fixed gas, and what they do to the height of the stack.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>

namespace quorate::models::ethereum::op {

// clang-format off
enum Byte : std::uint8_t {
  STOP = 0x00, ADD, MUL, SUB, DIV, SDIV, MOD, SMOD, ADDMOD, MULMOD, EXP, SIGNEXTEND,
  LT = 0x10, GT, SLT, SGT, EQ, ISZERO, AND, OR, XOR, NOT, BYTE, SHL, SHR, SAR,
  KECCAK256 = 0x20,
  ADDRESS = 0x30, BALANCE, ORIGIN, CALLER, CALLVALUE, CALLDATALOAD, CALLDATASIZE, CALLDATACOPY, CODESIZE, CODECOPY,
  GASPRICE, EXTCODESIZE, EXTCODECOPY, RETURNDATASIZE, RETURNDATACOPY, EXTCODEHASH,
  BLOCKHASH = 0x40, COINBASE, TIMESTAMP, NUMBER, PREVRANDAO, GASLIMIT, CHAINID, SELFBALANCE, BASEFEE, BLOBHASH,
  BLOBBASEFEE,
  POP = 0x50, MLOAD, MSTORE, MSTORE8, SLOAD, SSTORE, JUMP, JUMPI, PC, MSIZE, GAS, JUMPDEST, TLOAD, TSTORE, MCOPY,
  PUSH0 = 0x5f, PUSH1, PUSH2, PUSH32 = 0x7f, DUP1 = 0x80, DUP16 = 0x8f, SWAP1 = 0x90, SWAP16 = 0x9f,
  LOG0 = 0xa0, LOG1, LOG2, LOG3, LOG4,
  CREATE = 0xf0, CALL, CALLCODE, RETURN, DELEGATECALL, CREATE2,
  STATICCALL = 0xfa, REVERT = 0xfd, INVALID, SELFDESTRUCT,
};
// clang-format on

inline constexpr unsigned stack_limit = 1024;

struct Instruction {
  std::uint16_t gas = 0;
  std::uint16_t takes = 0;
  std::uint16_t spare = stack_limit;  // the most words that may lie below those
  std::uint8_t family = INVALID;      // the byte itself, or PUSH32, DUP1, SWAP1 or LOG0 for its like
};

inline constexpr std::array<Instruction, 256> table = [] {
  std::array<Instruction, 256> all{};
  const auto one = [&all](unsigned byte, unsigned family, unsigned gas, unsigned takes, unsigned gives) {
    all[byte] = {static_cast<std::uint16_t>(gas), static_cast<std::uint16_t>(takes),
                 static_cast<std::uint16_t>(stack_limit - (gives > takes ? gives : takes)),
                 static_cast<std::uint8_t>(family)};
  };
  const auto each = [&one](std::initializer_list<Byte> bytes, unsigned gas, unsigned takes, unsigned gives) {
    for (const Byte byte : bytes) one(byte, byte, gas, takes, gives);
  };
  each({STOP}, 0, 0, 0);
  each({ADD, SUB, LT, GT, SLT, SGT, EQ, AND, OR, XOR, BYTE, SHL, SHR, SAR}, 3, 2, 1);
  each({MUL, DIV, SDIV, MOD, SMOD, SIGNEXTEND}, 5, 2, 1);
  each({ADDMOD, MULMOD}, 8, 3, 1);
  each({EXP}, 10, 2, 1);
  each({ISZERO, NOT, CALLDATALOAD, BLOBHASH, MLOAD}, 3, 1, 1);
  each({KECCAK256}, 30, 2, 1);
  each({ADDRESS, ORIGIN, CALLER, CALLVALUE, CALLDATASIZE, CODESIZE, GASPRICE, RETURNDATASIZE}, 2, 0, 1);
  each({COINBASE, TIMESTAMP, NUMBER, PREVRANDAO, GASLIMIT, CHAINID, BASEFEE, BLOBBASEFEE}, 2, 0, 1);
  each({PC, MSIZE, GAS, PUSH0}, 2, 0, 1);
  each({BALANCE, EXTCODESIZE, EXTCODEHASH, SLOAD, TLOAD}, 100, 1, 1);
  each({CALLDATACOPY, CODECOPY, RETURNDATACOPY, MCOPY}, 3, 3, 0);
  each({EXTCODECOPY}, 100, 4, 0);
  each({BLOCKHASH}, 20, 1, 1);
  each({SELFBALANCE}, 5, 0, 1);
  each({POP}, 2, 1, 0);
  each({MSTORE, MSTORE8}, 3, 2, 0);
  each({SSTORE, RETURN, REVERT}, 0, 2, 0);
  each({TSTORE}, 100, 2, 0);
  each({JUMP}, 8, 1, 0);
  each({JUMPI}, 10, 2, 0);
  each({JUMPDEST}, 1, 0, 0);
  each({CREATE}, 32'000, 3, 1);
  each({CREATE2}, 32'000, 4, 1);
  each({CALL, CALLCODE}, 100, 7, 1);
  each({DELEGATECALL, STATICCALL}, 100, 6, 1);
  each({SELFDESTRUCT}, 5'000, 1, 0);
  for (unsigned n = 2; n < 32; ++n) one(PUSH1 + n, PUSH32, 3, 0, 1);
  each({PUSH1, PUSH2}, 3, 0, 1);
  for (unsigned n = 0; n < 16; ++n) one(DUP1 + n, DUP1, 3, n + 1, n + 2);
  for (unsigned n = 0; n < 16; ++n) one(SWAP1 + n, SWAP1, 3, n + 2, n + 2);
  for (unsigned n = 0; n < 5; ++n) one(LOG0 + n, LOG0, 375 * (n + 1), n + 2, 0);
  return all;
}();

}  // namespace quorate::models::ethereum::op
