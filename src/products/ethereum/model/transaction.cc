#include "ethereum/model/transaction.h"

#include <algorithm>

#include "ethereum/model/evm/rlp.h"

namespace quorate::models::ethereum {
namespace {

rlp::Writer unsigned_fields(const Transaction& transaction) {
  rlp::Writer fields;
  if (transaction.type != 0) fields.number(transaction.chain_id);
  fields.number(transaction.nonce);
  if (transaction.type == 2) fields.number(transaction.tip);
  fields.number(transaction.fee_cap).number(transaction.gas);
  fields.bytes(transaction.to ? transaction.to->view() : std::string_view());
  fields.number(transaction.value).bytes(transaction.data.view());
  if (transaction.type == 0) return fields;
  rlp::Writer list;
  for (const Access& access : transaction.access_list) {
    rlp::Writer keys;
    for (const Hash& key : access.keys) keys.bytes(key.view());
    list.list(rlp::Writer().bytes(access.address.view()).list(keys));
  }
  return fields.list(list);
}

std::string enveloped(const Transaction& transaction, const rlp::Writer& fields) {
  return transaction.type == 0 ? fields.as_list() : static_cast<char>(transaction.type) + fields.as_list();
}

Hash digest_to_sign(const Transaction& transaction) {
  rlp::Writer fields = unsigned_fields(transaction);
  if (transaction.type == 0) fields.number(transaction.chain_id).number(0).number(0);
  return keccak(enveloped(transaction, fields));
}

std::vector<Access> read_access_list(rlp::Reader list) {
  std::vector<Access> all;
  while (list.more()) {
    rlp::Reader pair = list.list();
    Access& access = all.emplace_back(Access{pair.fixed<Address>(), {}});
    for (rlp::Reader keys = pair.list(); keys.more();) access.keys.push_back(keys.fixed<Hash>());
    pair.end();
  }
  return all;
}

}  // namespace

// They begin with go-ethereum's words: clients look for those.
const char* to_string(Refusal refusal) {
  switch (refusal) {
    case Refusal::none: return "executed";
    case Refusal::malformed: return "invalid transaction: its RLP can not be read";
    case Refusal::unsupported_type: return "transaction type not supported: there are types 0, 1 and 2";
    case Refusal::too_large: return "oversized data: a transaction has at most 128 KiB";
    case Refusal::unprotected: return "only replay-protected (EIP-155) transactions allowed";
    case Refusal::wrong_chain: return "invalid chain id for signer";
    case Refusal::high_s: return "invalid sender: the signature's s must be the lower one (EIP-2)";
    case Refusal::bad_signature: return "invalid sender: the signature fits no key";
    case Refusal::above_gas_limit: return "exceeds block gas limit";
    case Refusal::intrinsic_gas: return "intrinsic gas too low";
    case Refusal::init_code_too_large: return "max initcode size exceeded";
    case Refusal::tip_above_fee_cap: return "max priority fee per gas higher than max fee per gas";
    case Refusal::below_base_fee: return "max fee per gas less than block base fee";
    case Refusal::nonce_too_low: return "nonce too low";
    case Refusal::nonce_too_high: return "nonce too high";
    case Refusal::nonce_at_end: return "nonce has max value";
    case Refusal::sender_has_code: return "sender not an eoa";
    case Refusal::insufficient_funds: return "insufficient funds for gas * price + value";
    case Refusal::block_full: return "gas limit reached";
    case Refusal::no_genesis: return "the members have not agreed on a genesis yet";
    case Refusal::pool_full: return "txpool is full";
    case Refusal::underpriced: return "replacement transaction underpriced: raise both fees by 10 %";
    case Refusal::already_offered:
      return "replacement transaction underpriced: the one with this nonce is already on its way to a block";
    case Refusal::replaced: return "transaction was replaced by one with higher fees";
  }
  return "?";
}

Word Transaction::v() const {
  const Word odd = signature.odd ? 1 : 0;
  return type == 0 ? Word(chain_id) * 2 + 35 + odd : odd;
}

Word Transaction::price(const Word& base_fee) const { return base_fee + std::min(tip, fee_cap - base_fee); }

std::expected<Transaction, Refusal> decode_transaction(const Bytes& raw) {
  if (raw.size() > most_transaction_bytes) return std::unexpected(Refusal::too_large);
  if (raw.empty()) return std::unexpected(Refusal::malformed);
  const auto first = static_cast<std::uint8_t>(raw.view()[0]);
  const bool typed = first < 0x80;
  if (typed && first != 1 && first != 2) return std::unexpected(Refusal::unsupported_type);
  Transaction read;
  read.type = typed ? first : 0;
  bool sound = true;
  rlp::Reader whole(raw.view().substr(typed ? 1 : 0), sound);
  rlp::Reader fields = whole.list();
  if (typed) read.chain_id = fields.number();
  read.nonce = fields.number();
  read.tip = fields.word();
  read.fee_cap = read.type == 2 ? fields.word() : read.tip;
  read.gas = fields.number();
  read.to = fields.address_or_none();
  read.value = fields.word();
  if (const std::string_view data = fields.bytes(); !data.empty())
    read.data = raw.slice(static_cast<std::size_t>(data.data() - raw.data()), data.size());
  if (typed) read.access_list = read_access_list(fields.list());
  const Word v = fields.word();
  read.signature.r = fields.word();
  read.signature.s = fields.word();
  fields.end();
  whole.end();
  if (!sound) return std::unexpected(Refusal::malformed);
  if (!typed && (v == 27 || v == 28)) return std::unexpected(Refusal::unprotected);
  if (!typed) read.chain_id = ((v - 35) >> 1).low();
  read.signature.odd = v.bit(0) == typed;
  if (read.v() != v) return std::unexpected(Refusal::bad_signature);
  if (!read.signature.low()) return std::unexpected(Refusal::high_s);
  read.raw = raw;
  read.hash = keccak(raw.view());
  return read;
}

std::optional<Address> sender_of(const Transaction& transaction) {
  return signer_of(digest_to_sign(transaction), transaction.signature);
}

Bytes encode(const Transaction& transaction) {
  rlp::Writer fields = unsigned_fields(transaction);
  fields.number(transaction.v()).number(transaction.signature.r).number(transaction.signature.s);
  return Bytes::adopt(enveloped(transaction, fields));
}

Transaction signed_by(const SecretKey& key, Transaction transaction) {
  if (transaction.type != 2) transaction.tip = transaction.fee_cap;
  transaction.signature = key.sign(digest_to_sign(transaction));
  transaction.raw = encode(transaction);
  transaction.hash = keccak(transaction.raw.view());
  transaction.sender = key.address();
  return transaction;
}

}  // namespace quorate::models::ethereum
