// Blocks, transactions, receipts and logs as JSON, with the fields of Ethereum's execution API.
#pragma once

#include "ethereum/api/text.h"
#include "ethereum/model/store.h"

namespace quorate::api::ethereum {

[[nodiscard]] Object header_fields(const model::Block& block);
// Without a block, it is in the pool.
[[nodiscard]] std::string transaction_json(const model::Transaction& transaction, const model::Block* block,
                                           std::uint64_t index);
[[nodiscard]] std::string log_json(const model::Block& block, std::uint64_t index,
                                   const model::Record& record, std::size_t log);
models::Stepwise<std::string> receipt_json(const model::Block& block, std::uint64_t index,
                                           const model::Record& record, models::Pace& pace);

}  // namespace quorate::api::ethereum
