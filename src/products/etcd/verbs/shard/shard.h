// The shards of a keyspace, and transactions across keyspaces.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/proto/rpc.pb.h"
#include "command/command.h"

namespace quorate::cli {

int shard_verb(std::vector<std::string> args);

// Each part goes to its keyspace. `at` and `as` have NAME=ENDPOINTS and NAME=USER:PASSWORD. Throws Failure.
[[nodiscard]] std::map<std::string, etcdserverpb::TxnResponse> run_across(
    const Command& command, const std::map<std::string, etcdserverpb::TxnRequest>& parts,
    const std::vector<std::string>& at, const std::vector<std::string>& as);

}  // namespace quorate::cli
