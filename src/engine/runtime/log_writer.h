// Writes the log on a thread of its own. The reactor stages the writes of all keyspaces and hands them over
// once a turn; whatever gathered while a flush was under way goes into the next: group commit. Hand-overs
// carry batches in both directions, since waking a thread costs about as much as writing a small batch; on a
// quiet node with a quick disk the reactor therefore writes small batches itself.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "core/durations.h"
#include "core/entry.h"
#include "core/ids.h"
#include "storage/wal.h"

namespace quorate::runtime {

class LogWriter {
 public:
  using Durable = std::map<KeyspaceId, Ticket>;  // everything up to these tickets

  class Desk;

 private:
  struct Item {
    Desk* desk;
    KeyspaceId keyspace;
    Ticket ticket;
    std::vector<Write> writes;
  };

 public:
  // Where one reactor stages its writes, and hears of them. It lives until the writer has stopped.
  class Desk {
   public:
    Desk(LogWriter& writer, boost::asio::io_context& context,
         std::move_only_function<void(const Durable&)> durable)
        : writer_(writer), context_(context), durable_(std::move(durable)) {}

    std::size_t stage(KeyspaceId keyspace, Ticket ticket, std::vector<Write> writes);  // gives their bytes
    // Once a turn: hands over what was staged, or writes it at once. True if `durable` was called.
    bool submit();
    // Before something that takes long: hands over what was staged, unless it is so little that submit() may
    // write it.
    void hand_over();
    void give();  // all that was staged

   private:
    friend class LogWriter;
    [[nodiscard]] bool write_here();
    void deliver();

    LogWriter& writer_;
    boost::asio::io_context& context_;
    std::move_only_function<void(const Durable&)> durable_;
    std::vector<Item> staged_;
    std::size_t staged_bytes_ = 0;   // of entries
    std::uint64_t staged_ever_ = 0;  // likewise
    Durable done_;                   // with the writer's lock; a delivery is posted unless it is empty
  };

  // `durable` and `failed` run on the io_context. After `failed` nothing is written any more.
  LogWriter(boost::asio::io_context& context, std::unique_ptr<storage::Wal> wal,
            std::move_only_function<void(const Durable&)> durable,
            std::move_only_function<void(const std::string&)> failed);
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // The desk of that io_context.
  [[nodiscard]] Desk& desk() { return desk_; }
  std::size_t stage(KeyspaceId keyspace, Ticket ticket, std::vector<Write> writes) {
    return desk_.stage(keyspace, ticket, std::move(writes));
  }
  bool submit() { return desk_.submit(); }
  void hand_over() { desk_.hand_over(); }

  void stop();  // writes what was submitted, then ends the thread; nothing is reported any more

  [[nodiscard]] std::uint64_t staged_ever() const { return desk_.staged_ever_; }  // bytes of entries
  [[nodiscard]] Durations flush_times() const;
  [[nodiscard]] storage::Wal::Stats log_stats() const;

 private:
  void run();
  [[nodiscard]] std::optional<double> write(const std::vector<Item>& batch);
  void note(double seconds);  // with the lock
  void report(const std::vector<Item>& batch, double seconds);
  void fail(const std::string& reason);

  Desk desk_;
  std::unique_ptr<storage::Wal> wal_;
  std::move_only_function<void(const std::string&)> failed_;
  std::shared_ptr<std::atomic<bool>> alive_ = std::make_shared<std::atomic<bool>>(true);

  mutable std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<Item> submitted_;
  bool waiting_ = false;
  bool lent_ = false;  // a reactor writes the log
  bool broken_ = false;
  bool stopping_ = false;
  Durations times_;
  double recent_seconds_ = 1;  // a moving average of flushes
  storage::Wal::Stats stats_;

  std::thread thread_;
};

}  // namespace quorate::runtime
