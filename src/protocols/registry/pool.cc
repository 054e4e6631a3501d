#include "registry/pool.h"

#include "commit/two_phase/two_phase.h"
#include "gossip/swim/swim.h"
#include "registry/registry.h"

namespace quorate::registry {

const Descriptor& for_directory() { return **find("raft"); }
dissemination::Factory for_pulse() { return swim::make_swim; }
atomic_commit::Factory for_shards() { return two_phase::make_two_phase; }

}  // namespace quorate::registry
