// What one node has learnt by asking all others. It needs links, and no quorum.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "dashboard/dev_wire.h"
#include "dashboard/report.h"

namespace quorate::dashboard {

struct Known {  // a node, whether it answers or not
  std::string name{};
  std::string zone{};
  std::string duty{};  // "draining" or "leaving"; empty: neither
};

struct Answer {
  Report report{};
  Duration ahead{};  // its clock, of the asker's. Only what the round trip can not explain
};

struct Survey {
  NodeId self{};
  WallTime at{};
  Span span = Span::minutes;
  std::map<NodeId, Known> nodes{};
  std::map<NodeId, Answer> answers{};  // the asker's own is among them
  std::vector<Replica> placed{};       // the keyspaces of the pool, in case none of their nodes answers
  DevState dev{};                      // empty outside of `quorate dev`
};

// The least offset of a clock that showed `told` at some moment between `asked` and `answered`.
[[nodiscard]] inline Duration clock_ahead(WallTime asked, WallTime told, WallTime answered) {
  return told < asked ? told - asked : told > answered ? told - answered : Duration();
}

}  // namespace quorate::dashboard
