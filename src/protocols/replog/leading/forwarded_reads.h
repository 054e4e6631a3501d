// Linearizable reads at a follower, which asks its leader for their index (Raft thesis §6.4). One request is
// out at a time. It speaks for all reads that wait, also for those of earlier requests without an answer.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/replicated_log.h"
#include "core/time.h"

namespace quorate::leading {

struct ForwardedReads {
  using Mode = replicated_log::ReadMode;
  using Ids = std::vector<std::uint64_t>;
  struct Read {
    std::uint64_t id = 0;
    Mode mode = Mode::quorum;
    std::uint64_t first_request = 0;  // that was sent for it; 0: none yet
    Instant deadline;
  };
  std::vector<Read> reads;
  std::uint64_t request = 0;  // the latest
  bool outstanding = false;   // it has no answer

  void add(const replicated_log::ReadBarrier& read, Instant now, const replicated_log::Settings& settings) {
    // Far apart, the way to the leader and its own round may take longer than a follower's patience.
    const Duration ways = settings.lease != Duration() ? 3 * settings.round_trip : Duration();
    reads.push_back({read.id, read.mode, 0, now + 2 * settings.election_timeout + ways});
  }
  [[nodiscard]] bool due() const { return !outstanding && !reads.empty(); }  // a request is
  [[nodiscard]] static Duration retry(const replicated_log::Settings& settings) {
    return std::max(settings.heartbeat, 2 * settings.round_trip);
  }

  // The next request is sent. Gives its mode: a lease only where that is enough for each read.
  [[nodiscard]] Mode send() {
    auto mode = Mode::lease;
    ++request;
    for (auto& read : reads) {
      if (read.first_request == 0) read.first_request = request;
      if (read.mode == Mode::quorum) mode = read.mode;
    }
    outstanding = true;
    return mode;
  }
  [[nodiscard]] bool was_sent(std::uint64_t id) const { return id != 0 && id <= request; }

  // Each of these takes reads away, and gives their ids.
  // The answer to a request is fresh enough for every read that had come when the request was first sent.
  [[nodiscard]] Ids answered(std::uint64_t id) {
    if (id == request) outstanding = false;
    return take([id](const Read& read) { return read.first_request != 0 && read.first_request <= id; });
  }
  [[nodiscard]] Ids overdue(Instant now) {
    Ids late = take([now](const Read& read) { return now >= read.deadline; });
    if (reads.empty()) outstanding = false;
    return late;
  }
  [[nodiscard]] Ids all() {
    outstanding = false;
    return take([](const Read&) { return true; });
  }

 private:
  template <class Which>
  Ids take(Which which) {
    Ids ids;
    std::erase_if(reads, [&](const Read& read) {
      if (which(read)) ids.push_back(read.id);
      return which(read);
    });
    return ids;
  }
};

}  // namespace quorate::leading
