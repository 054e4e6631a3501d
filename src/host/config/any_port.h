// Port 0 in a configuration asks for any free port.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "config/config.h"

namespace quorate::server {

// Puts a free port in place of each port 0, in what the node listens on and in what it advertises. The result
// keeps others from these ports until the node listens.
[[nodiscard]] std::expected<std::shared_ptr<void>, std::string> choose_ports(Config& config);

}  // namespace quorate::server
