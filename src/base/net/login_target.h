// A login holds for one server: the name in it is NAME@NUMBER, with the number of the dialled server. Both
// proofs cover the name. So a login that is passed on to another server, or back to the dialler, fails.
#pragma once

#include <cstdint>
#include <memory>

#include "core/ids.h"
#include "net/login.h"

namespace quorate::net {

// The lower half of an id. A server keeps it when it gets a new id, and has it while it waits for one.
[[nodiscard]] constexpr std::uint32_t number_in(NodeId id) { return static_cast<std::uint32_t>(id.value); }

// The secrets for one connection. Both of its ends name the node that accepts it.
[[nodiscard]] std::shared_ptr<const Secrets> for_target(const std::shared_ptr<const Secrets>& secrets,
                                                        NodeId target);

}  // namespace quorate::net
