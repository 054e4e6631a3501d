// Scripts in Lua 5.1. README.md has the overview.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "redis/model/script_engine.h"

namespace quorate::script {

// For one keyspace. It keeps compiled scripts, and takes no memory before the first one.
[[nodiscard]] std::shared_ptr<models::redis::ScriptEngine> make_lua_engine();

[[nodiscard]] std::string sha1_hex(std::string_view bytes);

}  // namespace quorate::script
