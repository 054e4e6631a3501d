#include "consul/xds/messages.h"

#include <array>

#include <google/protobuf/unknown_field_set.h>

namespace quorate::api::xds {
namespace {

using google::protobuf::UnknownField;

constexpr std::array<std::string_view, 4> kUrls = {
    "type.googleapis.com/envoy.config.cluster.v3.Cluster",
    "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment",
    "type.googleapis.com/envoy.config.listener.v3.Listener",
    "type.googleapis.com/envoy.config.route.v3.RouteConfiguration"};
constexpr std::string_view kManager =
    "type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager";
constexpr std::string_view kRouter = "type.googleapis.com/envoy.extensions.filters.http.router.v3.Router";
constexpr std::string_view kTcpProxy =
    "type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy";

std::string varint(std::uint64_t value) {
  std::string out;
  for (; value >= 0x80; value >>= 7U) out += static_cast<char>(value | 0x80U);
  return out + static_cast<char>(value);
}

// A message is its fields, one behind the other. The name is for whoever reads this file.
std::string field(unsigned number, const char* /*name*/, std::uint64_t value) {
  return varint(number << 3U) + varint(value);
}
std::string field(unsigned number, const char* /*name*/, std::string_view bytes) {
  return (varint(number << 3U | 2U) + varint(bytes.size())).append(bytes);
}

std::string any(std::string_view url, std::string_view message) {
  return field(1, "type_url", url) + field(2, "value", message);
}
std::string resource(Type type, std::string_view message) {
  return field(2, "resources", any(url_of(type), message));
}
std::string over_this_stream() { return field(3, "ads", "") + field(6, "resource_api_version: V3", 2); }
std::string socket_address(const Endpoint& at) {
  return field(1, "socket_address", field(2, "address", at.address) + field(3, "port_value", at.port));
}

std::string virtual_host(std::string_view cluster, const Names& domains) {
  std::string host = field(1, "name", cluster);
  for (const auto& domain : domains) host += field(2, "domains", domain);
  // Without a time-out of 0, Envoy cuts answers off after 15 seconds.
  host += field(3, "routes",
                field(1, "match", field(1, "prefix", "")) +
                    field(2, "route", field(1, "cluster", cluster) + field(8, "timeout", "")));
  return field(2, "virtual_hosts", host);
}

std::string manager(std::string_view name, const std::string& routing) {
  const std::string router =
      field(1, "name", "envoy.filters.http.router") + field(4, "typed_config", any(kRouter, ""));
  return any(kManager, field(2, "stat_prefix", name) + routing + field(5, "http_filters", router));
}

std::string socket_listener(std::string_view name, const Endpoint& at, std::string_view filter,
                            std::string_view config) {
  return resource(
      Type::listener,
      field(1, "name", name) + field(2, "address", socket_address(at)) +
          field(3, "filter_chains",
                field(3, "filters", field(1, "name", filter) + field(4, "typed_config", config))));
}

// The fields of a message that hold text or other messages.
class Fields {
 public:
  explicit Fields(std::string_view message)
      : valid_(set_.ParseFromArray(message.data(), static_cast<int>(message.size()))) {}
  [[nodiscard]] bool valid() const { return valid_; }
  [[nodiscard]] Names all(int number) const {
    Names found;
    for (int i = 0; i < set_.field_count(); ++i) {
      const UnknownField& each = set_.field(i);
      if (each.number() == number && each.type() == UnknownField::TYPE_LENGTH_DELIMITED)
        found.push_back(each.length_delimited());
    }
    return found;
  }
  [[nodiscard]] bool has(int number) const { return !all(number).empty(); }
  [[nodiscard]] std::string operator[](int number) const {
    auto found = all(number);
    return found.empty() ? "" : std::move(found.back());
  }

 private:
  google::protobuf::UnknownFieldSet set_;
  bool valid_;
};

// Of a google.protobuf.Struct: its keys, each with an encoded Value.
std::map<std::string, std::string> members_of(std::string_view message) {
  std::map<std::string, std::string> members;
  for (const auto& entry : Fields(message).all(1)) {
    const Fields pair(entry);
    members[pair[1]] = pair[2];
  }
  return members;
}

void read_node(const Fields& node, Request& request) {
  constexpr int kId = 1, kMetadata = 3, kStringValue = 3, kStructValue = 5;
  request.node = node[kId];
  auto metadata = members_of(node[kMetadata]);
  request.token = Fields(metadata["token"])[kStringValue];
  if (!metadata.contains("listeners")) return;
  const Fields listeners(metadata["listeners"]);
  request.listeners_malformed = !listeners.has(kStructValue);
  for (const auto& [address, service] : members_of(listeners[kStructValue]))
    request.listeners[address] = Fields(service)[kStringValue];
}

}  // namespace

std::string_view url_of(Type type) { return kUrls[static_cast<std::size_t>(type)]; }

std::optional<Request> parse_request(std::string_view message) {
  constexpr int kNode = 2, kNames = 3, kTypeUrl = 4, kNonce = 5, kErrorDetail = 6, kMessage = 2;
  const Fields fields(message);
  if (!fields.valid()) return std::nullopt;
  Request request;
  const std::string url = fields[kTypeUrl];
  for (std::size_t i = 0; i < kUrls.size(); ++i) {
    if (kUrls[i] == url) request.type = static_cast<Type>(i);
  }
  request.names = fields.all(kNames);
  request.nonce = fields[kNonce];
  if (fields.has(kErrorDetail)) request.refusal = Fields(fields[kErrorDetail])[kMessage];
  read_node(Fields(fields[kNode]), request);
  return request;
}

std::string response_head(std::uint64_t version, std::uint64_t nonce) {
  return field(1, "version_info", std::to_string(version)) + field(5, "nonce", std::to_string(nonce));
}

std::string response_type(Type type) { return field(4, "type_url", url_of(type)); }

std::string cluster(std::string_view name) {
  return resource(Type::cluster,
                  field(1, "name", name) + field(2, "type: EDS", 3) +
                      field(3, "eds_cluster_config", field(1, "eds_config", over_this_stream())));
}

std::string assignment(std::string_view name, const std::vector<Endpoint>& endpoints) {
  const auto weight = [](unsigned number, std::uint32_t value) {
    return field(number, "load_balancing_weight", field(1, "value", value));
  };
  std::string locality = field(1, "locality", "") + weight(3, 1);  // gRPC needs both
  for (const auto& each : endpoints) {
    locality += field(2, "lb_endpoints",
                      field(1, "endpoint", field(1, "address", socket_address(each))) +
                          field(2, "health_status: HEALTHY", 1) + weight(4, each.weight));
  }
  return resource(Type::endpoints, field(1, "cluster_name", name) +
                                       (endpoints.empty() ? "" : field(2, "endpoints", locality)));
}

std::string grpc_listener(std::string_view name) {
  const std::string routing = field(4, "route_config", field(1, "name", name) + virtual_host(name, {"*"}));
  return resource(
      Type::listener,
      field(1, "name", name) + field(19, "api_listener", field(1, "api_listener", manager(name, routing))));
}

std::string tcp_listener(std::string_view name, const Endpoint& at, std::string_view cluster) {
  return socket_listener(name, at, "envoy.filters.network.tcp_proxy",
                         any(kTcpProxy, field(1, "stat_prefix", cluster) + field(2, "cluster", cluster)));
}

std::string http_listener(std::string_view name, const Endpoint& at) {
  const std::string routing =
      field(3, "rds",
            field(1, "config_source", over_this_stream()) + field(2, "route_config_name", all_routes)) +
      field(42, "strip_any_host_port", 1);
  return socket_listener(name, at, "envoy.filters.network.http_connection_manager",
                         manager(all_routes, routing));
}

std::string routes(const Names& services, std::string_view domain) {
  std::string table = field(1, "name", all_routes);
  for (const auto& service : services)
    table += virtual_host(service, {service, service + ".service." + std::string(domain)});
  return resource(Type::routes, table);
}

}  // namespace quorate::api::xds
