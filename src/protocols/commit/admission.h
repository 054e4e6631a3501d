// Which transactions a node takes on. What it must remember is bounded so, however long others are away.
#pragma once

#include <cstddef>
#include <set>

#include "core/atomic_commit.h"

namespace quorate::commit {

// That a node leads, and that it has a part in. One more is aborted.
inline constexpr std::size_t most_open = 4096;

// A node votes once for a transaction, so it can not have two parts of one.
[[nodiscard]] inline bool admits(const atomic_commit::Begin& begin, std::size_t open) {
  std::set<NodeId> nodes;
  for (const atomic_commit::Part& part : begin.parts) nodes.insert(part.node);
  return open < most_open && nodes.size() == begin.parts.size();
}

}  // namespace quorate::commit
