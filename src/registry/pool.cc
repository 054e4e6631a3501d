#include "registry/pool.h"

#include "gossip/swim/swim.h"
#include "registry/registry.h"

namespace quorate::registry {

const Descriptor& for_directory() { return **find("raft"); }
dissemination::Factory for_pulse() { return swim::make_swim; }

}  // namespace quorate::registry
