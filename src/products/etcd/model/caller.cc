#include "etcd/model/caller.h"

#include <string>

#include "etcd/model/etcd_model.h"
#include "etcd/model/wire.h"

namespace quorate::models::etcd {

Bytes on_behalf(const Caller& caller, Bytes command) {
  if (caller.user.empty() && !caller.node) return command;
  std::string bytes;
  bytes.reserve(16 + caller.user.size() + command.size());
  bytes.push_back(static_cast<char>(Op::on_behalf));
  wire::append_varint(bytes, caller.node ? 0 : caller.user.size());
  if (!caller.node) bytes.append(caller.user);
  wire::append_varint(bytes, caller.revision);
  bytes.append(command.view());
  return Bytes::adopt(std::move(bytes));
}

bool take_caller(std::string_view& command, Caller& caller) {
  caller = {};
  if (command.empty() || static_cast<Op>(command.front()) != Op::on_behalf) return true;
  command.remove_prefix(1);
  const std::uint64_t size = wire::take_varint(command);
  if (size > command.size()) return false;
  caller.user = command.substr(0, size);
  caller.node = size == 0;  // users have names
  command.remove_prefix(size);
  caller.revision = wire::take_varint(command);
  return true;
}

}  // namespace quorate::models::etcd
