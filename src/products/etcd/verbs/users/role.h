// What the verbs of users and roles share.
#pragma once

#include <string>

#include "api/proto/rpc.pb.h"
#include "command/command.h"
#include "command/text/text.h"

namespace quorate::cli {

// Its permissions, as etcdctl shows them.
[[nodiscard]] std::string show_role(const std::string& name, const etcdserverpb::AuthRoleGetResponse& role);

// Makes a change, and says that it is made.
template <class Rpc, class Request>
int tell(Command& command, const Rpc& rpc, const Request& request, const std::string& words) {
  const auto response = expect(command.connect()->call(rpc, request));
  print(command.format() == Format::json ? json(response) + "\n" : words);
  return kOk;
}

}  // namespace quorate::cli
