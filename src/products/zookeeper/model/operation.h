// A request that changes the tree, as it is carried out: read from the wire, checked as ZooKeeper checks it
// and in the same order, so that clients get the same error, and done.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "zookeeper/model/jute.h"
#include "zookeeper/model/protocol.h"
#include "zookeeper/model/tree.h"

namespace quorate::models::znode {

struct Operation {
  OpCode type{};
  // A create without time to live has -1; PathAndVersionRequest is a delete or a check.
  std::variant<CreateTtlRequest, PathAndVersionRequest, SetDataRequest, SetAclRequest> request;
};

// None for what is malformed, or changes nothing.
[[nodiscard]] std::optional<Operation> read_operation(OpCode type, jute::Reader& in);

// Who asks, and by which rules.
struct Requester {
  std::int64_t session = 0;
  const std::vector<Identity>& identities;
  bool enforce_quota = false;
};

// Appends the response's record; nothing was done where there is an error.
Error carry_out(const Operation& operation, const Requester& who, Tree& tree, std::string& response);

// All of the body's operations, or none. The response tells of each.
Error carry_out_multi(std::string_view body, const Requester& who, Tree& tree, std::string& response);

}  // namespace quorate::models::znode
