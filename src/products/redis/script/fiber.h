// A function on a stack of its own, which may be suspended at any depth. Lua 5.1's coroutines can not yield
// from within pcall, a metamethod or a library function.
#pragma once

#include <cstddef>

#include <ucontext.h>

namespace quorate::script {

class Fiber {
 public:
  using Function = void (*)(void* argument);

  Fiber();  // throws std::bad_alloc
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // A function that was suspended is forgotten, and its destructors never run. The new one must not return.
  void prepare(Function function, void* argument);
  void resume();
  void suspend();  // from within

 private:
  static void enter();

  char* stack_;
  ucontext_t own_{};
  ucontext_t caller_{};
  Function function_ = nullptr;
  void* argument_ = nullptr;
  // For AddressSanitizer.
  void* fake_stack_ = nullptr;
  const void* caller_stack_ = nullptr;
  std::size_t caller_stack_bytes_ = 0;
};

}  // namespace quorate::script
