// Puts a node's new data in the place of its old data, which is kept. The new data is built in a directory
// whose name tells how far the exchange has come, so that the next start can finish what a crash has
// interrupted.
#pragma once

#include <cstdint>
#include <string>

#include "recovery/node_directory.h"

namespace quorate::recovery {

inline constexpr const char* old_data = "old-cluster";
inline constexpr const char* scratch_prefix = "new-cluster.scratch-";

enum class ExchangeStage : std::uint8_t {
  none,         // the old data counts
  interrupted,  // the new data is complete, and neither is in its place
  done,         // and the node has not started without --force-new-cluster since
};
[[nodiscard]] ExchangeStage exchange_stage(const Location& node);

// Removes what earlier attempts have left unfinished.
void clear_unfinished(const Location& node);
// Returns where the new data is to be built.
[[nodiscard]] Location begin_exchange(const Location& node);
// The new data is complete. From here on it counts.
void commit_exchange(const Location& node);
void finish_exchange(const Location& node);  // of an interrupted one
void forget_exchange(const Location& node);  // of one that is done

}  // namespace quorate::recovery
