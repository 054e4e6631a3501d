// `quorate snapshot save` of a keyspace with Redis's model.
#pragma once

#include <string>

#include "command/command.h"

namespace quorate::cli {

int save_redis_snapshot(const Command& command, const std::string& path);

}  // namespace quorate::cli
