#include "etcd/config/auth_token.h"

#include "config/setting.h"
#include "core/go_duration.h"

namespace quorate::server {

std::expected<std::optional<TokenKeys>, std::string> parse_auth_token(const std::string& text) {
  const auto parts = split(text, ',');
  if (parts.size() == 1 && parts.front() == "simple") return std::nullopt;
  if (parts.empty() || parts.front() != "jwt")
    return std::unexpected("'" + text + "' must be simple, or jwt with its options");
  TokenKeys keys;
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const auto equals = parts[i].find('=');
    if (equals == std::string::npos) return std::unexpected("'" + parts[i] + "' must be NAME=VALUE");
    const std::string name = parts[i].substr(0, equals);
    const std::string value = parts[i].substr(equals + 1);
    if (name == "sign-method") keys.method = value;
    if (name == "pub-key") keys.public_key = value;
    if (name == "priv-key") keys.private_key = value;
    if (name != "ttl" && name != "sign-method" && name != "pub-key" && name != "priv-key")
      keys.unknown.push_back(name);  // etcd, too, only warns
    if (name != "ttl") continue;
    const auto ttl = parse_go_duration(value);
    if (!ttl || *ttl < 1s) return std::unexpected("ttl '" + value + "' must be a duration such as 10m");
    keys.ttl = *ttl;
  }
  if (keys.method.empty()) return std::unexpected("jwt needs sign-method, such as RS256");
  return keys;
}

}  // namespace quorate::server
