// Data of other software in a directory that a node is to begin in: whoever changes the program and leaves
// the rest as it was would else find a healthy server and no keys.
#pragma once

#include <expected>
#include <string>

#include "config/config.h"

namespace quorate::server {

// What is there and what to do about it; empty if there is nothing of the kind.
[[nodiscard]] std::string foreign_data(const Config& config);

// For each start of a node that may go on. Such data may stay beside the node's own after an import. But data
// that came or changed since the last start is somebody's restore, and must not be passed over: the error
// says what to do. Else the data is noted for the next start, and the result is a warning, or empty. `fresh`:
// the node has not run with its present data.
[[nodiscard]] std::expected<std::string, std::string> note_foreign_data(const Config& config, bool fresh);

// A word of a command that a message advises, quoted if need be.
[[nodiscard]] std::string for_shell(const std::string& word);

}  // namespace quorate::server
