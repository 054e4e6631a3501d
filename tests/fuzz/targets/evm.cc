// Any bytes as a contract, as init code and as the input of a precompile. Pauses change nothing, no ether
// comes from nowhere, and a failed transaction leaves no log.

#include "fuzz.h"
#include "models/ethereum/test_support.h"

QUORATE_FUZZ(evm) {
  using quorate::fuzz::require;
  using namespace quorate::models::ethereum;
  if (input.empty() || input.size() > 4096) return;
  const std::string text(input);
  const Genesis genesis = testing::genesis_with(text);
  testing::TestLedger whole(genesis), paced(genesis);
  paced.units = 1;
  const Address precompile = testing::at(1 + static_cast<unsigned char>(input.back()) % 10U);
  for (const auto& to :
       {std::optional(testing::at(testing::contract)), std::optional<Address>(), std::optional(precompile)}) {
    Transaction transaction =
        whole.next(to, 250'000, to == precompile ? text.substr(0, text.size() - 1) : text);
    transaction.value = 3;
    require(whole.send(transaction) == Refusal::none && paced.send(transaction) == Refusal::none,
            "a valid one is refused");
    require(whole.model.digest() == paced.model.digest(), "pauses change the state");
    require(whole.last().gas_used <= transaction.gas, "more gas is used than was given");
    require(whole.last().success || whole.last().logs.empty(), "a failed transaction has logs");
  }
  Word supply;
  const auto accounts = whole.engine->cursor(quorate::storage::Table{1});
  for (accounts->seek("a"); accounts->valid() && accounts->key().starts_with('a'); accounts->next())
    supply = supply + whole.state().account(Address::of(accounts->key())).balance;
  require(supply < power(10, 22) * development_keys().size(), "ether comes from nowhere");
}
