#include "redis/script/fiber.h"

#include <cstdlib>
#include <new>

#include <sys/mman.h>

// They are null unless the program is linked with AddressSanitizer, which must be told of each change of
// stack.
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** fake_stack, const void* bottom, std::size_t size);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* fake_stack, const void** bottom, std::size_t* size);
[[gnu::weak]] void __asan_unpoison_memory_region(const volatile void* address, std::size_t size);
}

namespace quorate::script {
namespace {

// Lua allows 200 nested calls from C, and each may have a buffer of 8 KiB. The libraries bound their own
// recursion. Only the pages that are touched take memory.
constexpr std::size_t stack_bytes = 8U << 20U;
constexpr std::size_t guard_bytes = 64U << 10U;

thread_local Fiber* resumed_fiber = nullptr;  // makecontext() passes no pointers

void begin_switch(void** fake_stack, const void* bottom, std::size_t size) {
  if (__sanitizer_start_switch_fiber != nullptr) __sanitizer_start_switch_fiber(fake_stack, bottom, size);
}

void end_switch(void* fake_stack, const void** bottom, std::size_t* size) {
  if (__sanitizer_finish_switch_fiber != nullptr) __sanitizer_finish_switch_fiber(fake_stack, bottom, size);
}

void forget_frames(char* stack) {
  if (__asan_unpoison_memory_region != nullptr) __asan_unpoison_memory_region(stack, stack_bytes);
}

char* map_stack() {
  void* mapped = ::mmap(nullptr, guard_bytes + stack_bytes, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  if (mapped == MAP_FAILED || ::mprotect(mapped, guard_bytes, PROT_NONE) != 0) throw std::bad_alloc();
  return static_cast<char*>(mapped) + guard_bytes;
}

}  // namespace

Fiber::Fiber() : stack_(map_stack()) {}

Fiber::~Fiber() {
  forget_frames(stack_);
  ::munmap(stack_ - guard_bytes, guard_bytes + stack_bytes);
}

void Fiber::prepare(Function function, void* argument) {
  function_ = function;
  argument_ = argument;
  forget_frames(stack_);
  ::getcontext(&own_);
  own_.uc_stack.ss_sp = stack_;
  own_.uc_stack.ss_size = stack_bytes;
  own_.uc_link = nullptr;
  ::makecontext(&own_, &Fiber::enter, 0);
}

void Fiber::enter() {
  Fiber& self = *resumed_fiber;
  end_switch(self.fake_stack_, &self.caller_stack_, &self.caller_stack_bytes_);
  self.function_(self.argument_);
  std::abort();
}

void Fiber::resume() {
  resumed_fiber = this;
  void* fake_stack = nullptr;
  begin_switch(&fake_stack, stack_, stack_bytes);
  ::swapcontext(&caller_, &own_);
  end_switch(fake_stack, nullptr, nullptr);
}

// The next function takes over the sanitizer's fake stack of one that is never resumed. Else each would leak
// one.
void Fiber::suspend() {
  begin_switch(&fake_stack_, caller_stack_, caller_stack_bytes_);
  ::swapcontext(&own_, &caller_);
  end_switch(fake_stack_, &caller_stack_, &caller_stack_bytes_);
}

}  // namespace quorate::script
