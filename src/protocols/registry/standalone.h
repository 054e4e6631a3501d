// Every protocol that stands by itself, by name: adding one is a folder and a line in standalone.cc.
#pragma once

#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "core/standalone.h"

namespace quorate::registry {

[[nodiscard]] std::span<const Standalone> standalone();

// Null if there is none of this name.
[[nodiscard]] const Standalone* find_standalone(std::string_view name);

// As in `quorate version`: "agreement".
[[nodiscard]] std::string_view family_of(const Standalone& protocol);

}  // namespace quorate::registry
