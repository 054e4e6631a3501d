// The methods that read blocks, transactions and receipts.
#include <algorithm>

#include "ethereum/api/methods.h"
#include "ethereum/api/shapes.h"

namespace quorate::api::ethereum {
namespace {

Stepwise<Answer> whole_block(Ledger& ledger, model::Block block, bool full) {
  List transactions;
  for (std::uint64_t index = 0; index < block.transactions; ++index) {
    const model::Transaction transaction = ledger.record(block.header.number, index).transaction;
    transactions.add(full ? transaction_json(transaction, &block, index)
                          : json_data(transaction.hash.view()));
    co_await Pause(ledger.pace);
  }
  Object fields = header_fields(block);
  fields.quantity("size", block.size).json("uncles", "[]").json("withdrawals", "[]");
  co_return fields.json("transactions", transactions.end()).end();
}

// Of the one at `only`, or a list of all.
Stepwise<Answer> receipts_of(Ledger& ledger, model::Block block, std::optional<std::uint64_t> only) {
  List receipts;
  for (std::uint64_t index = only.value_or(0); index < block.transactions; ++index) {
    const model::Record record = ledger.record(block.header.number, index);
    std::string receipt = co_await receipt_json(block, index, record, ledger.pace);
    if (only) co_return receipt;
    receipts.add(receipt);
    co_await Pause(ledger.pace);
  }
  co_return receipts.end();
}

std::optional<model::Block> named_block(const Ledger& ledger, const Given& given) {
  if (!given) given.fail("is missing: it must name a block");
  return ledger.block(ledger.number_of(given));
}

Plan get_block(Ledger& ledger, const Given& params) {
  const auto block = named_block(ledger, params[0]);
  if (!block) return "null";
  return Work{whole_block(ledger, *block, params[1].flag())};
}

Plan count_in_block(Ledger& ledger, const Given& params) {
  const auto block = named_block(ledger, params[0]);
  return block ? json_quantity(block->transactions) : "null";
}

Plan transaction_in_block(Ledger& ledger, const Given& params) {
  const auto block = named_block(ledger, params[0]);
  const std::uint64_t index = params[1].number();
  if (!block || index >= block->transactions) return "null";
  return transaction_json(ledger.record(block->header.number, index).transaction, &*block, index);
}

Plan transaction_by_hash(Ledger& ledger, const Given& params) {
  const Hash hash = params[0].hash();
  if (const auto at = ledger.model.find_transaction(hash)) {
    const auto block = ledger.block(at->block);
    return transaction_json(ledger.record(at->block, at->index).transaction, &*block, at->index);
  }
  const model::Transaction* pooled = ledger.intake.pool.find(hash);
  return pooled != nullptr ? transaction_json(*pooled, nullptr, 0) : "null";
}

Plan get_receipt(Ledger& ledger, const Given& params) {
  const auto at = ledger.model.find_transaction(params[0].hash());
  if (!at) return "null";
  return Work{receipts_of(ledger, *ledger.block(at->block), at->index)};
}

Plan get_block_receipts(Ledger& ledger, const Given& params) {
  const auto block = named_block(ledger, params[0]);
  if (!block) return "null";
  return Work{receipts_of(ledger, *block, std::nullopt), true};
}

// The tips at these percentiles of a block's gas.
Stepwise<std::string> rewards_in(Ledger& ledger, const model::Block& block,
                                 const std::vector<double>& percentiles) {
  std::vector<std::pair<Word, std::uint64_t>> tips;
  for (std::uint64_t index = 0; index < block.transactions; ++index) {
    const model::Record record = ledger.record(block.header.number, index);
    tips.emplace_back(record.transaction.price(block.header.base_fee) - block.header.base_fee,
                      record.gas_used);
    co_await Pause(ledger.pace);
  }
  if (tips.empty()) tips.emplace_back();
  std::ranges::sort(tips);
  List rewards;
  std::size_t at = 0;
  std::uint64_t gas = tips[0].second;
  for (const double percentile : percentiles) {
    const double wanted = static_cast<double>(block.header.gas_used) * percentile / 100;
    while (static_cast<double>(gas) < wanted && at + 1 < tips.size()) gas += tips[++at].second;
    rewards.add(json_quantity(tips[at].first));
  }
  co_return rewards.end();
}

Stepwise<Answer> fees_of(Ledger& ledger, std::uint64_t first, std::uint64_t count,
                         std::vector<double> percentiles) {
  const std::string base_fee = json_quantity(ledger.model.head()->header.base_fee);
  List base_fees, ratios, rewards;
  base_fees.add(base_fee);
  for (std::uint64_t number = first; number < first + count; ++number) {
    const model::Block block = *ledger.block(number);
    base_fees.add(base_fee);
    ratios.add(std::to_string(static_cast<double>(block.header.gas_used) /
                              static_cast<double>(block.header.gas_limit)));
    if (!percentiles.empty()) {
      const std::string of_block = co_await rewards_in(ledger, block, percentiles);
      rewards.add(of_block);
    }
    co_await Pause(ledger.pace);
  }
  Object fields;
  fields.quantity("oldestBlock", first)
      .json("baseFeePerGas", base_fees.end())
      .json("gasUsedRatio", ratios.end());
  if (!percentiles.empty()) fields.json("reward", rewards.end());
  co_return fields.end();
}

Plan fee_history(Ledger& ledger, const Given& params) {
  const std::uint64_t end = ledger.existing(params[1]).header.number + 1;
  const std::uint64_t count =
      std::min({params[0].number(), end - ledger.model.earliest(), std::uint64_t{1024}});
  ledger.oldest_named = end - count;
  std::vector<double> percentiles;
  for (std::size_t i = 0; i < params[2].size(); ++i) {
    const double next = params[2][i].fraction();
    if (i == 100 || next > 100 || next < (i == 0 ? 0 : percentiles.back()))
      params[2].fail("must be up to 100 rising numbers from 0 to 100");
    percentiles.push_back(next);
  }
  return Work{fees_of(ledger, end - count, count, std::move(percentiles))};
}

}  // namespace

std::span<const Method> block_methods() {
  using enum Method::Needs;
  static constexpr Method all[] = {
      {"eth_blockNumber", 0, current,
       [](Ledger& ledger, const Given&) -> Plan { return json_quantity(ledger.height()); }},
      {"eth_getBlockByNumber", 2, current, &get_block},
      {"eth_getBlockByHash", 2, current, &get_block},
      {"eth_getBlockTransactionCountByNumber", 1, current, &count_in_block},
      {"eth_getBlockTransactionCountByHash", 1, current, &count_in_block},
      {"eth_getTransactionByBlockNumberAndIndex", 2, current, &transaction_in_block},
      {"eth_getTransactionByBlockHashAndIndex", 2, current, &transaction_in_block},
      {"eth_getTransactionByHash", 1, current, &transaction_by_hash},
      {"eth_getTransactionReceipt", 1, current, &get_receipt},
      {"eth_getBlockReceipts", 1, current, &get_block_receipts},
      {"eth_feeHistory", 3, current, &fee_history},
  };
  return all;
}

}  // namespace quorate::api::ethereum
