#include "ethereum/api/shapes.h"

namespace quorate::api::ethereum {
namespace {

std::string hashes_json(const std::vector<Hash>& hashes) {
  List list;
  for (const Hash& hash : hashes) list.add(json_data(hash.view()));
  return list.end();
}

std::string address_or_null(const std::optional<Address>& address) {
  return address ? json_data(address->view()) : "null";
}

Object place_fields(const model::Block& block, std::uint64_t index) {
  Object fields;
  fields.data("blockHash", block.hash.view()).quantity("blockNumber", block.header.number);
  return std::move(fields.quantity("transactionIndex", index));
}

}  // namespace

Object header_fields(const model::Block& block) {
  const model::Header& header = block.header;
  Object fields;
  fields.quantity("number", header.number)
      .data("hash", block.hash.view())
      .data("parentHash", header.parent.view());
  fields.data("sha3Uncles", model::no_ommers().view()).data("miner", header.coinbase.view());
  fields.data("stateRoot", header.state_root.view())
      .data("transactionsRoot", header.transactions_root.view());
  fields.data("receiptsRoot", header.receipts_root.view()).data("logsBloom", header.bloom.view());
  fields.quantity("difficulty", header.difficulty).quantity("gasLimit", header.gas_limit);
  fields.quantity("gasUsed", header.gas_used).quantity("timestamp", header.timestamp);
  fields.data("extraData", header.extra)
      .data("mixHash", header.mix_hash.view())
      .data("nonce", header.nonce.view());
  fields.quantity("baseFeePerGas", header.base_fee).data("withdrawalsRoot", model::list_root({}).view());
  fields.quantity("blobGasUsed", 0).quantity("excessBlobGas", 0).data("parentBeaconBlockRoot", Hash().view());
  return fields;
}

std::string transaction_json(const model::Transaction& transaction, const model::Block* block,
                             std::uint64_t index) {
  Object fields;
  if (block != nullptr) {
    fields = place_fields(*block, index);
  } else {
    fields.json("blockHash", "null").json("blockNumber", "null").json("transactionIndex", "null");
  }
  fields.data("hash", transaction.hash.view()).quantity("type", transaction.type);
  fields.quantity("chainId", transaction.chain_id).quantity("nonce", transaction.nonce);
  fields.data("from", transaction.sender.view()).json("to", address_or_null(transaction.to));
  fields.quantity("value", transaction.value)
      .data("input", transaction.data.view())
      .quantity("gas", transaction.gas);
  fields.quantity("gasPrice",
                  block != nullptr ? transaction.price(block->header.base_fee) : transaction.fee_cap);
  if (transaction.type == 2)
    fields.quantity("maxFeePerGas", transaction.fee_cap).quantity("maxPriorityFeePerGas", transaction.tip);
  if (transaction.type != 0) {
    List list;
    for (const model::Access& access : transaction.access_list)
      list.add(Object()
                   .data("address", access.address.view())
                   .json("storageKeys", hashes_json(access.keys))
                   .end());
    fields.json("accessList", list.end()).quantity("yParity", transaction.v());
  }
  fields.quantity("v", transaction.v()).quantity("r", transaction.signature.r);
  return fields.quantity("s", transaction.signature.s).end();
}

std::string log_json(const model::Block& block, std::uint64_t index, const model::Record& record,
                     std::size_t log) {
  const model::Log& told = record.logs[log];
  Object fields = place_fields(block, index);
  fields.quantity("blockTimestamp", block.header.timestamp)
      .data("transactionHash", record.transaction.hash.view());
  fields.quantity("logIndex", record.first_log + log).data("address", told.address.view());
  return fields.json("topics", hashes_json(told.topics))
      .data("data", told.data)
      .json("removed", "false")
      .end();
}

models::Stepwise<std::string> receipt_json(const model::Block& block, std::uint64_t index,
                                           const model::Record& record, models::Pace& pace) {
  List logs;
  for (std::size_t log = 0; log < record.logs.size(); ++log) {
    logs.add(log_json(block, index, record, log));
    pace.spend(2 + record.logs[log].data.size() / 256);
    co_await models::Pause(pace);
  }
  const model::Transaction& transaction = record.transaction;
  std::optional<Address> created;
  if (!transaction.to) created = model::created_address(transaction.sender, transaction.nonce);
  Object fields = place_fields(block, index);
  fields.data("transactionHash", transaction.hash.view()).quantity("type", transaction.type);
  fields.data("from", transaction.sender.view()).json("to", address_or_null(transaction.to));
  fields.json("contractAddress", address_or_null(created)).quantity("status", record.success ? 1 : 0);
  fields.quantity("gasUsed", record.gas_used).quantity("cumulativeGasUsed", record.cumulative_gas);
  fields.quantity("effectiveGasPrice", transaction.price(block.header.base_fee));
  co_return fields.data("logsBloom", record.bloom.view()).json("logs", logs.end()).end();
}

}  // namespace quorate::api::ethereum
