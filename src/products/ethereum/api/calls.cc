// eth_call and eth_estimateGas: transactions that are executed and then forgotten. They get no more gas than
// a block has.
#include <algorithm>

#include "core/utf8.h"
#include "ethereum/api/methods.h"
#include "ethereum/model/execution.h"

namespace quorate::api::ethereum {
namespace {

struct Trial {
  model::Transaction transaction;
  model::Environment block;
  std::uint64_t state = 0;  // the number of the block behind which it runs
};

std::vector<model::Access> access_list_in(const Given& list) {
  std::vector<model::Access> all(list.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    list[i].has_only({"address", "storageKeys"});
    all[i].address = list[i].field("address").address();
    const Given keys = list[i].field("storageKeys");
    for (std::size_t k = 0; k < keys.size(); ++k) all[i].keys.push_back(keys[k].hash());
  }
  return all;
}

model::Transaction transaction_in(const Given& call, const model::Environment& block) {
  if (!call) call.fail("is missing: it must be the call");
  // The nonce and the type are for the signature, and a call has none.
  call.has_only({"from", "to", "gas", "gasPrice", "maxFeePerGas", "maxPriorityFeePerGas", "value", "data",
                 "input", "accessList", "chainId", "nonce", "type"});
  if (call.field("type").number_or(0) > 2) call.field("type").fail("must be 0, 1 or 2");
  model::Transaction transaction;
  transaction.chain_id = call.field("chainId").number_or(block.chain_id);
  if (const Given from = call.field("from")) transaction.sender = from.address();
  if (const Given to = call.field("to")) transaction.to = to.address();
  transaction.gas = std::min(call.field("gas").number_or(block.gas_limit), block.gas_limit);
  const Given price = call.field("gasPrice"), cap = call.field("maxFeePerGas"),
              tip = call.field("maxPriorityFeePerGas");
  if (price && (cap || tip)) price.fail("can not stand beside maxFeePerGas or maxPriorityFeePerGas");
  transaction.fee_cap = (price ? price : cap).word_or(0);
  transaction.tip = (price ? price : tip).word_or(0);
  transaction.value = call.field("value").word_or(0);
  const Given input = call.field("input"), data = call.field("data");
  if (input && data && input.data() != data.data()) input.fail("differs from data; give one of them");
  if (input || data) transaction.data = Bytes::adopt((input ? input : data).data());
  transaction.access_list = access_list_in(call.field("accessList"));
  return transaction;
}

// `ahead`: at the latest state it runs as in the next block. A ledger without transactions has no blocks, so
// the time of the latest one may be long past.
Trial trial_of(const Ledger& ledger, const Given& params, bool ahead) {
  if (params[2] && !params[2].keys().empty())
    params[2].fail("is not supported: the state can not be overridden");
  const model::Block base = ledger.existing(params[1]);
  const bool next = params[1].is("pending") || (ahead && base.header.number == ledger.height());
  Trial trial;
  trial.state = base.header.number;
  trial.block = (next ? base.successor(ledger.backend.next_timestamp()) : base.header)
                    .environment(ledger.model.chain_id());
  model::Transaction& transaction = trial.transaction = transaction_in(params[0], trial.block);
  if (!transaction.fee_cap && !transaction.tip)
    trial.block.base_fee = 0;  // a call that names no price is free

  const Word balance = model::Store::View(ledger.store(), trial.state).account(transaction.sender).balance;
  if (ahead && transaction.gas < 21'000) transaction.gas = trial.block.gas_limit;
  if ((ahead || !params[0].field("gas")) && transaction.fee_cap && transaction.value <= balance) {
    const std::uint64_t affordable = ((balance - transaction.value) / transaction.fee_cap).clamped();
    transaction.gas = std::min(transaction.gas, std::max(affordable, intrinsic_gas(transaction)));
  }
  model::Refusal why = check(transaction, trial.block);
  if (why == model::Refusal::none && !can_pay(transaction, balance)) why = model::Refusal::insufficient_funds;
  if (why != model::Refusal::none) throw Error{Error::refused, to_string(why)};
  return trial;
}

Answer failure_of(model::Execution done) {
  if (done.halt != model::Halt::revert) return failure(Error::refused, to_string(done.halt));
  Error error{Error::reverted, to_string(done.halt), std::move(done.output)};
  // Solidity's Error(string).
  const std::string_view output = error.data;
  const Word size = model::word_at(output, 36);
  if (output.starts_with("\x08\xc3\x79\xa0") && output.size() >= 68 && size <= output.size() - 68) {
    error.message += ": ";
    for (std::string_view reason = output.substr(68, std::min<std::size_t>(size.low(), 4096));
         !reason.empty();) {
      const std::size_t length = utf8_length(reason);  // JSON can hold nothing else
      error.message += length == 0 ? "?" : reason.substr(0, length);
      reason.remove_prefix(std::max<std::size_t>(length, 1));
    }
  }
  return std::unexpected(std::move(error));
}

Stepwise<model::Execution> try_out(Ledger& ledger, const Trial& trial) {
  const model::Store::View state(ledger.store(), trial.state);
  model::World world(state);
  model::Machine machine(trial.block, ledger.pace);
  ledger.pace.spend(10 + trial.transaction.data.size() / 256);
  model::Execution done = co_await execute(machine, world, trial.transaction);
  co_return done;
}

Stepwise<Answer> call_result(Ledger& ledger, Trial trial) {
  model::Execution done = co_await try_out(ledger, trial);
  if (done.halt != model::Halt::success) co_return failure_of(std::move(done));
  co_return json_data(done.output);
}

// What it needed with all the gas is mostly enough. Calls keep back a 64th, so that is tried next. Then it
// searches, up to an error of a 64th.
Stepwise<Answer> least_gas(Ledger& ledger, Trial trial) {
  std::uint64_t enough = trial.transaction.gas;
  model::Execution done = co_await try_out(ledger, trial);
  if (done.halt == model::Halt::out_of_gas)
    co_return failure(Error::refused, "gas required exceeds allowance (" + std::to_string(enough) + ")");
  if (done.halt != model::Halt::success) co_return failure_of(std::move(done));
  const std::uint64_t needed = done.gas_used + done.gas_refunded;
  std::uint64_t too_little = needed - 1;
  for (std::uint64_t guess = needed; enough - too_little > 1 + enough / 64;) {
    trial.transaction.gas = guess;
    co_await Pause(ledger.pace);
    done = co_await try_out(ledger, trial);
    (done.halt == model::Halt::success ? enough : too_little) = guess;
    guess = std::min((too_little + enough) / 2, guess == needed ? (needed + 2300) * 64 / 63 : 2 * too_little);
  }
  co_return json_quantity(enough);
}

}  // namespace

std::span<const Method> call_methods() {
  static constexpr Method all[] = {
      {"eth_call", 3, Method::Needs::current,
       [](Ledger& ledger, const Given& params) -> Plan {
         return Work{call_result(ledger, trial_of(ledger, params, false)), true};
       }},
      {"eth_estimateGas", 3, Method::Needs::current,
       [](Ledger& ledger, const Given& params) -> Plan {
         return Work{least_gas(ledger, trial_of(ledger, params, true)), true};
       }},
  };
  return all;
}

}  // namespace quorate::api::ethereum
