// A leader's rounds of heartbeats, and the linearizable reads that wait for them (Raft thesis §6.4). The
// leader notes an index, and sends a round behind that. When a quorum has answered that round or a later one,
// nobody else led when the index was noted. Reads that come while a round is out share the next one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/ids.h"
#include "core/replicated_log.h"
#include "core/time.h"

namespace quorate::leading {

struct ReadsAsked {                        // of a leader
  std::vector<std::uint64_t> own;          // by its host
  std::map<NodeId, std::uint64_t> others;  // the latest request of each node speaks for its earlier ones

  void add(NodeId from, std::uint64_t id) {  // none: its host
    if (from.none()) return own.push_back(id);
    auto& latest = others[from];
    latest = std::max(latest, id);
  }
  void add(const ReadsAsked& more) {
    own.insert(own.end(), more.own.begin(), more.own.end());
    for (const auto& [node, id] : more.others) add(node, id);
  }
  [[nodiscard]] bool empty() const { return own.empty() && others.empty(); }
};

struct ReadRound {  // ready when a quorum has answered this round or a later one
  std::uint64_t round = 0;
  Index index;
  ReadsAsked reads;
};

class Rounds {
 public:
  void restart() {  // in a new epoch
    latest_ = 0;
    sent_.clear();
  }
  // A round is sent now. With an index it is that of all reads which wait; without one they go on waiting.
  void begin(Instant now, std::optional<Index> read_index) {
    constexpr std::size_t rounds_kept = 1024;
    ++latest_;
    sent_.push_back(now);
    if (sent_.size() > rounds_kept) sent_.pop_front();
    if (read_index && !waiting_.empty())
      confirming_.push_back({latest_, *read_index, std::exchange(waiting_, {})});
  }
  [[nodiscard]] std::uint64_t latest() const { return latest_; }
  // None for a round that is too old to be of use for a lease.
  [[nodiscard]] std::optional<Instant> sent_at(std::uint64_t round) const {
    const std::uint64_t age = latest_ - round;
    if (age >= sent_.size()) return std::nullopt;
    return sent_[sent_.size() - 1 - age];
  }

  void ask(NodeId from, std::uint64_t id) { waiting_.add(from, id); }
  [[nodiscard]] bool reads_wait() const { return !waiting_.empty(); }  // for a round to be sent
  [[nodiscard]] bool reads_out() const { return !confirming_.empty(); }
  [[nodiscard]] std::size_t own_reads() const {
    std::size_t count = waiting_.own.size();
    for (const auto& round : confirming_) count += round.reads.own.size();
    return count;
  }
  // The oldest reads that are ready, where a quorum has answered the round `confirmed`.
  [[nodiscard]] std::optional<ReadRound> take_ready(std::uint64_t confirmed) {
    if (confirming_.empty() || confirming_.front().round > confirmed) return std::nullopt;
    std::optional<ReadRound> ready(std::move(confirming_.front()));
    confirming_.pop_front();
    return ready;
  }
  // The rounds that are out confirm nothing: their reads wait for another.
  void confirm_anew() {
    for (const auto& round : std::exchange(confirming_, {})) waiting_.add(round.reads);
  }
  [[nodiscard]] std::vector<ReadsAsked> take_all() {  // oldest first
    std::vector<ReadsAsked> all;
    for (auto& round : std::exchange(confirming_, {})) all.push_back(std::move(round.reads));
    if (!waiting_.empty()) all.push_back(std::exchange(waiting_, {}));
    return all;
  }

  // For the canonical form of a state.
  [[nodiscard]] const std::deque<Instant>& sent() const { return sent_; }
  [[nodiscard]] const ReadsAsked& waiting() const { return waiting_; }
  [[nodiscard]] const std::deque<ReadRound>& confirming() const { return confirming_; }

 private:
  std::uint64_t latest_ = 0;
  std::deque<Instant> sent_;  // of the rounds that end with the latest
  ReadsAsked waiting_;        // no round was sent since they came
  std::deque<ReadRound> confirming_;
};

// Who answers a round helps no other leader for an election time-out of its own clock, from a moment that is
// not before the round was sent. So there is no other leader until that long after `sent`, the sending of the
// latest round that a quorum answered, less what clocks may differ in speed (Raft thesis §6.4.1). That
// is the configured time-out, never an advised one.
[[nodiscard]] inline Instant end_of_lease(Instant sent, const replicated_log::Settings& settings) {
  constexpr std::int64_t million = 1'000'000;
  if (sent < settings.leases_from) return Instant::min();
  const Duration promised = settings.lease != Duration() ? settings.lease : settings.election_timeout;
  return sent + promised * million / (million + settings.max_clock_drift_ppm);
}

}  // namespace quorate::leading
