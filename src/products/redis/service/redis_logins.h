// The login of Redis's model: a password (server/logins.h).
#pragma once

#include "server/logins.h"

namespace quorate::server {

extern const Logins redis_logins;

}  // namespace quorate::server
