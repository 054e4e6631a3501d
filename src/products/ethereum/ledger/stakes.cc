#include "ethereum/ledger/stakes.h"

#include <algorithm>

#include "ethereum/ledger/contracts/compiled.h"

namespace quorate::ledger {
namespace {

Address system_address() { return Address::of(~Word(1)); }

// The contract bounds its loops, so this needs no pauses.
std::optional<std::string> call_stakes(model::World& world, const Address& caller, const std::string& input,
                                       const Word& value = {}, std::uint64_t time = 0) {
  models::Pace unlimited;
  model::Environment block;
  block.timestamp = time;
  model::Machine machine(block, unlimited);
  model::Call call;
  call.caller = caller;
  call.recipient = call.code = stakes_address();
  call.value = value;
  call.input = input;
  call.gas = 30'000'000;
  models::Steps<model::Outcome> steps(machine.run(world, call, {}));
  while (!steps.go_on()) {
  }
  model::Outcome outcome = steps.result();
  return outcome.halt == model::Halt::success ? std::optional(std::move(outcome.output)) : std::nullopt;
}

std::string ask_stakes(const model::Source& state, const std::string& input) {
  model::World world(state);
  return call_stakes(world, {}, input).value_or("");
}

class Void final : public model::Source {
 public:
  model::Account account(const Address& /*address*/) const override { return {}; }
  Word slot(const Address& /*address*/, const Word& /*key*/) const override { return {}; }
  std::shared_ptr<const model::Code> code(const Word& /*hash*/) const override { return nullptr; }
  Hash block_hash(std::uint64_t /*number*/) const override { return {}; }
};

}  // namespace

std::string Holder::question(const Address& account) { return call_of("holders(address)", {account.word()}); }

Holder Holder::of(std::string_view answer) {
  const auto at = [answer](std::size_t index) { return result_at(answer, index); };
  return {at(0), Address::of(at(1)), at(3), at(4).clamped(), at(7) != 0, at(8) != 0};
}

Holder holder_in(const model::Source& state, const Address& account) {
  return Holder::of(ask_stakes(state, Holder::question(account)));
}

std::vector<Candidate> candidates_in(const model::Source& state) {
  const std::string answer = ask_stakes(state, call_of("standing()"));
  std::vector<Candidate> all;
  for (std::size_t at = 2; at + 4 <= answer.size() / 32; at += 4) {  // behind the list's place and length
    all.push_back({Address::of(result_at(answer, at)), result_at(answer, at + 1).low(),
                   result_at(answer, at + 2), result_at(answer, at + 3).clamped()});
  }
  std::ranges::sort(all, {}, [](const Candidate& each) { return name_of(each.address); });
  return all;
}

chain::Stakes stakes_in(const model::Source& state) {
  chain::Stakes stakes;
  for (const Candidate& each : candidates_in(state))
    stakes.push_back({name_of(each.address), each.weight, Bytes::copy(each.address.view())});
  return stakes;
}

void tell_stakes(model::World& world, const chain::Block& block, const chain::Tally& tally, bool delegates) {
  const auto tell = [&world](const std::string& input) { call_stakes(world, system_address(), input); };
  for (const NodeId producer : tally.missed) tell(call_of("miss(uint64)", {producer.value}));
  if (delegates) tell(call_of("produce(uint64)", {block.producer.value}));
  for (const Bytes& key : tally.convicted) tell(call_of("slash(address)", {Word::of(key.view())}));
  if (block.report) tell(call_of("report()"));
}

void unstake_all(model::World& world, const model::Source& state, const Address& holder, std::uint64_t time) {
  call_stakes(world, holder, call_of("unstake(uint256)", {holder_in(state, holder).stake}), {}, time);
}

std::optional<model::Genesis::Allocation> first_stakes(const model::Terms& terms) {
  const Void nothing;
  model::World world(nothing);
  model::World::Entry& contract = world.entry(stakes_address());
  world.deploy(contract, compiled::stakes);
  call_stakes(world, system_address(),
              call_of("setUp(uint256,uint256,uint256)",
                      {terms.minimum_stake, terms.unbonding_seconds, terms.missed_turns}));
  for (const auto& [validator, stake] : terms.validators) {
    world.set(world.entry(validator).now.balance, stake);
    if (!call_stakes(world, validator, call_of("stake()"), stake)) return std::nullopt;
  }
  model::Genesis::Allocation made{contract.now.balance, 1, std::string(compiled::stakes)};
  for (const auto& [key, slot] : contract.slots) {
    if (slot.now) made.storage[key] = slot.now;
  }
  return made;
}

}  // namespace quorate::ledger
