// How a replica goes about distance (docs/guide/far-apart.md). By default it does nothing of this.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/time.h"

namespace quorate::replica {

struct Far {
  bool sounds = false;  // it measures its links. All that follows needs that
  bool adapts = false;  // time-outs and batches follow the links, and a slow leader hands over

  // The leader goes to the highest priority, and among equals to where writes are fastest. That needs
  // `adapts`, or a region.
  std::string name = {};  // of the node, for people
  std::string region = {};
  std::uint32_t priority = 0;
  static constexpr std::uint32_t pinned = UINT32_MAX;

  // A witness votes and keeps no state (hollow.h). It keeps so much of the log for a member that lacks it.
  bool witness = false;
  std::uint64_t tail_bytes = 64U << 20U;

  // If every member names one, the leader may change to this protocol (chooser.h).
  std::string usual_protocol = {};

  Duration interval = 200ms;  // between two soundings of a link
  Duration longest_patience = 10s;
  Duration remembers = 60s;     // so long after a read by lease, or a stale one, more of them are expected
  Duration settle = 5s;         // so long another leader must be better before it takes over
  Duration choose_after = 60s;  // and another protocol
  // A transfer of a state waits so long for a broken link, and then goes on where it was. Zero: no longer
  // than Config::snapshot_timeout.
  Duration resume_within = {};
};

}  // namespace quorate::replica
