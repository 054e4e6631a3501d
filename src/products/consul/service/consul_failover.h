// Consul's clients expect their agent to outlive a server: most take a broken connection for the end, and
// only a 500 for a reason to try again. So where a client agent loses the server that owes an answer, it asks
// the next one for a GET, and answers any other request with 500.
#pragma once

#include "http/connection.h"

namespace quorate::server {

// `relayed` begins a session of the relay. HTTP/2 and clients that pipeline get that one as it is.
[[nodiscard]] http::Speaker with_consul_failover(http::Speaker relayed);

}  // namespace quorate::server
