// The methods about the node and about accounts.
#include "ethereum/api/methods.h"

namespace quorate::api::ethereum {
namespace {

model::Store::View state_at(const Ledger& ledger, const Given& block) {
  const std::uint64_t number = ledger.number_of(block);
  if (number > ledger.height()) throw Error{Error::refused, "header not found"};
  return {ledger.store(), number};
}

Plan transaction_count(Ledger& ledger, const Given& params) {
  const Address address = params[0].address();
  const std::uint64_t next = state_at(ledger, params[1]).account(address).nonce.low();
  return json_quantity(params[1].is("pending") ? ledger.intake.pool.next_free_nonce(address, next) : next);
}

Plan code_of_account(Ledger& ledger, const Given& params) {
  const auto state = state_at(ledger, params[1]);
  const Word hash = state.account(params[0].address()).code_hash;
  return hash ? json_data(state.code(hash)->bytes()) : json_data("");
}

Plan send_raw(Ledger& ledger, const Given& params) {
  ledger.pace.spend(60);  // for its signature
  return Later([&backend = ledger.backend, raw = Bytes::adopt(params[0].data())](Reply reply) {
    backend.submit(raw, std::move(reply));
  });
}

Plan keeps_no_keys(Ledger&, const Given&) {
  throw Error{
      Error::refused,
      "unknown account: a node keeps no keys. Sign with a wallet, which then calls eth_sendRawTransaction"};
}

Plan node_status(Ledger& ledger, const Given&) {
  Object fields;
  ledger.backend.describe(fields);
  if (const std::string obstacle = ledger.backend.obstacle(); !obstacle.empty())
    return fields.text("obstacle", obstacle).end();
  const model::Block& head = *ledger.model.head();
  fields.json("chainId", std::to_string(ledger.model.chain_id()))
      .json("block", std::to_string(head.header.number));
  fields.data("hash", head.hash.view()).json("timestamp", std::to_string(head.header.timestamp));
  const model::Pool& pool = ledger.intake.pool;
  return fields.json("pending", std::to_string(pool.due()))
      .json("queued", std::to_string(pool.waiting()))
      .end();
}

template <bool Remove>
Plan change_member(Ledger& ledger, const Given& params) {
  MemberChange change{std::string(params[0].text()), Remove, params[1].flag(true)};
  if (change.address.empty()) params[0].fail("must be the address where the member's peers reach it");
  return Later(
      [&backend = ledger.backend, change](Reply reply) { backend.change_member(change, std::move(reply)); });
}

using enum Method::Needs;
constexpr Method node_methods[] = {
    {"web3_clientVersion", 0, nothing,
     [](Ledger&, const Given&) -> Plan { return json_text("Quorate/v" QUORATE_VERSION); }},
    {"web3_sha3", 1, nothing,
     [](Ledger&, const Given& params) -> Plan { return json_data(model::keccak(params[0].data()).view()); }},
    {"net_listening", 0, nothing, [](Ledger&, const Given&) -> Plan { return "true"; }},
    {"net_version", 0, genesis,
     [](Ledger& ledger, const Given&) -> Plan { return json_text(std::to_string(ledger.model.chain_id())); }},
    {"eth_chainId", 0, genesis,
     [](Ledger& ledger, const Given&) -> Plan { return json_quantity(ledger.model.chain_id()); }},
    // Behind a log, a node that lags answers when it has caught up.
    {"eth_syncing", 0, current, [](Ledger&, const Given&) -> Plan { return "false"; }},
    {"eth_accounts", 0, nothing, [](Ledger&, const Given&) -> Plan { return "[]"; }},
    {"eth_sendTransaction", 1, nothing, &keeps_no_keys},
    {"eth_gasPrice", 0, genesis,
     [](Ledger& ledger, const Given&) -> Plan {
       return json_quantity(ledger.model.head()->header.base_fee);
     }},
    // A tip buys no earlier place.
    {"eth_maxPriorityFeePerGas", 0, nothing, [](Ledger&, const Given&) -> Plan { return json_quantity(0); }},
    {"eth_getBalance", 2, current,
     [](Ledger& ledger, const Given& params) -> Plan {
       return json_quantity(state_at(ledger, params[1]).account(params[0].address()).balance);
     }},
    {"eth_getStorageAt", 3, current,
     [](Ledger& ledger, const Given& params) -> Plan {
       return json_data(
           Hash::of(state_at(ledger, params[2]).slot(params[0].address(), params[1].word())).view());
     }},
    {"eth_getTransactionCount", 2, current, &transaction_count},
    {"eth_getCode", 2, current, &code_of_account},
    {"eth_sendRawTransaction", 1, current, &send_raw},
    {"eth_subscribe", 2, current},
    {"eth_unsubscribe", 1, nothing},
    {"txpool_status", 0, nothing,
     [](Ledger& ledger, const Given&) -> Plan {
       const model::Pool& pool = ledger.intake.pool;
       return Object().quantity("pending", pool.due()).quantity("queued", pool.waiting()).end();
     }},
    {"quorate_status", 0, nothing, &node_status},
    {"quorate_addMember", 2, operator_, &change_member<false>},
    {"quorate_removeMember", 1, operator_, &change_member<true>},
};

}  // namespace

const Method* find_method(std::string_view name) {
  for (const auto methods :
       {std::span<const Method>(node_methods), block_methods(), call_methods(), filter_methods()}) {
    for (const Method& method : methods) {
      if (method.name == name) return &method;
    }
  }
  return nullptr;
}

std::optional<model::Block> Ledger::block(std::uint64_t number) const {
  pace.spend(3);
  oldest_named = std::min(oldest_named, number);
  if (number < model.earliest()) return std::nullopt;
  if (number >= height()) return number == height() ? model.head() : std::nullopt;
  return store().block(number);
}

Error Ledger::pruned() const {
  return {Error::refused, "pruned history unavailable: this node has the blocks from " +
                              std::to_string(model.earliest()) + " on"};
}

// Every block is final, and no block is built ahead. So four tags mean the same.
std::uint64_t Ledger::number_of(const Given& given) const {
  if (!given || given.is("latest") || given.is("finalized") || given.is("safe") || given.is("pending"))
    return height();
  const auto kept = [this](std::uint64_t number) {
    if (number < model.earliest()) throw pruned();
    oldest_named = std::min(oldest_named, number);
    return number;
  };
  const auto of_hash = [&](const Given& hash) {
    return kept(store().find_block(hash.hash()).value_or(UINT64_MAX));
  };
  if (given.is("earliest")) return kept(model.earliest());
  if (!given.is_object())
    return given.is_text() && given.text().size() == 66 ? of_hash(given) : kept(given.number());
  given.has_only({"blockHash", "blockNumber", "requireCanonical"});
  const Given hash = given.field("blockHash"), number = given.field("blockNumber");
  if (!hash == !number) given.fail("must have either blockHash or blockNumber");
  return hash ? of_hash(hash) : number_of(number);
}

model::Block Ledger::existing(const Given& given) const {
  auto found = block(number_of(given));
  if (!found) throw Error{Error::refused, "header not found"};
  return std::move(*found);
}

model::Record Ledger::record(std::uint64_t number, std::uint64_t index) const {
  model::Record found = store().record({number, index});
  pace.spend(8 + found.transaction.raw.size() / 128 + found.logs.size());
  return found;
}

}  // namespace quorate::api::ethereum
