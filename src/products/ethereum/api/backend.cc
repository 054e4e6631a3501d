#include "ethereum/api/backend.h"

#include <fmt/format.h>

#include "ethereum/model/execution.h"

namespace quorate::api::ethereum {
namespace {

using model::Refusal;

std::string explained(Refusal why, const model::Transaction& transaction, const model::Environment& block,
                      const model::Account& sender) {
  std::string words = to_string(why);
  const auto with = [&words](const char* what, const Word& wanted, const Word& given) {
    return fmt::format("{}: {} {}, the transaction has {}", words, what, decimal(wanted), decimal(given));
  };
  switch (why) {
    case Refusal::wrong_chain: return with("the ledger has", block.chain_id, transaction.chain_id);
    case Refusal::above_gas_limit: return with("a block has", block.gas_limit, transaction.gas);
    case Refusal::intrinsic_gas: return with("it takes", intrinsic_gas(transaction), transaction.gas);
    case Refusal::below_base_fee: return with("the base fee is", block.base_fee, transaction.fee_cap);
    case Refusal::nonce_too_low: return with("the next nonce is", sender.nonce, transaction.nonce);
    case Refusal::insufficient_funds:
      return fmt::format("{}: {} has {} wei", words, checksummed(transaction.sender),
                         decimal(sender.balance));
    default: return words;
  }
}

}  // namespace

Answer answer_to(const model::Intake::Verdict& verdict, const model::Books& books) {
  if (verdict.why == Refusal::none) return json_data(verdict.transaction.hash.view());
  const model::Environment block = books.head()->header.environment(books.chain_id());
  return failure(Error::refused, explained(verdict.why, verdict.transaction, block, verdict.sender));
}

}  // namespace quorate::api::ethereum
