// The options of a protocol that stands by itself, as people give them.
#pragma once

#include <expected>
#include <map>
#include <string>

#include "core/standalone.h"

namespace quorate::sim::arena {

// `word` is NAME=VALUE. An error says what the protocol would take instead.
[[nodiscard]] std::expected<void, std::string> add_option(const Standalone& protocol, const std::string& word,
                                                          std::map<std::string, std::string>& options);

}  // namespace quorate::sim::arena
