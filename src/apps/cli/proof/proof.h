// The verbs of the verifiable log.
#pragma once

#include <string>
#include <vector>

#include "api/proto/rpc.pb.h"
#include "command/command.h"

namespace quorate::cli {

int verify_file(std::vector<std::string> args);
int audit_log(std::vector<std::string> args);

// `quorate put --receipt FILE`. Throws Failure.
etcdserverpb::PutResponse put_with_receipt(const Command& command, const etcdserverpb::PutRequest& request,
                                           const std::string& file);

}  // namespace quorate::cli
