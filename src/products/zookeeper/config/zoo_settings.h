// The settings of a keyspace with ZooKeeper's model.
#pragma once

#include "config/declared_settings.h"

namespace quorate::server {

[[nodiscard]] ModelSettings zookeeper_settings();

}  // namespace quorate::server
