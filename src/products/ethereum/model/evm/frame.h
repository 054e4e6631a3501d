// One call while it runs: its stack, its memory and its gas.
#pragma once

#include <string>

#include "ethereum/model/evm/instructions.h"
#include "ethereum/model/evm/machine.h"

namespace quorate::models::ethereum {

class Frame {
 public:
  enum class Stop : std::uint8_t { none, pause, call, end };

  explicit Frame(Machine& machine) : machine_(machine) {}

  void begin(const Call& call, const Code& code, World::Entry& self);
  // Until the pace is spent, the code calls another, or it ends.
  Stop run();
  [[nodiscard]] const Call& callee() const { return callee_; }
  bool resume(Outcome of_callee);  // false: this call ends too
  Outcome finish();

 private:
  // run() does the instructions that need only the stack. These do the others (effects.cc).
  Stop perform(std::uint8_t byte);
  Stop copy_to_memory(std::string_view from);
  Stop store();
  Stop log(std::size_t topics);
  Stop call(std::uint8_t byte);
  Stop create(bool salted);
  Stop self_destruct();
  Stop give_back(Halt halt);

  Stop end(Halt halt) {
    halt_ = halt;
    return Stop::end;
  }
  Stop paid_if(bool paid) { return paid ? Stop::none : end(Halt::out_of_gas); }
  Stop push(const Word& value) {
    *top_++ = value;
    return Stop::none;
  }
  Word pop() { return *--top_; }
  World& world() { return *machine_.world_; }

  // False or null: out of gas.
  [[nodiscard]] bool charge(std::uint64_t gas);
  [[nodiscard]] bool reach(const Word& offset, const Word& size);  // pays for memory, and then takes it
  [[nodiscard]] World::Entry* access(const Word& address, std::uint64_t if_cold = 2500);
  [[nodiscard]] std::string_view span(const Word& offset, const Word& size) const {  // that was reached
    return size ? std::string_view(memory_).substr(offset.low(), size.low()) : std::string_view();
  }

  Machine& machine_;
  const Call* call_ = nullptr;
  const Code* code_ = nullptr;
  World::Entry* self_ = nullptr;
  const char* next_ = nullptr;
  Word* top_ = nullptr;  // behind the last word
  std::int64_t gas_ = 0;
  Halt halt_ = Halt::success;
  std::string memory_;
  std::string returned_;     // by the last callee
  std::string_view output_;  // in the memory: what this call returns, or where its callee's output goes
  Call callee_;
  Word stack_[op::stack_limit];
};

}  // namespace quorate::models::ethereum
