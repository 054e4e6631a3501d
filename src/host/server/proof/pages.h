// The verifiable log over HTTP, as c2sp.org/tlog-tiles has it: /log/checkpoint, /log/tile/…, and /log/keys.
#pragma once

#include "http/exchange.h"
#include "runtime/keyspace.h"

namespace quorate::server {

// False, and nothing was done, where the path is not below /log/.
bool serve_log_page(runtime::Keyspace& keyspace, http::Exchange& exchange);

}  // namespace quorate::server
