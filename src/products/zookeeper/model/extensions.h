// Quorate's own requests on ZooKeeper's port. ZooKeeper answers them with Unimplemented.
#pragma once

#include <string_view>

#include <boost/describe.hpp>

#include "zookeeper/model/protocol.h"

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

// Reads a backup of the whole state (storage/backup.h), piece by piece. Only the super user may.
inline constexpr OpCode backup_op{0x5101};

struct BackupRequest {
  std::int64_t offset = 0;  // the bytes received so far; 0 begins a new backup
};
BOOST_DESCRIBE_STRUCT(BackupRequest, (), (offset))

struct BackupResponse {
  std::string_view piece = {};
  bool last = false;
  std::string_view refusal = {};
};
BOOST_DESCRIBE_STRUCT(BackupResponse, (), (piece, last, refusal))

// The server carries these out in several steps, not by one command.
[[nodiscard]] constexpr bool is_administration(OpCode type) {
  return type == OpCode::reconfig || type == protocol_op || type == backup_op;
}

}  // namespace quorate::models::znode
