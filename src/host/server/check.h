// Finds out whether a keyspace could be opened and served, without opening it. `serve --check`, `keyspace
// create`, `keyspace set` and a reload all ask here, so that each refuses what a start would.
#pragma once

#include <expected>
#include <string>

#include "config/config.h"

namespace quorate::server {

// It reads the files that the keyspace names. The error begins "keyspace 'NAME': ".
[[nodiscard]] std::expected<void, std::string> check_keyspace(const Keyspace& keyspace, const Config& node);

// Every keyspace, the certificates between nodes, and that no address is used twice. It neither looks at the
// data directory nor binds a port, so the node may be running. It refuses keys that have no effect, too.
[[nodiscard]] std::expected<void, std::string> check_config(const Config& config);

[[nodiscard]] bool same_port(const net::Address& one, const net::Address& other);  // only one can be bound

}  // namespace quorate::server
