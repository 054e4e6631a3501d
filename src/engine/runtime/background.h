// Work on states that is too slow for the reactor. Each `done` runs on the reactor that is named with it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>

#include "core/durations.h"
#include "node/io.h"
#include "storage/engine.h"

namespace quorate::runtime {

class Background {
 public:
  explicit Background(boost::asio::io_context& context) : context_(context) {}

  void flush(storage::Engine& engine, boost::asio::io_context& reactor, node::Io::Flushed done);
  void await_flushes();  // that have begun by now
  void compact(storage::Engine& engine, boost::asio::io_context& reactor,
               std::function<void(storage::IoResult<void>)> done);
  void work(node::Io::Work job, boost::asio::io_context& reactor, node::Io::Work done);
  void stop();  // waits for flushes, and ends compactions early

  [[nodiscard]] const Durations& flush_times() const { return flush_times_; }
  [[nodiscard]] const Durations& flush_times_a_mib() const { return flush_times_a_mib_; }

 private:
  boost::asio::io_context& context_;     // keeps the times
  std::atomic<std::uint64_t> begun_{0};  // flushes
  std::atomic<std::uint64_t> ended_{0};
  Durations flush_times_;
  Durations flush_times_a_mib_;
  std::atomic<bool> cancel_compaction_{false};
  boost::asio::thread_pool flusher_{1};
  boost::asio::thread_pool compactor_{1};  // apart, because a compaction takes far longer
  std::once_flag hired_;
  std::optional<boost::asio::thread_pool> workers_;  // most nodes never need them
};

}  // namespace quorate::runtime
