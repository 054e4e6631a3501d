#include "consul/api/routes.h"

#include <cctype>

#include <fmt/format.h>

#include "consul/api/text.h"

namespace quorate::api::consul {
namespace {

constexpr std::string_view no_mesh =
    "Connect, its intentions and its config entries. Envoy and gRPC find services by xDS on this port";
constexpr std::string_view no_federation = "federation: a keyspace is one datacenter";
constexpr std::string_view no_logins = "roles, auth methods and legacy ACLs: give policies to tokens";
constexpr std::string_view no_gossip =
    "Consul's gossip and autopilot: agents come by `quorate serve --join` and go by `quorate node remove`; "
    "servers are added and removed at /v1/operator/raft/peer";

constexpr std::pair<std::string_view, std::string_view> left_out[] = {
    {"connect/", no_mesh},
    {"agent/connect/", no_mesh},
    {"catalog/connect/", no_mesh},
    {"catalog/gateway-services/", no_mesh},
    {"health/connect/", no_mesh},
    {"health/ingress/", no_mesh},
    {"config", no_mesh},
    {"discovery-chain/", no_mesh},
    {"peering", no_federation},
    {"exported-services", no_federation},
    {"coordinate/datacenters", no_federation},
    {"operator/area", no_federation},
    {"acl/", no_logins},
    {"agent/join/", no_gossip},
    {"agent/leave", no_gossip},
    {"agent/force-leave/", no_gossip},
    {"operator/", no_gossip},
    {"agent/reload", "reloading: a server reads its configuration and its service files when it starts"},
    {"agent/token/", "changing an agent's tokens: they stand in the server's configuration"},
    {"agent/monitor", "the stream of the log: read the server's own log"},
    {"coordinate/", "network coordinates"},
    {"event/", "user events: write a key, and watch it"},
};

// Without empty segments, "." and "..", as Go's router demands.
std::string clean_path(std::string_view path) {
  std::string clean;
  for (std::size_t at = 0, end = 0; at < path.size(); at = end + 1) {
    end = std::min(path.find('/', at), path.size());
    const std::string_view segment = path.substr(at, end - at);
    if (segment == "..") {
      clean.resize(clean.empty() ? 0 : clean.rfind('/'));
    } else if (!segment.empty() && segment != ".") {
      clean.append("/").append(segment);
    }
  }
  return clean.empty() || path.ends_with('/') ? clean + "/" : clean;
}

std::string escaped(std::string_view text) {
  std::string out;
  for (const unsigned char c : text) {
    const bool plain = std::isalnum(c) != 0 || std::string_view("/-_.~").contains(static_cast<char>(c));
    out += plain ? std::string(1, static_cast<char>(c)) : fmt::format("%{:02X}", c);
  }
  return out;
}

Reply redirect(std::string_view path, const Request& request) {
  std::string location = escaped(path);
  char mark = '?';
  for (const auto& [name, value] : request.parameters)
    location += std::exchange(mark, '&') + escaped(name) + (value.empty() ? "" : "=" + escaped(value));
  return {.status = 301, .location = std::move(location)};
}

const Route* route_of(std::string_view path) {
  const Route* best = nullptr;
  for (const auto routes : {acl_routes(), agent_routes(), catalog_routes(), cluster_routes(), kv_routes(),
                            query_routes(), session_routes()}) {
    for (const Route& route : routes) {
      const bool fits = route.path.ends_with('/') ? path.starts_with(route.path) : path == route.path;
      if (fits && (best == nullptr || route.path.size() > best->path.size())) best = &route;
    }
  }
  return best;
}

bool allows(const Route& route, std::string_view method) {
  for (std::size_t at = 0, end = 0; at < route.methods.size(); at = end + 1) {
    end = std::min(route.methods.find(',', at), route.methods.size());
    if (route.methods.substr(at, end - at) == method) return true;
  }
  return false;
}

}  // namespace

bool Agent::has_expired(const std::string& secret) const {
  return consul::has_expired(state().directory(), secret);
}

bool has_expired(const model::Directory& directory, const std::string& secret) {
  const std::string* accessor = model::find(directory.secrets, secret);
  const Duration expires = accessor != nullptr ? directory.tokens.at(*accessor).expires : 0s;
  return expires != 0s && expires < wall_time();
}

void Agent::require_own(std::string_view datacenter) const {
  if (!datacenter.empty() && datacenter != settings.datacenter) fail(500, "No path to datacenter");
}

Plan plan_for(const Agent& agent, Request& request) {
  constexpr std::string_view version = "/v1/";
  if (const std::string clean = clean_path(request.path); clean != request.path)
    return redirect(clean, request);
  if (request.path == "/") return Reply{.body = Bytes::literal("Consul Agent (Quorate)")};
  if (!request.path.starts_with(version)) fail(404, "Invalid URL path: the API's paths begin with /v1/");
  const std::string_view path = std::string_view(request.path).substr(version.size());
  const Route* route = route_of(path);
  if (route == nullptr) {
    if (route_of(std::string(path) + "/") != nullptr) return redirect(request.path + "/", request);
    for (const auto& [prefix, what] : left_out) {
      if (path.starts_with(prefix))
        fail(501, fmt::format("Quorate leaves out {}. See the page \"From Consul\".", what));
    }
    fail(404, "Invalid URL path: not a recognized HTTP API endpoint");
  }
  if (!allows(*route, request.method)) {
    return Reply{.status = 405,
                 .body = Bytes::copy(fmt::format("method {} not allowed", request.method)),
                 .allow = fmt::format("OPTIONS,{}", route->methods)};
  }
  request.subject = path.substr(route->path.size());
  if (!path.starts_with("agent/")) agent.require_own(request.get("dc"));
  for (const char* tenant : {"ns", "partition", "peer", "sameness-group"}) {
    if (const auto name = request.get(tenant); !name.empty() && name != "default")
      fail(400, fmt::format("Invalid query parameter: \"{}\": Quorate has no namespaces, partitions or peers",
                            tenant));
  }
  return route->plan(agent, request);
}

}  // namespace quorate::api::consul
