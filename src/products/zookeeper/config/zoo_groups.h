// The keys group.N and weight.N of a zoo.cfg. Here a majority of the voters decides.
#pragma once

#include <cstdint>
#include <vector>

#include "zookeeper/config/zoo_properties.h"

namespace quorate::server {

// Stops the start unless their quorums are just the majorities. `voters`: by `myid`; empty without an
// ensemble.
void check_zoo_groups(ZooProperties& properties, const std::vector<std::uint64_t>& voters);

}  // namespace quorate::server
