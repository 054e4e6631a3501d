// Work that would keep the reactor from its clients: large reads, large JSON. Done on other threads, one
// piece after the other; what comes of it is taken up on the reactor again.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

namespace quorate::api::etcd {

class Aside {
 public:
  using Piece = std::move_only_function<void()>;
  using Wanted = std::move_only_function<bool()>;
  // Where pieces run; for tests that want to say when.
  using Executor = std::function<void(Piece)>;

  static constexpr std::size_t at_once = 2;

  explicit Aside(boost::asio::io_context& io, Executor elsewhere = {})
      : io_(&io), elsewhere_(std::move(elsewhere)) {}
  // What has not begun is dropped; nobody is told any more.
  ~Aside() {
    if (threads_) threads_->stop();
    threads_.reset();
    *alive_ = false;
  }
  Aside(const Aside&) = delete;
  Aside& operator=(const Aside&) = delete;

  // `done(work())`, with `work` elsewhere and `done` on the reactor.
  // `wanted` is asked on the reactor when it is the work's turn, and maybe before; where it says no, that
  // was all. Any number may wait, since each is a call and calls are bounded.
  // Whatever these hold is copied and destroyed on the reactor only.
  template <class Work, class Done>
  void run(Work work, Done done, Wanted wanted = {}) {
    if (waiting_.size() >= sweep_at_) sweep();
    auto task = std::make_unique<Task<Work, Done>>(std::move(work), std::move(done));
    waiting_.push_back({std::move(wanted), [this, io = io_, alive = alive_, task = std::move(task),
                                            busy = boost::asio::make_work_guard(*io_)]() mutable {
                          task->result.emplace(task->work());
                          boost::asio::post(*io, [this, alive = std::move(alive), task = std::move(task)] {
                            if (!*alive) return;
                            --running_;
                            task->done(std::move(*task->result));
                            if (*alive) begin();
                          });
                        }});
    begin();
  }

 private:
  // Handed from thread to thread by its place alone: what it holds counts its owners for one thread.
  template <class Work, class Done>
  struct Task {
    Task(Work does, Done then) : work(std::move(does)), done(std::move(then)) {}
    Work work;
    Done done;
    std::optional<std::invoke_result_t<Work&>> result;
  };

  struct Waiting {
    Wanted wanted;
    Piece piece;
  };

  // Calls that were cancelled would pile up while the threads are busy.
  void sweep() {
    sweep_at_ = SIZE_MAX;
    for (std::size_t n = waiting_.size(); n > 0 && !waiting_.empty(); --n) {
      Waiting next = std::move(waiting_.front());
      waiting_.pop_front();
      if (!next.wanted || next.wanted()) waiting_.push_back(std::move(next));
    }
    sweep_at_ = std::max(first_sweep, 2 * waiting_.size());
  }

  void begin() {
    if (std::exchange(beginning_, true)) return;  // `wanted` may add work
    while (running_ < at_once && !waiting_.empty()) {
      Waiting next = std::move(waiting_.front());
      waiting_.pop_front();
      if (next.wanted && !next.wanted()) continue;
      ++running_;
      start(std::move(next.piece));
    }
    beginning_ = false;
  }
  void start(Piece piece) {
    if (elsewhere_) return elsewhere_(std::move(piece));
    if (!threads_) threads_ = std::make_unique<boost::asio::thread_pool>(at_once);
    boost::asio::post(*threads_, std::move(piece));
  }

  static constexpr std::size_t first_sweep = 256;

  boost::asio::io_context* io_;
  Executor elsewhere_;
  std::unique_ptr<boost::asio::thread_pool> threads_;  // once they are needed
  std::deque<Waiting> waiting_;
  std::size_t sweep_at_ = first_sweep;
  std::size_t running_ = 0;
  bool beginning_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::api::etcd
