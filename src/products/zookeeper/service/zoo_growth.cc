#include "zookeeper/service/zoo_growth.h"

#include "core/codec.h"
#include "zookeeper/model/operation.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::server {
namespace {

bool operation_adds_data(const models::znode::Operation& operation, const storage::Reader& state) {
  const auto* set = std::get_if<models::znode::SetDataRequest>(&operation.request);
  if (set == nullptr) return std::holds_alternative<models::znode::CreateTtlRequest>(operation.request);
  const auto node = models::znode::read_node(state, set->path);
  return !node || set->data.size() > node->size();
}

}  // namespace

// What is malformed adds nothing: the model answers it with an error.
bool znode_command_adds_data(const Bytes& command, const storage::Reader& state) {
  const auto decoded = codec::decode<models::znode::Command>(command);
  const auto* request = decoded ? std::get_if<models::znode::Request>(&*decoded) : nullptr;
  if (request == nullptr) return false;
  models::znode::jute::Reader in(request->body.view());
  models::znode::MultiHeader header{static_cast<models::znode::OpCode>(request->type)};
  const bool multi = header.type == models::znode::OpCode::multi;
  do {
    if (multi) models::znode::jute::read(in, header);
    const auto operation =
        in.ok() && !header.done ? models::znode::read_operation(header.type, in) : std::nullopt;
    if (!operation) return false;
    if (operation_adds_data(*operation, state)) return true;
  } while (multi);
  return false;
}

}  // namespace quorate::server
