// `quorate ledger`, and what `quorate dev` needs of a keyspace with Ethereum's model.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/dev/dev_probe.h"

namespace quorate::cli {

int ledger_verb(std::vector<std::string> args);

[[nodiscard]] std::unique_ptr<DevProbe> make_ledger_probe(const DevPlan& plan, const DevNode& node);
// The development accounts, and a command to try. `program` holds the flags that reach the cluster.
[[nodiscard]] std::string ledger_introduction(const std::string& program);

}  // namespace quorate::cli
