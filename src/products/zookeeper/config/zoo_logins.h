// The settings of a zoo.cfg for logins by SASL, for the audit log, and for read-only mode.
#pragma once

#include "config/config.h"
#include "zookeeper/config/zoo_properties.h"

namespace quorate::server {

// `into` already tells whether clients may log in by a password.
void read_zoo_logins(ZooProperties& properties, Zookeeper& into);

}  // namespace quorate::server
