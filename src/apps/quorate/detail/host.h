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

// A promise that is always kept: a node that stops drops its queue, and those requests end as `stopped`.
template <class T>
class Reply {
 public:
  Reply() = default;
  Reply(Reply&&) noexcept = default;
  ~Reply() {
    if (promise_) fail(replica::Failure::stopping);
  }

  [[nodiscard]] std::future<Result<T>> future() { return promise_->get_future(); }
  void set(Result<T> result) { std::exchange(promise_, nullptr)->set_value(std::move(result)); }
  void fail(replica::Failure failure) { set(std::unexpected(error_of(failure))); }

 private:
  std::unique_ptr<std::promise<Result<T>>> promise_ = std::make_unique<std::promise<Result<T>>>();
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
    const std::lock_guard lock(mutex_);
    if (const auto refusal = refuses()) {
      reply.set(std::unexpected(*refusal));
    } else {
      node_->post([work = std::move(work), reply = std::move(reply)]() mutable { work(std::move(reply)); });
    }
    return future;
  }

 private:
  [[nodiscard]] bool is_own_thread() const;            // with the lock
  [[nodiscard]] std::optional<Error> refuses() const;  // likewise
  void run(std::move_only_function<void()> before_its_end);

  std::optional<boost::asio::io_context> context_{std::in_place, 1};
  std::mutex mutex_;  // guards node_ and reason_
  std::unique_ptr<runtime::Node> node_;
  std::string reason_;
  std::mutex joining_;
  std::thread thread_;
};

}  // namespace quorate::embedding
