#include "ethereum/model/genesis.h"

namespace quorate::models::ethereum {

std::string Genesis::flaw() const {
  if (chain_id == 0) return "config.chainId must not be 0";
  if (header.gas_limit < 21'000 || header.gas_limit > most_gas_limit)
    return "gasLimit must be from 21,000 to 100,000,000";
  if (header.number != 0 || header.gas_used != 0) return "number and gasUsed must be 0";
  if (header.extra.size() > 32) return "extraData has at most 32 bytes: no validators are listed there";
  Word supply;
  for (const auto& [address, account] : accounts) {
    supply = supply + account.balance;
    if (supply < account.balance) return "the balances of alloc add up to more than 256 bits hold";
    if (!account.storage.empty() && account.code.empty())
      return "an account of alloc has storage and no code";
  }
  return {};
}

std::string Genesis::encoded() const {
  rlp::Writer all;
  for (const auto& [address, account] : accounts) {
    rlp::Writer fields;
    fields.bytes(address.view()).number(account.balance).number(account.nonce).bytes(account.code);
    for (const auto& [key, value] : account.storage) fields.number(key).number(value);
    all.list(fields);
  }
  return rlp::Writer().number(chain_id).encoded(header.encoded()).list(all).items();
}

std::optional<Genesis> Genesis::decode(std::string_view encoded) {
  bool sound = true;
  rlp::Reader whole(encoded, sound);
  Genesis genesis;
  genesis.chain_id = whole.number();
  genesis.header = Header::read(whole.list());
  for (rlp::Reader all = whole.list(); all.more();) {
    rlp::Reader fields = all.list();
    Allocation& account = genesis.accounts[fields.fixed<Address>()];
    account.balance = fields.word();
    account.nonce = fields.number();
    account.code = fields.bytes();
    while (fields.more()) {
      const Word key = fields.word();
      account.storage[key] = fields.word();
    }
  }
  whole.end();
  if (!sound || !genesis.flaw().empty()) return std::nullopt;
  return genesis;
}

std::vector<SecretKey> development_keys() {
  constexpr Word secrets[] = {
      {0xac0974bec39a17e3, 0x6ba4a6b4d238ff94, 0x4bacb478cbed5efc, 0xae784d7bf4f2ff80},
      {0x59c6995e998f97a5, 0xa0044966f0945389, 0xdc9e86dae88c7a84, 0x12f4603b6b78690d},
      {0x5de4111afa1a4b94, 0x908f83103eb1f170, 0x6367c2e68ca870fc, 0x3fb9a804cdab365a},
      {0x7c852118294e51e6, 0x53712a81e05800f4, 0x19141751be58f605, 0xc371e15141b007a6}};
  std::vector<SecretKey> keys;
  for (const Word& secret : secrets) keys.push_back(*SecretKey::of(Hash::of(secret)));
  return keys;
}

Genesis development_genesis() {
  Genesis genesis;
  genesis.chain_id = 1337;
  genesis.header.gas_limit = 30'000'000;
  genesis.header.base_fee = 1'000'000'000;
  for (const SecretKey& key : development_keys()) genesis.accounts[key.address()].balance = power(10, 22);
  return genesis;
}

}  // namespace quorate::models::ethereum
