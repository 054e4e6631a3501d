// Who may do what with a node: its access list, and the identities of who asks.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/model/protocol.h"

namespace quorate::models::znode {

// A list as it is stored: the jute encoding of its entries; nothing for the one that lets everybody do
// everything, which most nodes have.
using StoredAcl = std::string;

[[nodiscard]] StoredAcl store_acl(const std::vector<Acl>& list);
[[nodiscard]] std::vector<Acl> load_acl(std::string_view stored);

// What a client wants as list, ready to be stored: without repetitions, and with its own identities in place
// of the scheme "auth". None if it is not valid.
[[nodiscard]] std::optional<StoredAcl> accept_acl(const std::vector<Acl>& wanted,
                                                  const std::vector<Identity>& identities);

// Whether any of the permissions is given to any of the identities.
[[nodiscard]] bool allows(std::string_view stored, std::int32_t permissions,
                          const std::vector<Identity>& identities);

// An address or a network, such as 10.0.0.0/8 or fe80::/10, contains an address.
[[nodiscard]] bool network_contains(std::string_view network, std::string_view address);

}  // namespace quorate::models::znode
