// The login of etcd's model: its users (server/logins.h).
#pragma once

#include "server/logins.h"

namespace quorate::server {

extern const Logins etcd_logins;

}  // namespace quorate::server
