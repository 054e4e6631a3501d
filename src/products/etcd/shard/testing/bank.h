// A bank on two keyspaces, which are sharded in place, split and merged while their nodes crash. With some
// seeds they get their shards late, or the second one never does. Beside the transfers run blind writes, a
// seat that only one may have, leases, compactions and watchers.
#pragma once

#include <cstdint>
#include <string>

#include "etcd/shard/testing/world.h"

namespace quorate::shard::testing {

struct Verdict {
  std::string failure;  // empty: none
  std::size_t transfers = 0;
  std::size_t across = 0;
  std::size_t unknown = 0;
  std::size_t reshapes = 0;
  std::size_t events = 0;
};

[[nodiscard]] Verdict run_bank(std::uint64_t seed, Tamper tamper = {});

}  // namespace quorate::shard::testing
