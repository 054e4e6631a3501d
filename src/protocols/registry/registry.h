// Every protocol that can carry a keyspace, by name. Server, simulator, lab and command line find protocols
// here alone: adding one is a folder and a line in registry.cc.
#pragma once

#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "core/descriptor.h"

namespace quorate::registry {

using quorate::Descriptor;
using quorate::Family;
using quorate::FaultModel;

// Those whose members crash, and do not lie. Each has `make` and a witness.
[[nodiscard]] std::span<const Descriptor> all();
// These, and the Byzantine ones: all that a node can run.
[[nodiscard]] std::span<const Descriptor> served();
namespace detail {
[[nodiscard]] std::span<const Descriptor> registered();
}

// Among served(). An error names the protocols there are.
[[nodiscard]] std::expected<const Descriptor*, std::string> find(std::string_view name);

const char* to_string(Family family);
const char* to_string(FaultModel faults);

}  // namespace quorate::registry

namespace quorate {
using registry::to_string;  // beside the enums, so that an unqualified call finds it
}
