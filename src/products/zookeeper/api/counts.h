// What is counted of requests, for the four-letter words and metrics. Times are in milliseconds, as
// ZooKeeper's are.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/durations.h"

namespace quorate::api::zookeeper {

struct Summary {
  std::uint64_t count = 0;
  double sum = 0;
  double least = 0;
  double most = 0;

  void note(double value) {
    least = count == 0 ? value : std::min(least, value);
    most = std::max(most, value);
    sum += value;
    ++count;
  }
  [[nodiscard]] double average() const { return count == 0 ? 0 : sum / static_cast<double>(count); }
};

struct Sizes {  // of answers
  std::size_t last = 0;
  std::size_t least = 0;
  std::size_t most = 0;

  void note(std::size_t size) {
    least = last == 0 ? size : std::min(least, size);
    most = std::max(most, size);
    last = size;
  }
};

struct Traffic {               // of a connection, or of all
  std::uint64_t received = 0;  // packets
  std::uint64_t sent = 0;
  Summary latency;  // from a request's arrival to its answer
};

// How many watches each change of one kind has fired. The events of one change come in a row.
class Triggers {
 public:
  void note(std::int64_t zxid, std::string_view record);
  [[nodiscard]] Summary all() const;

 private:
  Summary earlier_;
  std::int64_t zxid_ = 0;  // of the last change
  std::size_t record_ = 0;
  std::uint64_t told_ = 0;
};

class Leadership {  // as this server saw it
 public:
  using Clock = std::chrono::steady_clock;

  // `changes`: that the server has applied since it started.
  void note(bool known, bool leads, std::uint64_t changes, Clock::time_point now = Clock::now());
  [[nodiscard]] std::uint64_t led(std::uint64_t changes) const {  // how many of them as the leader
    return led_changes_ + (leads_ ? changes - changes_ : 0);
  }
  [[nodiscard]] Clock::duration age() const { return Clock::now() - since_; }  // of its present role

  std::uint64_t lookings = 1;  // a server starts without a leader
  Summary elections;           // times without one
  Summary won;                 // those that ended with this server

 private:
  bool known_ = false;
  bool leads_ = false;
  Clock::time_point since_ = Clock::now();
  std::uint64_t changes_ = 0;
  std::uint64_t led_changes_ = 0;
};

struct Arrivals {          // of changes at this server
  Summary start;           // until the state had all that the log held
  Summary replay;          // the part of it that applied the log
  Summary replayed;        // changes
  Summary follower_syncs;  // from knowing a leader to having all that it had
  Summary observer_syncs;
  Durations quorum_acks;        // from a request to its commit, as the leader
  Durations commits;            // the same under a leader
  Durations applied;            // from a request until it is applied
  Durations received;           // from a request until its proposal is here, as a follower
  Durations logged;             // from a request until it is durable here, as a voter
  std::uint64_t proposals = 0;  // received as a follower
};

struct Counts {  // of the port
  Traffic traffic;
  Sizes answers;
  Durations reads;
  Durations updates;
  std::uint64_t bytes_received = 0;
  std::uint64_t bytes_sent = 0;
  std::uint64_t rejected = 0;  // connections
  std::uint64_t failed_proofs = 0;
  std::uint64_t opened = 0;  // sessions
  std::uint64_t moved = 0;
  std::uint64_t dropped = 0;  // connections that their clients left without a word
  std::uint64_t closed_without_leader = 0;
  std::uint64_t never_greeted = 0;  // connections that were closed for that
  std::uint64_t plain_local = 0;    // connections without TLS
  std::uint64_t plain_remote = 0;
  std::uint64_t plain_commands = 0;  // at the AdminServer
  std::uint64_t named_right = 0;     // clients that said which ensemble they want
  std::uint64_t named_wrong = 0;
  std::uint64_t named_unchecked = 0;
  std::uint64_t watch_bytes = 0;
  std::array<Triggers, 4> triggers;  // created, deleted, changed, children
  Leadership leadership;
  Arrivals arrivals;

  void note_event(std::int32_t type, std::int64_t zxid, std::string_view record);
  void note_plain(std::string_view host);
  void reset() {  // `srst`
    traffic = {};
    answers = {};
  }
};

}  // namespace quorate::api::zookeeper
