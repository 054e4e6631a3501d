// A multi: all of its operations, or none.
#include <utility>

#include "zookeeper/model/operation.h"

namespace quorate::models::znode {

namespace {

// Here it is the mode that tells what is created, not the type. The two may be at odds, which ZooKeeper finds
// when the operation's turn comes.
void name_by_mode(Operation& operation) {
  auto* create = std::get_if<CreateTtlRequest>(&operation.request);
  if (create == nullptr) return;
  const auto mode = static_cast<CreateMode>(create->flags);
  if (mode == CreateMode::persistent_with_ttl || mode == CreateMode::persistent_sequential_with_ttl) {
    if (operation.type != OpCode::create_ttl) operation.type = OpCode::error;
    return;
  }
  operation.type = mode == CreateMode::container ? OpCode::create_container : OpCode::create;
  create->ttl = -1;
}

std::optional<std::vector<Operation>> read_operations(std::string_view body) {
  jute::Reader in(body);
  std::vector<Operation> all;
  while (true) {
    MultiHeader header;
    jute::read(in, header);
    if (!in.ok()) return std::nullopt;
    if (header.done) return all;
    auto operation = header.type == OpCode::set_acl ? std::nullopt : read_operation(header.type, in);
    if (!operation) return std::nullopt;
    name_by_mode(*operation);
    all.push_back(std::move(*operation));
  }
}

// Whatever answers with a stat says create2.
OpCode answered_as(OpCode type) {
  return type == OpCode::create_ttl || type == OpCode::create_container ? OpCode::create2 : type;
}

// Those in front of the one that failed would have been fine; those behind it were not looked at.
void answer_failure(std::size_t operations, std::size_t failed, Error error, std::string& response) {
  for (std::size_t i = 0; i < operations; ++i) {
    const Error told = i < failed ? Error::ok : i == failed ? error : Error::runtime_inconsistency;
    jute::encode_to(response, MultiHeader{OpCode::error, false, static_cast<std::int32_t>(told)});
    jute::encode_to(response, ErrorResponse{told});
  }
}

}  // namespace

Error carry_out_multi(std::string_view body, const Requester& who, Tree& tree, std::string& response) {
  const auto operations = read_operations(body);
  if (!operations) return Error::marshalling_error;
  Error error = Error::ok;
  for (std::size_t i = 0; i < operations->size() && error == Error::ok; ++i) {
    const Operation& operation = (*operations)[i];
    if (operation.type == OpCode::error) return Error::marshalling_error;
    jute::encode_to(response, MultiHeader{answered_as(operation.type), false, 0});
    error = carry_out(operation, who, tree, response);
    if (error == Error::ok) continue;
    response.clear();
    answer_failure(operations->size(), i, error, response);
  }
  jute::encode_to(response, MultiHeader{OpCode::error, true, -1});
  return error;
}

}  // namespace quorate::models::znode
