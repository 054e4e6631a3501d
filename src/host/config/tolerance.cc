#include "config/tolerance.h"

#include "quorum/quorum.h"

namespace quorate::server {

std::string tolerance_warning(Tolerance before, Tolerance after) {
  if (after.voters == 0) return {};  // not known yet
  const std::size_t liars = quorum::byzantine_faults(after.voters);
  const std::size_t crashes = (after.voters - 1) / 2;
  const std::string with =
      "with " + std::to_string(after.voters) + (after.voters == 1 ? " voter" : " voters");
  if (after.byzantine && liars == 0) {
    return with +
           " a Byzantine protocol bears no fault: one member that stops ends all writes. Add members up "
           "to four, or change to a protocol such as raft";
  }
  if (after.byzantine && !before.byzantine && liars < crashes) {
    return with + " the number of members that may fail falls from " + std::to_string(crashes) + " to " +
           std::to_string(liars) + ". A Byzantine protocol needs 3f + 1 members for f faults";
  }
  if (before.byzantine && !after.byzantine && liars > 0) return "the new protocol bears no member that lies";
  return {};
}

}  // namespace quorate::server
