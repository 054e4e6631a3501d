// Work that waits for other groups, as coroutines on one thread. A coroutine begins at once, and goes on
// whether or not anybody awaits its future. Where a promise is dropped, whoever waits for it is destroyed:
// that is how all work ends with its host.
//
// g++ 12 destroys a braced temporary twice if it stands in a co_await expression. Give it a name first.
#pragma once

#include <coroutine>
#include <exception>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace quorate::shard {

struct Nothing {};

template <class T>
struct Slot {
  std::optional<T> value;
  std::coroutine_handle<> waiter;
  bool over = false;
};

template <class T>
class Future;

template <class T>
class Promise {
 public:
  Promise() = default;
  Promise(Promise&&) noexcept = default;
  Promise& operator=(Promise&& other) noexcept {
    slot_.swap(other.slot_);
    return *this;
  }
  ~Promise() { end(); }

  [[nodiscard]] Future<T> future() const { return Future<T>(slot_); }
  void keep(T value) { slot_->value.emplace(std::move(value)); }  // it is told when this is destroyed
  void operator()(T value) {
    keep(std::move(value));
    end();
  }

 private:
  void end() {
    const auto slot = std::exchange(slot_, nullptr);
    if (!slot) return;
    slot->over = true;
    if (const auto waiter = std::exchange(slot->waiter, nullptr))
      slot->value ? waiter.resume() : waiter.destroy();
  }

  std::shared_ptr<Slot<T>> slot_ = std::make_shared<Slot<T>>();
};

template <class T>
class Future {
 public:
  struct promise_type {
    promise_type() {}  // no aggregate: it must not be made of the coroutine's arguments
    Future get_return_object() { return promise.future(); }
    [[nodiscard]] std::suspend_never initial_suspend() const noexcept { return {}; }
    [[nodiscard]] std::suspend_never final_suspend() const noexcept { return {}; }
    void return_value(T value) { promise.keep(std::move(value)); }
    [[noreturn]] void unhandled_exception() const noexcept { std::terminate(); }
    Promise<T> promise;
  };

  explicit Future(std::shared_ptr<Slot<T>> slot) : slot_(std::move(slot)) {}

  [[nodiscard]] bool await_ready() const noexcept { return slot_->over && slot_->value; }
  void await_suspend(std::coroutine_handle<> waiter) const noexcept {
    slot_->over ? waiter.destroy() : void(slot_->waiter = waiter);
  }
  T await_resume() { return std::move(*slot_->value); }

 private:
  std::shared_ptr<Slot<T>> slot_;
};

template <class T>
Future<std::vector<T>> all_of(std::vector<Future<T>> futures) {
  std::vector<T> values;
  for (Future<T>& future : futures) {
    T value = co_await future;
    values.push_back(std::move(value));
  }
  co_return values;
}

template <class T, class Done>
Future<Nothing> then(Future<T> future, Done done) {
  T value = co_await future;
  done(std::move(value));
  co_return Nothing();
}

}  // namespace quorate::shard
