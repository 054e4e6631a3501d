// `quorate import zookeeper`: a node's data directory from those of ZooKeeper's servers.
#pragma once

#include "command/command.h"

namespace quorate::cli {

void add_zookeeper_import(Command& command);

}  // namespace quorate::cli
