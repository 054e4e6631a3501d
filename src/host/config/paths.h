// Paths that begin with `~`. A shell expands that only at the start of a word, and nobody does in a file.
#pragma once

#include <expected>
#include <string>

namespace quorate::server {

struct Config;

// Replaces `~` in front of `/` by $HOME, and refuses `~NAME`. A path that exists as it is written stays so:
// earlier releases made a directory named `~`, and it may hold a node's data.
[[nodiscard]] std::expected<std::string, std::string> expand_home(const std::string& path);

// The same for every path that flags or a zoo.cfg can give.
[[nodiscard]] std::expected<void, std::string> expand_paths(Config& config);

}  // namespace quorate::server
