// The runtime's node, and the thread that turns it for a program.
#pragma once

#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "quorate/node.h"
#include "runtime/node.h"

namespace quorate::embedding {

[[nodiscard]] Error error_of(replica::Failure failure);
[[nodiscard]] std::unexpected<Error> invalid(std::string message);
[[nodiscard]] std::optional<Error> too_large(const std::string& command);

// Runs a callback of the program. An exception is logged, since it must not unwind through the node.
void call_program(const char* what, const std::function<void()>& callback);

// Delivers the result of a request exactly once. A node that stops drops its queue, and those requests end as
// `stopped`.
template <class T>
class Reply {
 public:
  Reply() = default;  // future() must be called next
  explicit Reply(Completion<T> done) : done_(std::move(done)) {}
  Reply(Reply&& other) noexcept : done_(std::exchange(other.done_, nullptr)) {}
  ~Reply() { fail(replica::Failure::stopping); }

  [[nodiscard]] std::future<Result<T>> future() {
    std::promise<Result<T>> promise;
    auto future = promise.get_future();
    done_ = [promise = std::move(promise)](Result<T> result) mutable {
      promise.set_value(std::move(result));
    };
    return future;
  }
  void set(Result<T> result) {
    if (auto done = std::exchange(done_, nullptr))
      call_program("a completion", [&] { done(std::move(result)); });
  }
  void fail(replica::Failure failure) {
    if (done_) set(std::unexpected(error_of(failure)));
  }

 private:
  Completion<T> done_;
};

class Host {
 public:
  Host() = default;
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;
  ~Host() { stop(); }

  [[nodiscard]] Result<runtime::Node*> open(runtime::DataDirectory directory, runtime::NodeConfig config);
  void start(std::move_only_function<void()> before_its_end = nullptr);  // which runs on the node's thread
  void stop();

  // Runs `work(reply)` on the node's thread.
  template <class T, class Work>
  std::future<Result<T>> submit(Work work) {
    Reply<T> reply;
    auto future = reply.future();
    if (may_block()) {
      post(std::move(work), std::move(reply));
    } else {
      reply.set(invalid("a state machine must not call its own node"));
    }
    return future;
  }

  // The same for a caller that does not wait for the result, and so may be on the node's thread.
  template <class T, class Work>
  void post(Work work, Reply<T> reply) {
    std::unique_lock lock(mutex_);
    if (node_) {
      return node_->post(
          [work = std::move(work), reply = std::move(reply)]() mutable { work(std::move(reply)); });
    }
    Error stopped{Error::Code::stopped, "the node has stopped: " + reason_};
    lock.unlock();  // the completion may make another call
    reply.set(std::unexpected(std::move(stopped)));
  }

 private:
  [[nodiscard]] bool may_block();
  [[nodiscard]] bool is_own_thread() const;  // the caller holds the lock
  void run(std::move_only_function<void()> before_its_end);

  std::optional<boost::asio::io_context> context_{std::in_place, 1};
  std::mutex mutex_;  // guards node_ and reason_
  std::unique_ptr<runtime::Node> node_;
  std::string reason_;
  std::mutex joining_;
  std::thread thread_;
};

}  // namespace quorate::embedding
