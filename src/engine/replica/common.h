// What the parts of a replica have in common: its state, where it stands among the others, and its ways out.
// Whatever else a part knows is its own.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/codec.h"
#include "models/model.h"
#include "quorum/quorum.h"
#include "replica/far/packing.h"
#include "replica/host.h"
#include "replica/lineage.h"
#include "replica/messages.h"
#include "replica/state.h"
#include "storage/engine.h"

namespace quorate::replica {

struct Common {
  // A protocol's own timers stay below 2^56.
  static constexpr TimerId tick_timer{(3ULL << 62U) + 1};

  Common(Config settings, Host& its_host, storage::EngineHome& home, std::unique_ptr<storage::Engine> live,
         std::unique_ptr<models::Model> model)
      : config(std::move(settings)), host(its_host), state(home, std::move(live), std::move(model)) {
    state.keep_recent(config.recent_bytes);
    state.tell_outcomes_by(config.verifiable.outcome);
    committed = state.applied().index;
    membership = state.applied().membership;
  }

  [[nodiscard]] bool leads() const { return leader == config.self; }
  [[nodiscard]] bool generation_is_over() const { return state.generation().number > lineage.now().number; }
  [[nodiscard]] std::uint64_t new_id() { return ++last_id; }  // of proposals, barriers and changes

  // Where members may lie: the nodes whose word counts, how many of the others say something, and whether an
  // honest one must be among these.
  [[nodiscard]] std::vector<NodeId> counting() const {
    return membership.members.empty() ? config.signing.sponsors : membership.voters();
  }
  [[nodiscard]] bool counts(NodeId node) const { return std::ranges::count(counting(), node) != 0; }
  [[nodiscard]] std::size_t counted(const auto& says) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(counting(), [&](NodeId node) { return node != config.self && says(node); }));
  }
  [[nodiscard]] bool one_honest(const auto& says) const {
    return counted(says) > quorum::byzantine_faults(counting().size());
  }

  void send(NodeId to, const Frame& frame) {
    Bytes encoded = codec::encode(frame);
    host.send(to, narrow.contains(to) ? packed(std::move(encoded)) : std::move(encoded));
  }
  // A configured size, or less where a link is narrow.
  [[nodiscard]] std::size_t fitting(std::size_t bytes) const { return std::min(bytes, narrow_batch_bytes); }
  [[nodiscard]] Duration transfer_patience() const {
    return std::max(config.snapshot_timeout, config.far.resume_within);
  }
  void halt(const std::string& reason) {
    if (std::exchange(halted, true)) return;
    host.halt(reason);
  }
  // There is something to be looked after when time has passed.
  void arm_tick(const Env& env) {
    if (std::exchange(ticking, true)) return;
    host.set_timer(tick_timer, env.now + config.retry_interval);
  }

  const Config config;
  Host& host;
  State state;
  Lineage lineage;
  bool halted = false;  // or closed
  bool ticking = false;
  bool wary = false;  // no single member is believed (bft/guard.h)
  std::uint64_t last_id = 0;
  std::uint64_t leaf = 0;  // of the command whose `done` is being called (State::Executed)
  Index may_end_at;        // the end of the log when this leader last proposed a Succession

  // As its protocol told last.
  NodeId leader;
  Epoch epoch;
  Index committed;
  Membership membership;
  Index membership_index;  // of its entry; none for the initial one
  bool changing = false;   // it is not final yet
  bool rejoining = false;  // its log was damaged, and it does not have everything again

  // As the soundings have shown (far/soundings.h).
  std::set<NodeId> witnesses;
  std::set<NodeId> narrow;  // the links to these are
  std::size_t narrow_batch_bytes = SIZE_MAX;
  struct Timed {  // one write to the log that is under way
    Ticket ticket = {};
    Instant since = {};
  } timed;
};

}  // namespace quorate::replica
