// Over gRPC an enum may hold any number. The model would take an unknown permission for READWRITE, and pass
// over an unknown alarm. All releases must apply a log alike, so such commands are refused in front of it.
#pragma once

#include <string_view>

#include "etcd/api/errors.h"

namespace quorate::api::etcd {

// `request` is the protobuf form. One that can not be parsed is left to the model.
[[nodiscard]] Status check_choices(models::etcd::Op op, std::string_view request);

}  // namespace quorate::api::etcd
