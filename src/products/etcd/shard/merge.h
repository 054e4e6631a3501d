// One state without shards from the surviving copies of a keyspace's first group and of its shards, for a
// recovery or a backup without a quorum.
#pragma once

#include "recovery/hooks.h"

namespace quorate::shard {

extern const recovery::Sharding sharding;

}  // namespace quorate::shard
