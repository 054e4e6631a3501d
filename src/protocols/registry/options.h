// A protocol's own options: the table [keyspace.options] of a configuration.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>

#include "core/descriptor.h"

namespace quorate::registry {

// The protocol, made with these options. An error names an option that it does not have.
[[nodiscard]] std::expected<Descriptor, std::string> with_options(
    Descriptor protocol, const std::map<std::string, std::uint64_t>& options);

}  // namespace quorate::registry
