#include "ethereum/model/execution.h"

#include <algorithm>

namespace quorate::models::ethereum {

std::uint64_t intrinsic_gas(const Transaction& transaction) {
  const std::string_view data = transaction.data.view();
  const auto zeroes = static_cast<std::uint64_t>(std::ranges::count(data, '\0'));
  std::uint64_t gas = 21'000 + 4 * zeroes + 16 * (data.size() - zeroes);
  if (!transaction.to) gas += 32'000 + 2 * words_in(data.size());
  for (const Access& access : transaction.access_list) gas += 2400 + 1900 * access.keys.size();
  return gas;
}

Refusal check(const Transaction& transaction, const Environment& block) {
  if (transaction.chain_id != block.chain_id) return Refusal::wrong_chain;
  if (transaction.gas > block.gas_limit) return Refusal::above_gas_limit;
  if (!transaction.to && transaction.data.size() > most_init_code) return Refusal::init_code_too_large;
  if (transaction.gas < intrinsic_gas(transaction)) return Refusal::intrinsic_gas;
  if (transaction.tip > transaction.fee_cap) return Refusal::tip_above_fee_cap;
  if (transaction.fee_cap < block.base_fee) return Refusal::below_base_fee;
  return transaction.nonce == UINT64_MAX ? Refusal::nonce_at_end : Refusal::none;
}

// By a division, since the product could wrap around.
bool can_pay(const Transaction& transaction, const Word& balance) {
  return transaction.value <= balance &&
         transaction.fee_cap <= (balance - transaction.value) / transaction.gas;
}

Refusal check(const Transaction& transaction, const Account& sender) {
  if (sender.nonce > transaction.nonce) return Refusal::nonce_too_low;
  if (sender.code_hash) return Refusal::sender_has_code;  // EIP-3607
  if (!can_pay(transaction, sender.balance)) return Refusal::insufficient_funds;
  return sender.nonce < transaction.nonce ? Refusal::nonce_too_high : Refusal::none;
}

Stepwise<Execution> execute(Machine& machine, World& world, const Transaction& transaction) {
  const Environment& block = machine.environment;
  const Word price = transaction.price(block.base_fee);
  Account& sender = world.entry(transaction.sender).now;
  world.set(sender.balance, sender.balance - price * transaction.gas);
  world.warm_up(transaction.sender);
  world.warm_up(block.coinbase);
  for (const Access& access : transaction.access_list) {
    world.warm_up(access.address);
    for (const Hash& key : access.keys) world.warm_up(access.address, key.word());
  }
  Call call;
  call.kind = transaction.to ? Call::Kind::call : Call::Kind::create;
  call.caller = transaction.sender;
  call.value = transaction.value;
  call.input = transaction.data.view();
  call.gas = static_cast<std::int64_t>(transaction.gas - intrinsic_gas(transaction));
  if (transaction.to) {  // a creation raises the nonce itself
    call.recipient = call.code = *transaction.to;
    world.warm_up(call.recipient);
    world.set(sender.nonce, sender.nonce + 1);
  }

  Outcome outcome = co_await machine.run(world, call, price);

  const std::uint64_t spent = transaction.gas - static_cast<std::uint64_t>(outcome.gas_left);
  Execution done;
  done.halt = outcome.halt;
  done.gas_refunded = std::min(static_cast<std::uint64_t>(world.refund), spent / 5);
  done.gas_used = spent - done.gas_refunded;
  done.output = std::move(outcome.output);
  world.set(sender.balance, sender.balance + price * (transaction.gas - done.gas_used));
  // The base fee is burnt.
  if (const Word tips = (price - block.base_fee) * done.gas_used) {
    Account& coinbase = world.entry(block.coinbase).now;
    world.set(coinbase.balance, coinbase.balance + tips);
  }
  co_return done;
}

}  // namespace quorate::models::ethereum
