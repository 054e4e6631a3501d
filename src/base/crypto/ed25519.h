// Ed25519 keys of nodes, by OpenSSL.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "core/keyring.h"

namespace quorate::crypto {

using Seed = std::array<std::uint8_t, 32>;  // a private key

// Of node `i` of a group, for tests and simulations: the same for the same arguments.
[[nodiscard]] Seed derived_seed(std::uint64_t group, NodeId node);

// `all` gives the public keys; the private ones of `held` are kept. Null if a key can not be made.
[[nodiscard]] std::unique_ptr<Keyring> make_keyring(const std::map<NodeId, Seed>& all,
                                                    const std::vector<NodeId>& held);

}  // namespace quorate::crypto
