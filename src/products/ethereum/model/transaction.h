// Signed transactions: legacy with a chain id (EIP-155), type 1 (EIP-2930) and type 2 (EIP-1559).
#pragma once

#include <expected>
#include <optional>
#include <vector>

#include "core/bytes.h"
#include "ethereum/model/evm/hashes.h"

namespace quorate::models::ethereum {

inline constexpr std::size_t most_transaction_bytes = 128U << 10U;

// Why a transaction is not executed. A command's result holds these numbers: add new ones at the end.
enum class Refusal : std::uint8_t {
  none,
  malformed,
  unsupported_type,
  too_large,
  unprotected,
  wrong_chain,
  high_s,
  bad_signature,
  above_gas_limit,
  intrinsic_gas,
  init_code_too_large,
  tip_above_fee_cap,
  below_base_fee,
  nonce_too_low,
  nonce_too_high,
  nonce_at_end,
  sender_has_code,
  insufficient_funds,
  block_full,
  no_genesis,
  // Of the pool.
  pool_full,
  underpriced,
  already_offered,
  replaced,
};
[[nodiscard]] const char* to_string(Refusal refusal);

struct Access {
  Address address;
  std::vector<Hash> keys;
};

struct Transaction {
  std::uint8_t type = 2;
  std::uint64_t chain_id = 0;
  std::uint64_t nonce = 0;
  Word tip = {};  // below type 2, both are the gas price
  Word fee_cap = {};
  std::uint64_t gas = 0;
  std::optional<Address> to = {};  // nothing: it creates a contract
  Word value = {};
  Bytes data = {};
  std::vector<Access> access_list = {};
  Signature signature = {};

  Bytes raw = {};
  Hash hash = {};
  Address sender = {};  // decode_transaction() leaves it: sender_of() costs far more

  [[nodiscard]] Word v() const;
  [[nodiscard]] Word price(const Word& base_fee) const;  // of a unit of gas
};

[[nodiscard]] std::expected<Transaction, Refusal> decode_transaction(const Bytes& raw);
[[nodiscard]] std::optional<Address> sender_of(const Transaction& transaction);
[[nodiscard]] Bytes encode(const Transaction& transaction);
[[nodiscard]] Transaction signed_by(const SecretKey& key, Transaction transaction);  // with all filled in

}  // namespace quorate::models::ethereum
