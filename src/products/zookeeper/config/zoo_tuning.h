// The tuning keys of a zoo.cfg that have a meaning here.
#pragma once

#include <cstddef>

#include "zookeeper/api/tuning.h"
#include "zookeeper/config/zoo_properties.h"

namespace quorate::server {

void read_zoo_tuning(ZooProperties& properties, std::size_t voters, api::zookeeper::Tuning& tuning);

}  // namespace quorate::server
