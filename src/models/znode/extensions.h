// Quorate's own request on ZooKeeper's port. ZooKeeper answers it with Unimplemented.
#pragma once

#include <string_view>

#include <boost/describe.hpp>

#include "models/znode/protocol.h"

namespace quorate::models::znode {

// Tells or changes the consensus protocol of the keyspace.
inline constexpr OpCode protocol_op{0x5100};

struct ProtocolRequest {
  std::string_view protocol;  // empty: it only asks
};
BOOST_DESCRIBE_STRUCT(ProtocolRequest, (), (protocol))

struct ProtocolResponse {
  std::string_view protocol;  // that runs now
  std::string_view refusal;   // why it was not changed, or empty
};
BOOST_DESCRIBE_STRUCT(ProtocolResponse, (), (protocol, refusal))

// The server carries these out in several steps, not by one command.
[[nodiscard]] constexpr bool is_administration(OpCode type) {
  return type == OpCode::reconfig || type == protocol_op;
}

}  // namespace quorate::models::znode
