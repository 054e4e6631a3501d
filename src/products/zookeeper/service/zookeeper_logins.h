// The login of ZooKeeper's model: a digest that each client must prove (server/logins.h).
#pragma once

#include <set>
#include <string>

#include "server/logins.h"

namespace quorate::server {

extern const Logins zookeeper_logins;

// What a client must prove one of. Each is a scheme, or "SCHEME:ID" for one identity of it. Empty: nothing.
[[nodiscard]] std::set<std::string> required_proofs(const Zookeeper& config);

}  // namespace quorate::server
