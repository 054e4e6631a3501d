// The login of Consul's model: its ACLs (server/logins.h).
#pragma once

#include "server/logins.h"

namespace quorate::server {

extern const Logins consul_logins;

}  // namespace quorate::server
