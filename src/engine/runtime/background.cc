#include "runtime/background.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/asio/post.hpp>

namespace quorate::runtime {

void Background::flush(storage::Engine& engine, boost::asio::io_context& reactor, node::Io::Flushed done) {
  ++begun_;
  const double mib = std::max(1.0, static_cast<double>(engine.bytes_unflushed()) / (1U << 20U));
  boost::asio::post(
      flusher_, [this, mib, &reactor, flush = engine.begin_flush(), done = std::move(done)]() mutable {
        const auto begun = std::chrono::steady_clock::now();
        auto flushed = flush();
        const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
        flush = nullptr;  // whoever waits for the flush may want to close the engine's files
        boost::asio::post(context_, [this, mib, took] {
          flush_times_.note(took.count());
          flush_times_a_mib_.note(took.count() / mib);
        });
        boost::asio::post(
            reactor, [done = std::move(done), flushed = std::move(flushed)]() mutable { done(flushed); });
        ++ended_;
        ended_.notify_all();
      });
}

void Background::compact(storage::Engine& engine, boost::asio::io_context& reactor,
                         std::function<void(storage::IoResult<void>)> done) {
  auto compact = [this, &reactor, work = engine.compaction(), done = std::move(done)]() mutable {
    auto compacted = work(cancel_compaction_);
    work = nullptr;
    boost::asio::post(reactor, [done = std::move(done), compacted = std::move(compacted)]() mutable {
      done(std::move(compacted));
    });
  };
  boost::asio::post(flusher_, [this, compact = std::move(compact)]() mutable {  // behind the flush under way
    boost::asio::post(compactor_, std::move(compact));
  });
}

void Background::work(node::Io::Work job, boost::asio::io_context& reactor, node::Io::Work done) {
  std::call_once(hired_, [this] { workers_.emplace(2); });
  boost::asio::post(*workers_, [&reactor, job = std::move(job), done = std::move(done)]() mutable {
    job();
    boost::asio::post(reactor, std::move(done));
  });
}

void Background::await_flushes() {
  const std::uint64_t begun = begun_;
  for (std::uint64_t ended = ended_; ended < begun; ended = ended_) ended_.wait(ended);
}

void Background::stop() {
  cancel_compaction_ = true;
  flusher_.join();
  compactor_.join();
  if (workers_) workers_->join();
}

}  // namespace quorate::runtime
