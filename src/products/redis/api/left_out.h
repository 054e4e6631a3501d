// Redis's commands that Quorate does not have, and what their users are told.
#pragma once

#include <string>

#include "redis/model/words.h"

namespace quorate::api::redis {

// It begins as Redis's error does: by that, clients know to do without the command.
[[nodiscard]] std::string unknown_command(models::redis::Words words);

}  // namespace quorate::api::redis
