// A ledger in memory, for tests and fuzzers.
#pragma once

#include <initializer_list>
#include <string>

#include "ethereum/model/ethereum_model.h"
#include "ethereum/model/evm/instructions.h"
#include "storage/memory_engine.h"

namespace quorate::models::ethereum::testing {

inline std::string unhex(std::string_view digits) {
  std::string bytes;
  for (std::size_t i = 0; i < digits.size(); i += 2)
    bytes.push_back(static_cast<char>(std::stoi(std::string(digits.substr(i, 2)), nullptr, 16)));
  return bytes;
}

inline std::string program(std::initializer_list<int> bytes) {
  std::string code;
  for (const int byte : bytes) code.push_back(static_cast<char>(byte));
  return code;
}

inline Address at(std::uint64_t number) { return Address::of(Word(number)); }
inline constexpr int contract = 0xc0;

// The development accounts, and `code` at `contract`.
inline Genesis genesis_with(std::string code) {
  Genesis genesis = development_genesis();
  genesis.header.base_fee = 10;
  genesis.header.coinbase = at(0xfee);
  genesis.accounts[at(contract)].code = std::move(code);
  return genesis;
}

class TestLedger {
 public:
  TestLedger() { model.open(*engine); }
  explicit TestLedger(const Genesis& genesis) : TestLedger() { apply(genesis_command(genesis)); }

  Bytes apply(const Bytes& command, const Place& place = {}) {
    storage::Transaction txn(*engine);
    Pace pace(units);
    auto result = model.begin_at(place, command, txn, pace);
    for (; !result; result = model.go_on()) {
      ++pauses;
      if (in_pause) in_pause();
      pace.refill(units);
    }
    model.committed(place.index);
    return *result;
  }

  // By the first development account, with its next nonce.
  [[nodiscard]] Transaction next(std::optional<Address> to, std::uint64_t gas = 1'000'000,
                                 std::string data = {}) const {
    return {.chain_id = 1337,
            .nonce = state().account(sender).nonce.low(),
            .tip = 2,
            .fee_cap = 100,
            .gas = gas,
            .to = to,
            .data = Bytes::adopt(std::move(data))};
  }
  Refusal send_raw(const Bytes& raw) {
    return static_cast<Refusal>(apply(Bundle{1, {raw}}.command()).view().at(0));
  }
  Refusal send(const Transaction& transaction) { return send_raw(signed_by(key, transaction).raw); }

  [[nodiscard]] std::uint64_t height() const { return model.head()->header.number; }
  [[nodiscard]] Store::View state() const { return {model.store(), height()}; }
  [[nodiscard]] Record last() const { return model.store().record({height(), 0}); }
  [[nodiscard]] Word slot(const Word& number) const { return state().slot(at(contract), number); }

  const SecretKey key = development_keys().front();
  const Address sender = key.address();
  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  EthereumModel model;
  std::size_t units = Pace::unlimited;
  std::size_t pauses = 0;
  std::function<void()> in_pause;
};

}  // namespace quorate::models::ethereum::testing
