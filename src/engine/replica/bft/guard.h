// All that a replica does otherwise while its protocol is a Byzantine one: it believes no single member.
// docs/adr/0013-hosts-among-liars.md tells why.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replica/bft/borrower.h"
#include "replica/bft/lender.h"
#include "replica/bft/motions.h"
#include "replica/bft/standings.h"

namespace quorate::replica {

class Clock;
class Reads;
class Renewal;

class Guard {
 public:
  Guard(Common& common, Runner& runner, Flushes& flushes, Commands& commands, Reads& reads,
        Snapshots& snapshots);
  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;
  ~Guard();

  void begin(const Env& env);  // a generation, of any protocol
  void applied(const Env& env);
  void pump(Env& env);
  [[nodiscard]] bool timer(const Env& env, TimerId id);  // false: it is not the guard's

  // Nodes that are no members have proven no key. All that they may ask is short.
  [[nodiscard]] bool worth_decoding(NodeId from, std::size_t bytes) const {
    return !common_.wary || bytes <= 64 || common_.counts(from) || common_.membership.find(from) != nullptr;
  }
  // False for a frame that asks this node to take its sender's word.
  [[nodiscard]] bool admits(NodeId from, const Frame& frame) const;
  void on_frame(const Env& env, NodeId from, const Standing& frame);
  // Of a generation in which this node should vote before it has the state.
  [[nodiscard]] std::optional<Charter> charter() const;
  void condemn_state(const std::string& why);  // halts; the next start fetches another
  void protocol_lacks(Index state) { lacked_ = state; }
  void cut_log_soon(Env& env);
  // The generation is over. Its log holds the protocol's own entries, which the next one could not replay.
  [[nodiscard]] bool may_leave() const {
    return flushes_.upto() >= common_.state.applied().index && standings_.may_leave();
  }

  [[nodiscard]] Lender& lender() { return lender_; }
  [[nodiscard]] Borrower& borrower() { return borrower_; }
  [[nodiscard]] Clock& clock() { return *clock_; }
  [[nodiscard]] Renewal& renewal() { return *renewal_; }
  [[nodiscard]] Motions& motions() { return motions_; }

 private:
  static constexpr TimerId watch_timer{(3ULL << 62U) + 4};

  void watch(const Env& env);
  void report_keys();
  [[nodiscard]] bool missed_an_end() const;
  void tell_checkpoints(Env& env);

  Common& common_;
  Runner& runner_;
  Flushes& flushes_;
  Commands& commands_;
  Standings standings_;
  Lender lender_;
  Borrower borrower_;
  Motions motions_;
  std::unique_ptr<Clock> clock_;
  std::unique_ptr<Renewal> renewal_;

  std::vector<SnapshotMeta> checkpoints_;  // that the protocol has not heard of
  Index lacked_;                           // the protocol waits for a state that is this far
  unsigned behind_ = 0;                    // looks in a row at which others had ended the generation
  bool end_told_ = false;
  Index keys_reported_at_;
  Index shows_kind_;  // a state from here on shows that the keyspace is Byzantine (repair.h)
  bool repairing_ = false;
};

}  // namespace quorate::replica
