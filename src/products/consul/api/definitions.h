// Nodes, services and checks as requests define them.
#pragma once

#include <string>
#include <string_view>

#include "consul/api/json_in.h"

namespace quorate::api::consul {

inline constexpr std::size_t usual_output_bytes = 4096;

// As the catalog and transactions take them. `node`: the one that the check names.
[[nodiscard]] model::Node catalog_node(Fields& fields, std::string_view meta_name);
[[nodiscard]] model::Service catalog_service(Fields fields);
[[nodiscard]] model::Check catalog_check(Fields fields, std::string& node);

// As the agent takes them. The node is left to the caller.
[[nodiscard]] model::Register agent_service(const boost::json::value& body, const Accepts& accepts);
[[nodiscard]] model::Check agent_check(const boost::json::value& body, const Accepts& accepts);

// Why Consul would refuse this metadata; empty if it would not.
[[nodiscard]] std::string meta_error(const model::Meta& meta);

}  // namespace quorate::api::consul
