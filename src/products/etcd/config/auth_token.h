// etcd's --auth-token: "simple", or "jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=10m".
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "config/config.h"

namespace quorate::server {

// Nothing for simple tokens.
[[nodiscard]] std::expected<std::optional<TokenKeys>, std::string> parse_auth_token(const std::string& text);

}  // namespace quorate::server
