#include "explore/multi_paxos/explored.h"

#include "explore/explorer.h"

namespace quorate::multi_paxos {

explore::Report explored(const explore::Bounds& bounds) {
  return explore::run<explore::MultiPaxosSubject>(bounds);
}

}  // namespace quorate::multi_paxos
