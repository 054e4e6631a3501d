// The JSON of the catalog's records and of keys, field by field as Consul has it.
#pragma once

#include <string_view>

#include "consul/api/filter.h"
#include "consul/api/json_out.h"

namespace quorate::api::consul {

void write_node(Json& out, const model::Node& node, std::string_view datacenter);
void write_service(Json& out, const model::Service& service);
void write_flat(Json& out, const model::Instance& instance, std::string_view datacenter);  // catalog/service
void write_health(Json& out, const model::Instance& instance, std::string_view datacenter);
// The object stays open.
void open_agent_service(Json& out, const model::Service& service);
// `latest`: with the output that is held back.
void write_check(Json& out, const model::Host& host, const model::Check& check, bool latest = false);
void write_check(Json& out, const model::PlacedCheck& placed);
void write_entry(Json& out, const model::Entry& entry);

enum class Shape : std::uint8_t { node, service, flat, health, check };
[[nodiscard]] Filter filter_of(const Request& request, Shape shape);

}  // namespace quorate::api::consul
