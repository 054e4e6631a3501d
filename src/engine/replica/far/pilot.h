// The part of a replica that deals with distance. It sends the soundings, and gives what they show to the
// parts that act on it. Under a Byzantine protocol it rests, since any member could lie about its links.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "replica/common.h"
#include "replica/far/chooser.h"
#include "replica/far/pacer.h"
#include "replica/far/placer.h"
#include "replica/far/soundings.h"
#include "replica/far/tail.h"
#include "replica/far/vouches.h"
#include "replica/flushes.h"
#include "replica/reads.h"
#include "replica/runner.h"
#include "replica/snapshots.h"

namespace quorate::replica {

class Pilot {
 public:
  using ChangeProtocol = std::function<void(Env&, const std::string&)>;
  Pilot(Common& common, Runner& runner, Flushes& flushes, Reads& reads, Snapshots& snapshots,
        ChangeProtocol change_protocol);

  void start(Env& env);
  [[nodiscard]] bool timer(Env& env, TimerId id);  // false: it is none of its own
  void pump(Env& env);
  void link_lost(const Env& env) { pacer_.link_lost(env); }
  [[nodiscard]] bool gathers(const Env& env) { return pacer_.gathers(env); }

  void on_frame(Env& env, NodeId from, Sounding&& sounding);
  void on_frame(const Env& env, NodeId from, const Ballast& ballast) { soundings_.take(env, from, ballast); }
  void on_frame(const Env& env, const Vouch& vouch) { vouches_.on_frame(env, vouch); }

  // What happens at this node.
  void written() { ++written_; }
  void persisted(const Env& env, Ticket upto);
  void committed(const Entry& entry);
  void durable(Env& env, SnapshotMeta state);  // the log may be cut behind it
  void pressed(Env& env);                      // the node needs the room that this log takes
  void reads_by_lease(const Env& env) { leases_until_ = env.now + common_.config.far.remembers; }
  void read_stale(const Env& env, Duration stale, ReadDone done);

  // A change of protocol ends a witness's tail, so no full member may need it.
  [[nodiscard]] bool needs_tail(Instant now) const;
  [[nodiscard]] Chart chart(Instant now) const;

 private:
  static constexpr TimerId tick_timer{(3ULL << 62U) + 32};

  [[nodiscard]] bool active() const { return common_.config.far.sounds && !common_.lineage.byzantine(); }
  [[nodiscard]] Station station(Instant now) const;
  void tick(Env& env);
  void sound(const Env& env, NodeId only = {});
  void lead(Env& env);
  void cut_tail(Env& env);
  void reach_tails();

  Common& common_;
  Flushes& flushes_;
  Snapshots& snapshots_;
  ChangeProtocol change_protocol_;
  Soundings soundings_;
  Pacer pacer_;
  Placer placer_;
  Chooser chooser_;
  Vouches vouches_;
  Tail tail_;
  Index wanted_cut_;  // of a witness that is pressed
  Instant wanted_since_;
  Index given_up_;  // its tail in front of this, whoever lacks it
  static constexpr std::size_t writes_timed = 5;
  Latest disk_{writes_timed};
  std::size_t timed_in_a_row_ = 0;  // writes of the log, without a long pause
  Instant timed_until_ = Instant::min();
  std::uint64_t written_ = 0;                // since the last tick
  std::uint64_t writes_ = 0;                 // as Station has them
  bool saw_large_ = false;                   // an entry, since the last tick
  Instant burdened_until_ = Instant::min();  // large entries slow whoever leads, whatever its disk is
  Instant leases_until_ = Instant::min();
  Instant vouches_until_ = Instant::min();
};

}  // namespace quorate::replica
