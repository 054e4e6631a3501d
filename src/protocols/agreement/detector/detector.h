// Failure detectors: who is thought to have crashed, from the heartbeats that came. A part of protocols; one
// object is one node's view of the others.
//
// Chandra and Toueg ("Unreliable Failure Detectors for Reliable Distributed Systems", 1996) class them by
// completeness (who crashed is suspected) and accuracy (who lives is not). With heartbeats that arrive within
// some bound which nobody knows, `adaptive` is of class ◇P, and so of ◇S: false suspicions end. `fixed` is so
// only where the time-out is above that bound. `weakened` keeps no more than ◇W promises, and Gossip makes ◇S
// of that (Figure 3 there).
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/accrual.h"
#include "core/ids.h"
#include "core/time.h"

namespace quorate::detector {

enum class Kind : std::uint8_t {
  fixed,     // silent for longer than the time-out
  adaptive,  // and the time-out of a node grows with each false suspicion of it (Figure 10)
  phi,       // silence so long that its chance, by what was seen, is below 10^-threshold (Hayashibara 2004)
};
[[nodiscard]] std::expected<Kind, std::string> parse(std::string_view name);

struct Settings {
  Kind kind = Kind::adaptive;
  bool exponential = false;  // phi takes the gaps to be exponential instead of normal
  Duration interval = 10ms;  // between two heartbeats
  Duration timeout = 40ms;   // at first, and until phi has seen enough
  double threshold = 8;      // of phi
  bool weak = false;         // the protocol may use only `weakened`
};

class Detector {
 public:
  Detector(Settings settings, const std::vector<NodeId>& others, Instant now);

  void heard(NodeId from, Instant now);
  [[nodiscard]] bool suspects(NodeId node, Instant now) const;
  // The suspects that follow `self` in the ring of ids, up to the first trusted node. So in the end exactly
  // one living node reports each crash: weak completeness.
  [[nodiscard]] std::vector<NodeId> weakened(NodeId self, Instant now) const;
  // How sure it is, on phi's scale: -log10 of the chance that a living node is silent for so long.
  [[nodiscard]] double phi(NodeId node, Instant now) const;
  [[nodiscard]] std::uint64_t mistakes() const { return mistakes_; }  // suspicions that ended

 private:
  struct View {
    Instant last;  // heartbeat
    Duration timeout{};
    Accrual gaps{200};  // between heartbeats
  };
  [[nodiscard]] bool suspects(const View& view, Instant now) const;
  [[nodiscard]] double phi(const View& view, Instant now) const;

  Settings settings_;
  std::map<NodeId, View> views_;
  std::uint64_t mistakes_ = 0;
};

// Chandra and Toueg's reduction of weak completeness to strong completeness: each node tells all whom its own
// detector suspects; who is told takes them over, but for the teller, who lives.
class Gossip {
 public:
  void told(NodeId from, const std::vector<NodeId>& suspected) {
    suspected_.insert(suspected.begin(), suspected.end());
    suspected_.erase(from);
  }
  [[nodiscard]] bool suspects(NodeId node) const { return suspected_.contains(node); }

 private:
  std::set<NodeId> suspected_;
};

}  // namespace quorate::detector
