// What people are told of protocols before they choose one.
#pragma once

#include <string_view>

#include "core/descriptor.h"
#include "core/standalone.h"

namespace quorate::registry {

// Completes "use it when ...".
[[nodiscard]] std::string_view use_when(const Descriptor& protocol);

// Who may be among the nodes without harm: "nodes that lie".
[[nodiscard]] std::string_view faults_of(const Descriptor& protocol);
[[nodiscard]] std::string_view faults_of(const Standalone& protocol);

}  // namespace quorate::registry
