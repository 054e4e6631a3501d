// The contracts that are built in: 0x01 to 0x09. Those from 0x0a to 0x11 are missing. A call of one ends the
// whole transaction, because a call of an empty account would succeed, and a contract could take that for a
// valid proof.
#pragma once

#include "ethereum/model/evm/machine.h"

namespace quorate::models::ethereum {

// 0 unless all other bytes are zero.
[[nodiscard]] inline unsigned precompile_number(const Address& address) {
  constexpr Address zero;
  constexpr std::size_t last = Address::size - 1;
  return std::memcmp(address.bytes, zero.bytes, last) == 0 ? static_cast<std::uint8_t>(address.bytes[last])
                                                           : 0;
}
[[nodiscard]] inline bool is_precompile(const Address& address) {
  return precompile_number(address) - 1 < 0x11;
}
[[nodiscard]] inline bool is_always_warm(const Address& address) {  // those that Cancun knows
  return precompile_number(address) - 1 < 0x0a;
}

Stepwise<Outcome> run_precompile(Address address, std::string_view input, std::int64_t gas, Pace& pace);

}  // namespace quorate::models::ethereum
