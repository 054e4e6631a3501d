// Headers and receipts as Cancun encodes them, and the rows in which they are kept.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "ethereum/model/evm/machine.h"
#include "ethereum/model/evm/rlp.h"
#include "ethereum/model/transaction.h"

namespace quorate::models::ethereum {

using Bloom = Fixed<256>;
void add_to(Bloom& bloom, const Log& log);

// Of the Merkle Patricia trie that maps the RLP of each index to its item.
[[nodiscard]] Hash list_root(std::span<const std::string> items);
[[nodiscard]] Hash no_ommers();

struct Header {
  Hash parent;
  Address coinbase;
  Hash state_root;  // not a trie's: see Store::commit()
  Hash transactions_root;
  Hash receipts_root;
  Bloom bloom;
  Word difficulty;
  std::uint64_t number = 0;
  std::uint64_t gas_limit = 0;
  std::uint64_t gas_used = 0;
  std::uint64_t timestamp = 0;
  std::string extra;
  Hash mix_hash;
  Fixed<8> nonce;
  Word base_fee;

  [[nodiscard]] std::string encoded() const;
  [[nodiscard]] static Header read(rlp::Reader fields);
  [[nodiscard]] Environment environment(std::uint64_t chain_id) const;
};

struct Block {
  Header header;
  Hash hash;
  std::uint64_t transactions = 0;
  std::uint64_t size = 0;  // of its RLP, with the transactions

  // `body`: the bytes that the transactions take in a block's list.
  [[nodiscard]] static Block sealed(const Header& header, std::uint64_t transactions, std::size_t body);
  // A header for the next block, without what its transactions decide.
  [[nodiscard]] Header successor(std::uint64_t timestamp) const;

  [[nodiscard]] std::string row() const;
  [[nodiscard]] static Block of_row(std::string_view row);
};

// A transaction in a block, with its receipt.
struct Record {
  Transaction transaction;
  bool success = false;
  std::uint64_t gas_used = 0;
  std::uint64_t cumulative_gas = 0;
  std::uint64_t first_log = 0;  // its number in the block
  Bloom bloom;
  std::vector<Log> logs;

  [[nodiscard]] std::string receipt() const;  // as the root of receipts takes it

  [[nodiscard]] std::string row() const;
  [[nodiscard]] static Record of_row(std::string_view row);
};

}  // namespace quorate::models::ethereum
