// One transaction: whether it is valid, what it costs, and its call.
#pragma once

#include "ethereum/model/evm/machine.h"
#include "ethereum/model/transaction.h"

namespace quorate::models::ethereum {

[[nodiscard]] std::uint64_t intrinsic_gas(const Transaction& transaction);

// What does not depend on the state.
[[nodiscard]] Refusal check(const Transaction& transaction, const Environment& block);
[[nodiscard]] bool can_pay(const Transaction& transaction, const Word& balance);
// Refusal::nonce_too_high only if nothing else is wrong.
[[nodiscard]] Refusal check(const Transaction& transaction, const Account& sender);

struct Execution {
  Halt halt = Halt::success;
  std::uint64_t gas_used = 0;
  std::uint64_t gas_refunded = 0;  // it was needed beside that
  std::string output;
};

// Of a transaction that has passed the checks. Its changes and logs are in `world`, which must be fresh. One
// that fails still pays and uses its nonce.
Stepwise<Execution> execute(Machine& machine, World& world, const Transaction& transaction);

}  // namespace quorate::models::ethereum
