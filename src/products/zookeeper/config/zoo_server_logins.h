// The quorum.auth.* settings of a zoo.cfg: the passwords that servers prove to each other (net/login.h).
#pragma once

#include "config/config.h"
#include "zookeeper/config/zoo_properties.h"

namespace quorate::server {

// It sets `peer_secrets`. The servers and their TLS must have been read, and the logins of clients not yet.
void read_server_logins(ZooProperties& properties, Config& config);

}  // namespace quorate::server
