// The names that a keyspace has in the runtime. node/keyspace.h explains it.
#pragma once

#include "node/keyspace.h"
#include "runtime/participant.h"

namespace quorate::runtime {

using node::Keyspace;
using node::keyspace_id;
using node::KeyspaceConfig;
using node::seat_of_state;
using node::state_of_seat;

}  // namespace quorate::runtime
