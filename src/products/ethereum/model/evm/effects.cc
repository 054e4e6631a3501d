// The instructions that look beyond the stack, or whose gas depends on their arguments. Their fixed gas is
// paid.
#include <algorithm>

#include "ethereum/model/evm/frame.h"
#include "ethereum/model/evm/precompiles.h"

namespace quorate::models::ethereum {
namespace {

constexpr std::int64_t stipend = 2300;
constexpr std::uint64_t for_new_account = 25'000;

constexpr std::uint64_t gas_of_memory(std::uint64_t words) { return 3 * words + words * words / 512; }

}  // namespace

bool Frame::charge(std::uint64_t gas) {
  if (gas > static_cast<std::uint64_t>(gas_)) return false;
  gas_ -= static_cast<std::int64_t>(gas);
  return true;
}

bool Frame::reach(const Word& offset, const Word& size) {
  if (!size) return true;
  if (offset > UINT32_MAX || size > UINT32_MAX) return false;  // no gas limit pays for that
  const std::uint64_t words = words_in(offset.low() + size.low()), had = memory_.size() / 32;
  if (words <= had) return true;
  if (!charge(gas_of_memory(words) - gas_of_memory(had))) return false;
  memory_.resize(32 * words);
  return true;
}

World::Entry* Frame::access(const Word& address, std::uint64_t if_cold) {
  World::Entry& entry = world().entry(Address::of(address));
  const bool cold = !is_always_warm(entry.address) && world().raise(entry.warm);
  return !cold || charge(if_cold) ? &entry : nullptr;
}

Frame::Stop Frame::perform(std::uint8_t byte) {
  const Environment& block = machine_.environment;
  switch (op::table[byte].family) {
    case op::STOP: return end(Halt::success);
    case op::RETURN: return give_back(Halt::success);
    case op::REVERT: return give_back(Halt::revert);
    case op::SELFDESTRUCT: return self_destruct();
    case op::CALL:
    case op::CALLCODE:
    case op::DELEGATECALL:
    case op::STATICCALL: return call(byte);
    case op::CREATE:
    case op::CREATE2: return create(byte == op::CREATE2);
    case op::LOG0: return log(byte - op::LOG0);

    case op::ADDRESS: return push(call_->recipient.word());
    case op::ORIGIN: return push(machine_.origin_.word());
    case op::CALLER: return push(call_->caller.word());
    case op::CALLVALUE: return push(call_->value);
    case op::CALLDATALOAD: return push(word_at(call_->input, pop().clamped()));
    case op::CALLDATASIZE: return push(call_->input.size());
    case op::CODESIZE: return push(code_->bytes().size());
    case op::RETURNDATASIZE: return push(returned_.size());
    case op::GASPRICE: return push(machine_.gas_price_);
    case op::SELFBALANCE: return push(self_->now.balance);
    case op::MSIZE: return push(memory_.size());
    case op::GAS: return push(static_cast<std::uint64_t>(gas_));
    case op::BLOCKHASH: return push(machine_.block_hash(pop()));
    case op::COINBASE: return push(block.coinbase.word());
    case op::TIMESTAMP: return push(block.timestamp);
    case op::NUMBER: return push(block.number);
    case op::PREVRANDAO: return push(block.prevrandao.word());
    case op::GASLIMIT: return push(block.gas_limit);
    case op::CHAINID: return push(block.chain_id);
    case op::BASEFEE: return push(block.base_fee);
    // No transaction has blobs, so their price stays the lowest.
    case op::BLOBHASH: top_[-1] = Word(); return Stop::none;
    case op::BLOBBASEFEE: return push(1);

    case op::EXP: {
      const Word base = pop(), exponent = pop();
      push(power(base, exponent));
      return paid_if(charge(std::uint64_t{50} * ((exponent.bits() + 7) / 8)));
    }
    case op::KECCAK256: {
      const Word offset = pop(), size = pop();
      if (!reach(offset, size) || !charge(6 * words_in(size.low()))) return end(Halt::out_of_gas);
      return push(keccak(span(offset, size)).word());
    }

    case op::MLOAD: {
      const Word offset = pop();
      return reach(offset, 32) ? push(Word::load(&memory_[offset.low()])) : end(Halt::out_of_gas);
    }
    case op::MSTORE:
    case op::MSTORE8: {
      const Word offset = pop(), value = pop();
      if (!reach(offset, byte == op::MSTORE ? 32 : 1)) return end(Halt::out_of_gas);
      if (byte == op::MSTORE) value.store(&memory_[offset.low()]);
      if (byte == op::MSTORE8) memory_[offset.low()] = static_cast<char>(value.low());
      return Stop::none;
    }
    case op::MCOPY: {
      const Word to = pop(), from = pop(), size = pop();
      if (!reach(std::max(to, from), size) || !charge(3 * words_in(size.low()))) return end(Halt::out_of_gas);
      if (size) std::memmove(&memory_[to.low()], &memory_[from.low()], size.low());
      return Stop::none;
    }
    case op::CALLDATACOPY: return copy_to_memory(call_->input);
    case op::CODECOPY: return copy_to_memory(code_->bytes());
    case op::RETURNDATACOPY:
      if (top_[-2] > returned_.size() || top_[-3] > returned_.size() - top_[-2].low())
        return end(Halt::return_data_out_of_bounds);
      return copy_to_memory(returned_);

    case op::BALANCE:
    case op::EXTCODEHASH:
    case op::EXTCODESIZE:
    case op::EXTCODECOPY: {
      World::Entry* other = access(pop());
      if (other == nullptr) return end(Halt::out_of_gas);
      if (byte == op::BALANCE) return push(other->now.balance);
      if (byte == op::EXTCODEHASH)
        return push(other->now.code_hash || other->now.empty() ? other->now.code_hash : keccak("").word());
      const Code* code = world().code(*other);
      const std::string_view bytes = code != nullptr ? code->bytes() : std::string_view();
      return byte == op::EXTCODESIZE ? push(bytes.size()) : copy_to_memory(bytes);
    }

    case op::SLOAD: {
      World::Slot& slot = world().slot(*self_, pop());
      push(slot.now);
      return paid_if(!world().raise(slot.warm) || charge(2000));
    }
    case op::SSTORE: return store();
    case op::TLOAD: {
      const auto found = self_->transient.find(pop());
      return push(found == self_->transient.end() ? Word() : found->second);
    }
    case op::TSTORE: {
      if (call_->read_only) return end(Halt::write_protection);
      const Word key = pop(), value = pop();
      world().set(self_->transient[key], value);
      return Stop::none;
    }
    default: return end(Halt::invalid_opcode);
  }
}

Frame::Stop Frame::copy_to_memory(std::string_view from) {
  const Word to = pop(), offset = pop(), size = pop();
  if (!reach(to, size) || !charge(3 * words_in(size.low()))) return end(Halt::out_of_gas);
  if (size) copy_padded(&memory_[to.low()], from, offset.clamped(), size.low());
  return Stop::none;
}

// EIP-2200, with the prices of EIP-2929 and the refunds of EIP-3529.
Frame::Stop Frame::store() {
  constexpr std::int64_t for_clearing = 4800, again = 100;
  if (call_->read_only) return end(Halt::write_protection);
  if (gas_ <= stipend) return end(Halt::out_of_gas);
  const Word key = pop(), value = pop();
  World::Slot& slot = world().slot(*self_, key);
  std::int64_t gas = again + (world().raise(slot.warm) ? 2100 : 0);
  if (value != slot.now) {
    const std::int64_t for_first_change = (slot.before ? 2900 : 20'000) - again;
    if (slot.now == slot.before) gas += for_first_change;
    if (value == slot.before) world().refund += for_first_change;
    if (slot.before && !slot.now) world().refund -= for_clearing;
    if (slot.before && !value) world().refund += for_clearing;
    world().set(slot.now, value);
  }
  return paid_if(charge(static_cast<std::uint64_t>(gas)));
}

Frame::Stop Frame::log(std::size_t topics) {
  if (call_->read_only) return end(Halt::write_protection);
  const Word offset = pop(), size = pop();
  if (!reach(offset, size) || !charge(8 * size.low())) return end(Halt::out_of_gas);
  Log& made = world().logs.emplace_back(Log{call_->recipient, {}, std::string(span(offset, size))});
  while (made.topics.size() < topics) made.topics.push_back(Hash::of(pop()));
  return Stop::none;
}

Frame::Stop Frame::call(std::uint8_t byte) {
  const Word wanted = pop(), target = pop();
  const Word value = byte == op::CALL || byte == op::CALLCODE ? pop() : Word();
  const Word in = pop(), in_size = pop(), out = pop(), out_size = pop();
  const bool pays = byte == op::CALL && value;
  if (pays && call_->read_only) return end(Halt::write_protection);
  const World::Entry* other = access(target);
  if (other == nullptr || !reach(in, in_size) || !reach(out, out_size) ||
      !charge((value ? 9000 : 0) + (pays && other->now.empty() ? for_new_account : 0)))
    return end(Halt::out_of_gas);

  callee_ = Call();
  callee_.caller = call_->recipient;
  callee_.recipient = callee_.code = other->address;
  callee_.value = value;
  if (byte == op::CALLCODE) {
    callee_.kind = Call::Kind::call_code;
    callee_.recipient = call_->recipient;
  } else if (byte == op::DELEGATECALL) {
    callee_ = *call_;
    callee_.kind = Call::Kind::delegate_call;
    callee_.code = other->address;
  }
  callee_.input = span(in, in_size);
  callee_.read_only = call_->read_only || byte == op::STATICCALL;
  const auto most = static_cast<std::uint64_t>(gas_ - gas_ / 64);  // EIP-150
  callee_.gas = static_cast<std::int64_t>(std::min(wanted.clamped(), most));
  gas_ -= callee_.gas;
  if (value) callee_.gas += stipend;
  output_ = span(out, out_size);
  return Stop::call;
}

Frame::Stop Frame::create(bool salted) {
  if (call_->read_only) return end(Halt::write_protection);
  const Word value = pop(), offset = pop(), size = pop();
  if (size > most_init_code || !reach(offset, size) || !charge((salted ? 8 : 2) * words_in(size.low())))
    return end(Halt::out_of_gas);
  callee_ = Call();
  callee_.kind = salted ? Call::Kind::create2 : Call::Kind::create;
  callee_.caller = call_->recipient;
  callee_.value = value;
  if (salted) callee_.salt = pop();
  callee_.input = span(offset, size);
  callee_.gas = gas_ - gas_ / 64;
  gas_ -= callee_.gas;
  return Stop::call;
}

bool Frame::resume(Outcome of_callee) {
  if (of_callee.halt == Halt::precompile_missing) {
    end(of_callee.halt);
    return false;
  }
  gas_ += of_callee.gas_left;
  returned_ = std::move(of_callee.output);
  if (callee_.creates() && of_callee.halt == Halt::success) returned_.clear();
  if (!output_.empty()) returned_.copy(memory_.data() + (output_.data() - memory_.data()), output_.size());
  output_ = {};
  push(callee_.creates() ? of_callee.created.word() : Word(of_callee.halt == Halt::success ? 1 : 0));
  return true;
}

// Only a contract of this transaction goes away; an older one just gives its balance (EIP-6780).
Frame::Stop Frame::self_destruct() {
  if (call_->read_only) return end(Halt::write_protection);
  World::Entry* heir = access(pop(), 2600);
  if (heir == nullptr || !charge(self_->now.balance && heir->now.empty() ? for_new_account : 0))
    return end(Halt::out_of_gas);
  world().transfer(*self_, *heir, self_->now.balance);
  if (self_->created) {
    world().set(self_->now.balance, 0);
    world().raise(self_->destroyed);
  }
  return end(Halt::success);
}

Frame::Stop Frame::give_back(Halt halt) {
  const Word offset = pop(), size = pop();
  if (!reach(offset, size)) return end(Halt::out_of_gas);
  output_ = span(offset, size);
  return end(halt);
}

}  // namespace quorate::models::ethereum
