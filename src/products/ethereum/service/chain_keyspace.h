// A keyspace with Ethereum's model whose blocks a chain orders.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "ethereum/model/evm/hashes.h"
#include "node/stateful.h"
#include "recovery/hooks.h"
#include "server/service.h"

namespace quorate::server {

extern const backup::Format chain_backup;

[[nodiscard]] std::expected<node::MakeStateful, std::string> chain_group(const Config& node,
                                                                         const Keyspace& keyspace);
[[nodiscard]] std::unique_ptr<BareService> serve_chain(const Premises& premises, node::Stateful& group);

// Dismisses all validators but this node's own, so that blocks become final without the lost ones.
[[nodiscard]] std::expected<recovery::Restart, std::string> go_on_alone_with_chain(
    const Config& node, const Keyspace& keyspace, const storage::Reader& state);

// A private key in hexadecimal. The error names the file.
[[nodiscard]] std::expected<models::ethereum::SecretKey, std::string> key_in(const std::string& path);

}  // namespace quorate::server
