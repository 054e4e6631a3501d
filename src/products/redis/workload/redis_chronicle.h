// Follows the committed commands of Redis's model with a model of its own, and holds that to promises which
// it keeps books on: no key expires early or late, EXEC runs exactly if its key was not written, and a set
// has what was put into it.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "redis/model/test_support.h"
#include "sim/kernel/clock.h"

namespace quorate::sim {

class RedisChronicle {
 public:
  // The database of each kind of command.
  static constexpr std::uint8_t expiring = 1;  // SET key v PX ms, PERSIST key
  static constexpr std::uint8_t watched = 2;  // SET and DEL, alone or in a transaction that watches their key
  static constexpr std::uint8_t sets = 3;     // SADD, SREM, DEL, FLUSHDB

  using Fail = std::function<void(const char* property, std::string what)>;
  explicit RedisChronicle(Fail fail) : fail_(std::move(fail)) {}

  // Each batch has one request. The seed of a transaction is the index at which WATCH was answered.
  void committed(const Bytes& command, Index index, Moment now, std::optional<Duration> agreed,
                 std::int64_t drift_ppm);
  [[nodiscard]] bool had_result(const Bytes& command, const Bytes& result) const {
    return results_.contains({command, result});
  }

 private:
  struct Life {
    Duration length{};
    Moment set{};
    std::uint64_t starts_with = 0;  // a tick
    std::optional<Duration> started = {};
  };
  struct Time {
    Duration log_time{};
    std::uint64_t ticks = 0;
    models::ClockReading last_tick;
  };

  void book_life(models::redis::Words words, Moment now);
  void book_watched(const models::redis::Batch& batch, const Bytes& reply, Index index);
  void book_set(models::redis::Words words);
  void judge_lives(Moment now, std::int64_t drift_ppm);

  Fail fail_;
  models::redis::TestModel redis_;
  std::set<std::pair<Bytes, Bytes>> results_;
  Time time_;
  std::map<std::string, Life> lives_;
  std::map<std::string, Index> written_;
  std::set<std::string> present_;  // of the watched keys
  std::map<std::string, std::set<std::string>> members_;
};

}  // namespace quorate::sim
