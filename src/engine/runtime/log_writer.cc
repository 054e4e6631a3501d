#include "runtime/log_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/asio/post.hpp>

#include "node/io.h"
#include "runtime/time_slice.h"

namespace quorate::runtime {

namespace {

// A batch up to here is written by the reactor, if flushes took no longer than this of late: the reactor
// waits for it, and with it everything else.
constexpr std::size_t small_bytes = 4096;
constexpr double quick_seconds = 0.001;

}  // namespace

LogWriter::LogWriter(boost::asio::io_context& context, std::unique_ptr<storage::Wal> wal,
                     std::move_only_function<void(const Durable&)> durable,
                     std::move_only_function<void(const std::string&)> failed)
    : desk_(*this, context, std::move(durable)), wal_(std::move(wal)), failed_(std::move(failed)) {
  stats_ = wal_->stats();
  thread_ = std::thread([this] { run(); });
}

LogWriter::~LogWriter() { stop(); }

std::size_t LogWriter::Desk::stage(KeyspaceId keyspace, Ticket ticket, std::vector<Write> writes) {
  const std::size_t bytes = node::entry_bytes(writes);
  staged_bytes_ += bytes;
  staged_ever_ += bytes;
  staged_.push_back({this, keyspace, ticket, std::move(writes)});
  return bytes;
}

bool LogWriter::Desk::submit() {
  if (staged_.empty()) return false;
  if (staged_bytes_ <= small_bytes && write_here()) return true;
  give();
  return false;
}

void LogWriter::Desk::hand_over() {
  if (staged_bytes_ > small_bytes) give();
}

void LogWriter::Desk::give() {
  staged_bytes_ = 0;
  bool wake = false;
  {
    const std::lock_guard lock(writer_.mutex_);
    if (writer_.submitted_.empty()) {
      writer_.submitted_.swap(staged_);
    } else {
      std::ranges::move(staged_, std::back_inserter(writer_.submitted_));
    }
    wake = writer_.waiting_ && !writer_.lent_;
  }
  staged_.clear();
  if (wake) writer_.wake_.notify_one();
}

// While the thread waits it does not touch the log, and while the log is lent it does not stop waiting.
bool LogWriter::Desk::write_here() {
  std::unique_lock lock(writer_.mutex_);
  const bool idle = writer_.waiting_ && !writer_.lent_ && writer_.submitted_.empty() && done_.empty();
  if (!idle || writer_.stopping_ || writer_.broken_ || writer_.recent_seconds_ > quick_seconds) return false;
  writer_.lent_ = true;
  lock.unlock();
  staged_bytes_ = 0;
  const std::vector<Item> batch = std::exchange(staged_, {});
  const auto seconds = writer_.write(batch);
  lock.lock();
  writer_.lent_ = false;
  writer_.broken_ = !seconds;
  if (seconds) writer_.note(*seconds);
  const bool wanted = !writer_.submitted_.empty() || writer_.stopping_;
  lock.unlock();
  if (wanted) writer_.wake_.notify_one();
  if (!seconds) return false;
  Durable durable;
  for (const auto& item : batch) durable[item.keyspace] = item.ticket;
  durable_(durable);
  return true;
}

void LogWriter::stop() {
  alive_->store(false);
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void LogWriter::run() {
  prefer_short_turns();
  std::vector<Item> batch;
  while (true) {
    {
      std::unique_lock lock(mutex_);
      waiting_ = true;
      wake_.wait(lock, [this] { return !lent_ && (stopping_ || !submitted_.empty()); });
      waiting_ = false;
      if (submitted_.empty() || broken_) return;
      batch.clear();
      batch.swap(submitted_);
    }
    const auto seconds = write(batch);
    if (!seconds) return;
    report(batch, *seconds);
  }
}

// How long it took.
std::optional<double> LogWriter::write(const std::vector<Item>& batch) {
  const auto begun = std::chrono::steady_clock::now();
  for (const auto& item : batch) wal_->append(item.keyspace, item.writes);
  auto synced = wal_->sync();
  if (!synced) {
    const bool full = synced.error().kind == storage::IoErrorKind::full;
    fail("the log could not be written: " + synced.error().what +
         (full ? ". The disk is full: make room and start the node again; nothing acknowledged is lost"
               : ". Nothing after the last acknowledged write is trusted; check the disk and start the node "
                 "again"));
    return std::nullopt;
  }
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count();
}

void LogWriter::note(double seconds) {
  times_.note(seconds);
  recent_seconds_ += (seconds - recent_seconds_) / 8;
  stats_ = wal_->stats();
}

void LogWriter::report(const std::vector<Item>& batch, double seconds) {
  std::vector<Desk*> to_tell;
  {
    const std::lock_guard lock(mutex_);
    note(seconds);
    for (const auto& item : batch) {
      if (item.desk->done_.empty()) to_tell.push_back(item.desk);
      item.desk->done_[item.keyspace] = item.ticket;
    }
  }
  for (Desk* desk : to_tell) {
    boost::asio::post(desk->context_, [desk, alive = alive_] {
      if (alive->load()) desk->deliver();
    });
  }
}

void LogWriter::Desk::deliver() {
  Durable done;
  {
    const std::lock_guard lock(writer_.mutex_);
    done.swap(done_);
  }
  durable_(done);
}

void LogWriter::fail(const std::string& reason) {
  boost::asio::post(desk_.context_, [this, alive = alive_, reason] {
    if (alive->load()) failed_(reason);
  });
}

Durations LogWriter::flush_times() const {
  const std::lock_guard lock(mutex_);
  return times_;
}

storage::Wal::Stats LogWriter::log_stats() const {
  const std::lock_guard lock(mutex_);
  return stats_;
}

}  // namespace quorate::runtime
