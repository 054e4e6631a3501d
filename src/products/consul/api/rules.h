// The rules of an ACL policy, in HCL or JSON.
#pragma once

#include <string_view>
#include <vector>

#include "consul/model/records.h"

namespace quorate::api::consul {

// Fails with 500, as Consul does. Rules for what Quorate does not have, such as events, are checked and
// allow nothing.
[[nodiscard]] std::vector<models::consul::Rule> parse_rules(std::string_view text);

}  // namespace quorate::api::consul
