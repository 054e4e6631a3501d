#include "ethereum/model/evm/machine.h"

#include <optional>

#include "ethereum/model/evm/frame.h"
#include "ethereum/model/evm/precompiles.h"
#include "ethereum/model/evm/rlp.h"

namespace quorate::models::ethereum {
namespace {

Address salted_address(const Call& call) {  // EIP-1014
  std::string text = "\xff";
  text.append(call.caller.view()).append(Hash::of(call.salt).view()).append(keccak(call.input).view());
  return Address::of(keccak(text).view());
}

}  // namespace

// In go-ethereum's words where it has them: clients look for those.
const char* to_string(Halt halt) {
  switch (halt) {
    case Halt::success: return "success";
    case Halt::revert: return "execution reverted";
    case Halt::out_of_gas: return "out of gas";
    case Halt::invalid_opcode: return "invalid opcode (this ledger has the instructions of Cancun)";
    case Halt::stack_underflow: return "stack underflow";
    case Halt::stack_overflow: return "stack limit reached";
    case Halt::invalid_jump: return "invalid jump destination";
    case Halt::write_protection: return "write protection";
    case Halt::return_data_out_of_bounds: return "return data out of bounds";
    case Halt::too_deep: return "max call depth exceeded";
    case Halt::insufficient_balance: return "insufficient balance for transfer";
    case Halt::nonce_overflow: return "nonce uint64 overflow";
    case Halt::address_collision: return "contract address collision";
    case Halt::code_too_large: return "max code size exceeded";
    case Halt::code_begins_with_ef: return "invalid code: must not begin with 0xef";
    case Halt::precompile_input: return "a precompile refused its input";
    case Halt::precompile_missing:
      return "this ledger lacks the precompiles 0x0a to 0x11 (KZG and BLS12-381)";
  }
  return "?";
}

Address created_address(const Address& creator, const Word& nonce) {
  return Address::of(keccak(rlp::Writer().bytes(creator.view()).number(nonce).as_list()).view());
}

Machine::Machine(const Environment& block, Pace& its_pace) : environment(block), pace(its_pace) {}
Machine::~Machine() = default;

Stepwise<Outcome> Machine::run(World& world, const Call& call, const Word& gas_price) {
  world_ = &world;
  origin_ = call.caller;
  gas_price_ = gas_price;
  return enter(call, 0);
}

// What comes in front of a call, and is not undone with it.
Halt Machine::admit(Call& call, std::size_t depth) {
  if (depth > most_depth) return Halt::too_deep;
  if (call.kind == Call::Kind::delegate_call) return Halt::success;
  Account& caller = world_->entry(call.caller).now;
  if (caller.balance < call.value) return Halt::insufficient_balance;
  if (!call.creates()) return Halt::success;
  if (caller.nonce == UINT64_MAX) return Halt::nonce_overflow;
  call.recipient =
      call.kind == Call::Kind::create ? created_address(call.caller, caller.nonce) : salted_address(call);
  world_->set(caller.nonce, caller.nonce + 1);
  World::Entry& made = world_->entry(call.recipient);
  world_->raise(made.warm);
  if (!made.now.nonce && !made.now.code_hash) return Halt::success;
  call.gas = 0;
  return Halt::address_collision;
}

void Machine::deposit(const Address& address, Outcome& outcome) {
  std::string code = std::exchange(outcome.output, {});
  outcome.gas_left -= 200 * static_cast<std::int64_t>(code.size());
  if (code.size() > most_code) {
    outcome.halt = Halt::code_too_large;
  } else if (code.starts_with('\xef')) {
    outcome.halt = Halt::code_begins_with_ef;
  } else if (outcome.gas_left < 0) {
    outcome.halt = Halt::out_of_gas;
  } else {
    world_->deploy(world_->entry(address), code);
    outcome.created = address;
    outcome.output = std::move(code);
  }
}

Stepwise<Outcome> Machine::enter(Call call, std::size_t depth) {
  Outcome outcome;
  outcome.halt = admit(call, depth);
  outcome.gas_left = call.gas;
  if (outcome.halt != Halt::success) co_return outcome;

  const World::Mark mark = world_->mark();
  World::Entry& recipient = world_->entry(call.recipient);
  if (call.kind != Call::Kind::delegate_call && call.value)
    world_->transfer(world_->entry(call.caller), recipient, call.value);
  std::optional<Code> init_code;
  const Code* code = nullptr;
  if (call.creates()) {
    world_->raise(recipient.created);
    world_->set(recipient.now.nonce, 1);
    code = &init_code.emplace(std::exchange(call.input, {}));
  } else if (is_precompile(call.code)) {
    outcome = co_await run_precompile(call.code, call.input, call.gas, pace);
  } else {
    code = world_->code(world_->entry(call.code));
  }

  if (code != nullptr) {
    if (frames_.size() == depth) frames_.push_back(std::make_unique<Frame>(*this));
    Frame& frame = *frames_[depth];
    frame.begin(call, *code, recipient);
    for (Frame::Stop stop = frame.run(); stop != Frame::Stop::end; stop = frame.run()) {
      if (stop == Frame::Stop::call) {
        Outcome inner = co_await enter(frame.callee(), depth + 1);
        if (!frame.resume(std::move(inner))) break;
      }
      co_await Pause(pace);
    }
    outcome = frame.finish();
  }

  if (call.creates() && outcome.halt == Halt::success) deposit(call.recipient, outcome);
  if (outcome.halt != Halt::success) world_->revert(mark);
  if (outcome.halt != Halt::success && outcome.halt != Halt::revert) outcome.gas_left = 0;
  co_return outcome;
}

Word Machine::block_hash(const Word& number) {
  if (number >= environment.number || environment.number - number.low() > 256) return {};
  const auto [found, fresh] = block_hashes_.try_emplace(number.low());
  if (fresh) found->second = world_->source().block_hash(number.low()).word();
  return found->second;
}

}  // namespace quorate::models::ethereum
