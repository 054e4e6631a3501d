// A restarted replica may hold an older state than its clients have seen, for example one in which users are
// not turned on yet. This gate keeps every request from that state (node::Keyspace::replayed).
#pragma once

#include <memory>

#include "http/gate.h"
#include "server/service.h"

namespace quorate::server {

// Returns null for a keyspace whose clients are not served from the state of a replicated log.
[[nodiscard]] std::unique_ptr<http::Gate> make_restart_gate(const Premises& premises);

}  // namespace quorate::server
