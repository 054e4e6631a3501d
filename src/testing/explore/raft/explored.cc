#include "explore/raft/explored.h"

#include "explore/explorer.h"

namespace quorate::raft {

explore::Report explored(const explore::Bounds& bounds) { return explore::run<explore::RaftSubject>(bounds); }

}  // namespace quorate::raft
