#include "ethereum/model/evm/frame.h"

#include <algorithm>
#include <utility>

namespace quorate::models::ethereum {
namespace {

bool signed_less(const Word& a, const Word& b) { return a.negative() != b.negative() ? a.negative() : a < b; }
Word truth(bool holds) { return holds ? 1 : 0; }

}  // namespace

void Frame::begin(const Call& call, const Code& code, World::Entry& self) {
  call_ = &call;
  code_ = &code;
  self_ = &self;
  next_ = code.start();
  top_ = stack_;
  gas_ = call.gas;
}

Outcome Frame::finish() {
  const bool returns = halt_ == Halt::success || halt_ == Halt::revert;
  Outcome outcome{halt_, gas_, std::string(returns ? output_ : std::string_view())};
  output_ = {};
  for (std::string* each : {&memory_, &returned_}) {
    each->clear();
    if (each->capacity() > 4096) each->shrink_to_fit();
  }
  return outcome;
}

// The gas also measures the pace. So one comparison tells whether an instruction is paid and may run now.
Frame::Stop Frame::run() {
  const char* next = next_;
  Word* top = top_;
  std::int64_t gas = gas_;
  const std::int64_t at_first = gas;
  const auto units = static_cast<std::int64_t>(std::min<std::size_t>(machine_.pace.left(), 1U << 30U));
  const std::int64_t floor = std::max<std::int64_t>(0, gas - units * gas_of_a_unit);
  const auto leave = [&](Stop stop) {
    next_ = next;
    top_ = top;
    gas_ = gas;
    const std::int64_t used = at_first - gas - (stop == Stop::call ? callee_.gas : 0);
    machine_.pace.spend(1 + static_cast<std::size_t>(std::max<std::int64_t>(used, 0) / gas_of_a_unit));
    return stop;
  };
  const auto binary = [&top](const Word& result) { (--top)[-1] = result; };

  for (;;) {
    const auto byte = static_cast<std::uint8_t>(*next);
    const op::Instruction& instruction = op::table[byte];
    const std::ptrdiff_t below = top - stack_ - instruction.takes;
    if (static_cast<std::size_t>(below) > instruction.spare) [[unlikely]]
      return leave(end(below < 0 ? Halt::stack_underflow : Halt::stack_overflow));
    if (gas - instruction.gas < floor) [[unlikely]] {
      if (gas < instruction.gas) return leave(end(Halt::out_of_gas));
      if (gas < floor) return leave(Stop::pause);
    }
    gas -= instruction.gas;
    ++next;

    switch (instruction.family) {
      case op::ADD: binary(top[-1] + top[-2]); continue;
      case op::MUL: binary(top[-1] * top[-2]); continue;
      case op::SUB: binary(top[-1] - top[-2]); continue;
      case op::DIV: binary(top[-1] / top[-2]); continue;
      case op::SDIV: binary(signed_quotient(top[-1], top[-2])); continue;
      case op::MOD: binary(top[-1] % top[-2]); continue;
      case op::SMOD: binary(signed_remainder(top[-1], top[-2])); continue;
      case op::SIGNEXTEND: binary(sign_extended(top[-2], top[-1])); continue;
      case op::LT: binary(truth(top[-1] < top[-2])); continue;
      case op::GT: binary(truth(top[-2] < top[-1])); continue;
      case op::SLT: binary(truth(signed_less(top[-1], top[-2]))); continue;
      case op::SGT: binary(truth(signed_less(top[-2], top[-1]))); continue;
      case op::EQ: binary(truth(top[-1] == top[-2])); continue;
      case op::AND: binary(top[-1] & top[-2]); continue;
      case op::OR: binary(top[-1] | top[-2]); continue;
      case op::XOR: binary(top[-1] ^ top[-2]); continue;
      case op::SHL: binary(top[-2] << top[-1].clamped()); continue;
      case op::SHR: binary(top[-2] >> top[-1].clamped()); continue;
      case op::SAR:
        binary(top[-2].negative() ? ~(~top[-2] >> top[-1].clamped()) : top[-2] >> top[-1].clamped());
        continue;
      case op::BYTE: binary(top[-1] < 32 ? (top[-2] >> (248 - 8 * top[-1].low())) & 0xff : Word()); continue;
      case op::ISZERO: top[-1] = truth(!top[-1]); continue;
      case op::NOT: top[-1] = ~top[-1]; continue;
      case op::ADDMOD:
        top -= 2;
        top[-1] = add_mod(top[1], top[0], top[-1]);
        continue;
      case op::MULMOD:
        top -= 2;
        top[-1] = multiply_mod(top[1], top[0], top[-1]);
        continue;

      case op::POP: --top; continue;
      case op::PUSH0: *top++ = Word(); continue;
      case op::PUSH1: *top++ = static_cast<std::uint8_t>(*next++); continue;
      case op::PUSH2:
        *top++ = static_cast<std::uint8_t>(next[0]) * 256U + static_cast<std::uint8_t>(next[1]);
        next += 2;
        continue;
      case op::PUSH32:
        *top++ = Word::load(next) >> (8 * static_cast<std::uint64_t>(op::PUSH32 - byte));
        next += byte - op::PUSH0;
        continue;
      case op::DUP1:
        *top = top[op::DUP1 - 1 - byte];
        ++top;
        continue;
      case op::SWAP1: std::swap(top[-1], top[op::SWAP1 - 2 - byte]); continue;

      case op::JUMPDEST: continue;
      case op::JUMP:
        if (!code_->is_target(*--top)) return leave(end(Halt::invalid_jump));
        next = code_->start() + top->low();
        continue;
      case op::JUMPI:
        top -= 2;
        if (!top[0]) continue;
        if (!code_->is_target(top[1])) return leave(end(Halt::invalid_jump));
        next = code_->start() + top[1].low();
        continue;
      case op::PC: *top++ = static_cast<std::uint64_t>(next - 1 - code_->start()); continue;

      // Where the memory must grow, perform() does these two.
      case op::MLOAD:
        if (top[-1].clamped() >= std::max<std::size_t>(memory_.size(), 31) - 31) break;
        top[-1] = Word::load(memory_.data() + top[-1].low());
        continue;
      case op::MSTORE:
        if (top[-1].clamped() >= std::max<std::size_t>(memory_.size(), 31) - 31) break;
        top -= 2;
        top[0].store(memory_.data() + top[1].low());
        continue;
      default: break;
    }

    top_ = top;
    gas_ = gas;
    const Stop stop = perform(byte);
    top = top_;
    gas = gas_;
    if (stop != Stop::none) return leave(stop);
  }
}

}  // namespace quorate::models::ethereum
