// The login of a ledger: a token for all of its JSON-RPC (server/logins.h).
#pragma once

#include "server/logins.h"

namespace quorate::server {

extern const Logins ethereum_logins;

}  // namespace quorate::server
