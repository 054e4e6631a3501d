// Where others reach this machine. A wildcard ("0.0.0.0", "::") says where to listen; who is told one
// connects to itself.
#pragma once

#include <string>

#include "config/config.h"

namespace quorate::server {

[[nodiscard]] bool is_wildcard(const std::string& host);

// The address of the interface by which this machine reaches others; "127.0.0.1" if there is none.
[[nodiscard]] std::string own_address();

// Puts `host` in place of wildcards that clients and other members would be told, with a note for each.
void advertise_reachable(Config& config, const std::string& host);

}  // namespace quorate::server
