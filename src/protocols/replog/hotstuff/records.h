// What a replica makes durable beside its log, so that after a restart it does not contradict what it signed.
// In its log the first slot of a block holds the block, encoded, and its other slots are empty.
#pragma once

#include <string>
#include <string_view>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "replog/hotstuff/messages.h"

namespace quorate::hotstuff {

inline constexpr const char* promise_key = "hotstuff/promise";
struct Promise {
  Epoch voted;   // no vote in this view or an earlier one any more
  Digest block;  // for which it voted there
  Certificate locked;
  Certificate highest;
  Passage passage;      // the latest that it went through
  Epoch wanted;         // it asked for this view, and votes in no earlier one any more
  Certificate decided;  // of the third block of the chain that it last committed by
};
BOOST_DESCRIBE_STRUCT(Promise, (), (voted, block, locked, highest, passage, wanted, decided))

inline constexpr std::string_view block_prefix = "hotstuff/block/";  // not executed yet: one in each view
[[nodiscard]] inline RecordKey key_of(Epoch view) { return std::string(block_prefix) + to_string(view); }

}  // namespace quorate::hotstuff
