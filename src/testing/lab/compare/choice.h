// Which protocol suits a need: who can not do what is wanted is out, and of the others the best measured one
// is first.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lab/compare/row.h"

namespace quorate::lab {

enum class Want : std::uint8_t {
  order,   // all nodes do the same, in the same order: a database, a configuration
  value,   // agree once, on one thing
  commit,  // parts of one transaction at several nodes happen, or none does
  news,    // copies may differ for a while
};

struct Need {
  Want want = Want::order;
  bool liars = false;
  Duration latency = 1ms;   // between nodes
  std::uint32_t nodes = 3;  // that take part
  std::uint32_t seeds = Terms().seeds;
};

struct Candidate {
  Row row;
  std::uint32_t place = 0;  // from 1; protocols that tie have the same
};
struct Choice {
  std::vector<Candidate>
      candidates;  // the best first, and ties in the order of protocols(); none: nothing will do
  std::vector<std::string> out;  // who is out, and why
  std::uint32_t voters = 0;      // as many of the nodes decide
};

// The server's first protocol that bears the faults of `need`, and the members to run it with.
struct Cluster {
  Entry protocol;
  std::uint32_t members = 0;
};
[[nodiscard]] Cluster usual_cluster(Need need);

[[nodiscard]] Choice choose(const Need& need);

}  // namespace quorate::lab
