// Any bytes as a transaction, as a command of a lying member, and as a genesis file. What is read has one
// spelling, and the rows stay whole.

#include "ethereum/api/genesis_file.h"
#include "ethereum/model/test_support.h"
#include "fuzz.h"

QUORATE_FUZZ(ethereum_transaction) {
  using quorate::fuzz::require;
  namespace ledger = quorate::models::ethereum;
  const auto bytes = quorate::Bytes::copy(input);
  if (const auto read = ledger::decode_transaction(bytes))
    require(encode(*read) == bytes, "a transaction has a second spelling");

  const auto file = quorate::api::ethereum::parse_genesis(input);
  require(file || !file.error().contains('\n'), "a refusal of several lines");
  require(!file || ledger::Genesis::decode(file->encoded()), "the log refuses a genesis that a file gave");

  ledger::testing::TestLedger empty, founded(ledger::testing::genesis_with(""));
  empty.apply(file ? genesis_command(*file) : bytes);
  founded.apply(bytes);
  founded.apply(ledger::Bundle{1, {bytes}}.command());
  for (const auto* each : {&empty, &founded})
    require(!quorate::storage::inspect(*each->engine, *each->model.inspection()), "the rows are not whole");
}
