// The keys of a zoo.cfg for the AdminServer, and for the port that Prometheus reads.
#pragma once

#include "config/config.h"
#include "zookeeper/config/zoo_properties.h"

namespace quorate::server {

void read_zoo_pages(ZooProperties& properties, Keyspace& into);

}  // namespace quorate::server
