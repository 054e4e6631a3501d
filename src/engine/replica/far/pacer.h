// Advises a replica's protocol (docs/adr/0029-time-outs-follow-soundings.md): of its time-outs, of leases
// that nobody needs, of a leader that is gone, and of when to stand for election.
#pragma once

#include <cstdint>
#include <functional>

#include "core/advice.h"
#include "replica/common.h"
#include "replica/far/pace.h"
#include "replica/far/soundings.h"
#include "replica/runner.h"

namespace quorate::replica {

class Pacer {
 public:
  static constexpr TimerId stand_timer{(3ULL << 62U) + 33};
  static constexpr TimerId gather_timer{(3ULL << 62U) + 34};
  static constexpr TimerId lost_timer{(3ULL << 62U) + 35};

  Pacer(Common& common, Runner& runner, const Soundings& soundings, std::function<Chart(Instant)> chart)
      : common_(common), runner_(runner), soundings_(soundings), chart_(std::move(chart)) {}

  void tick(Env& env, Duration own_disk, bool leases_wanted);
  // Looks whether the leader has changed. True if this node has resigned, which all are to hear at once.
  [[nodiscard]] bool pump(Env& env);
  [[nodiscard]] bool timer(Env& env, TimerId id);
  void link_lost(const Env& env);  // to the leader

  void tell(Sounding& sounding, Instant now) const;
  void heard(Env& env, NodeId from, const Sounding& sounding);

  [[nodiscard]] bool gathers(const Env& env);                  // what is to be proposed waits for more
  [[nodiscard]] const Tempo& tempo() const { return tempo_; }  // zero where it takes no advice

 private:
  struct Reign {
    std::uint64_t generation = 0;
    NodeId leader = {};
    Epoch epoch = {};
    friend bool operator==(const Reign&, const Reign&) = default;
  };
  [[nodiscard]] Reign reign() const { return {common_.lineage.now().number, common_.leader, common_.epoch}; }
  [[nodiscard]] Surroundings surroundings(Instant now) const;
  void advise(Env& env, Advice advice = {});
  void leader_is_gone(Env& env, Duration wait);
  void begin_standing(const Env& env, Duration wait);
  void stand(Env& env);
  void name_heirs(Instant now);
  [[nodiscard]] std::size_t rank() const;  // among the heirs; behind them if it is none
  [[nodiscard]] Duration step() const { return 2 * tempo_.round_trip; }

  Common& common_;
  Runner& runner_;
  const Soundings& soundings_;
  std::function<Chart(Instant)> chart_;
  Duration own_disk_{};
  Tempo tempo_;
  Reign seen_;
  std::vector<NodeId> heirs_;

  // Of a leader.
  Instant leases_from_ = Instant::min();
  Reign heeded_;  // in which the protocol has heard of that
  Reign resigned_;
  Instant next_batch_ = Instant::min();
  bool gathering_ = false;

  // Of a follower.
  Reign waived_;
  Instant waived_until_ = Instant::min();
  Reign lost_;
  Reign gone_;
  unsigned stands_left_ = 0;
};

}  // namespace quorate::replica
