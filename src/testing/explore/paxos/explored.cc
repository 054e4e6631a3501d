#include "explore/paxos/explored.h"

#include "explore/explorer.h"

namespace quorate::paxos {

explore::Report explored(const explore::Bounds& bounds) {
  return explore::run<explore::PaxosSubject>(bounds);
}

}  // namespace quorate::paxos
