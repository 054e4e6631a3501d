// The settings of a keyspace with etcd's model.
#pragma once

#include "config/declared_settings.h"

namespace quorate::server {

[[nodiscard]] ModelSettings etcd_settings();

}  // namespace quorate::server
