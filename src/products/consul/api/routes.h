// The endpoints below /v1/, by their paths.
#pragma once

#include <span>
#include <string_view>

#include "consul/api/request.h"

namespace quorate::api::consul {

struct Agent {  // what endpoints work with; it outlives their plans
  Backend& backend;
  Settings settings;
  bool relayed = false;  // it is another node, which has no replica and relays its clients

  [[nodiscard]] const model::ConsulModel& state() const { return backend.model(); }
  [[nodiscard]] const model::Catalog& catalog() const { return state().catalog(); }
  void require_own(std::string_view datacenter) const;  // or none
  // The log removes such a token too, but its time stands still while there is no leader.
  [[nodiscard]] bool has_expired(const std::string& secret) const;
};

struct Route {
  std::string_view path;     // one that ends with '/' takes a subject
  std::string_view methods;  // "GET,PUT"
  Plan (*plan)(const Agent& agent, const Request& request);
};

[[nodiscard]] std::span<const Route> acl_routes();
[[nodiscard]] std::span<const Route> agent_routes();
[[nodiscard]] std::span<const Route> catalog_routes();
[[nodiscard]] std::span<const Route> cluster_routes();
[[nodiscard]] std::span<const Route> kv_routes();
[[nodiscard]] std::span<const Route> query_routes();
[[nodiscard]] std::span<const Route> session_routes();

// Sets the request's subject. May fail().
[[nodiscard]] Plan plan_for(const Agent& agent, Request& request);

[[nodiscard]] bool has_expired(const model::Directory& directory, const std::string& secret);  // of a token

}  // namespace quorate::api::consul
