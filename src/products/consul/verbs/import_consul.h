// `quorate import consul`, and `quorate snapshot save` of a keyspace with Consul's or Ethereum's model.
#pragma once

#include <string>

#include "command/command.h"

namespace quorate::cli {

void add_consul_import(Command& command);
int save_consul_snapshot(const Command& command, const std::string& model, const std::string& token,
                         const std::string& path);

}  // namespace quorate::cli
