// Any bytes as a contract, as init code and as the input of a precompile. Pauses change nothing, no ether
// comes from nowhere, and a failed transaction leaves no log.

#include "ethereum/model/test_support.h"
#include "fuzz.h"

QUORATE_FUZZ(evm) {
  using quorate::fuzz::require;
  namespace ledger = quorate::models::ethereum;
  if (input.empty() || input.size() > 4096) return;
  const std::string text(input);
  const ledger::Genesis genesis = ledger::testing::genesis_with(text);
  ledger::testing::TestLedger whole(genesis), paced(genesis);
  paced.units = 1;
  const ledger::Address precompile = ledger::testing::at(1 + static_cast<unsigned char>(input.back()) % 10U);
  for (const auto& to : {std::optional(ledger::testing::at(ledger::testing::contract)),
                         std::optional<ledger::Address>(), std::optional(precompile)}) {
    ledger::Transaction transaction =
        whole.next(to, 250'000, to == precompile ? text.substr(0, text.size() - 1) : text);
    transaction.value = 3;
    require(
        whole.send(transaction) == ledger::Refusal::none && paced.send(transaction) == ledger::Refusal::none,
        "a valid one is refused");
    require(whole.model.digest() == paced.model.digest(), "pauses change the state");
    require(whole.last().gas_used <= transaction.gas, "more gas is used than was given");
    require(whole.last().success || whole.last().logs.empty(), "a failed transaction has logs");
  }
  ledger::Word supply;
  const auto accounts = whole.engine->cursor(quorate::storage::Table{1});
  for (accounts->seek("a"); accounts->valid() && accounts->key().starts_with('a'); accounts->next())
    supply = supply + whole.state().account(ledger::Address::of(accounts->key())).balance;
  require(supply < ledger::power(10, 22) * ledger::development_keys().size(), "ether comes from nowhere");
}
