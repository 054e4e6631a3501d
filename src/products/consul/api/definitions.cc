#include "consul/api/definitions.h"

#include <algorithm>

#include <fmt/format.h>

#include "consul/api/text.h"

namespace quorate::api::consul {
namespace {

constexpr std::string_view no_connect =
    "Quorate has no Connect. Envoy and gRPC find services by xDS; see the page \"From Consul\"";

std::uint32_t count_in(Fields& fields, std::string_view name) {
  return static_cast<std::uint32_t>(fields.number(name, INT32_MAX));
}

std::uint16_t port_in(Fields& fields) {
  return static_cast<std::uint16_t>(fields.number("Port", UINT16_MAX));
}

// `status` is that of what Consul's two ways to register refuse.
model::Service service_in(Fields& fields, std::string_view name_field, int status) {
  model::Service service{.id = fields.text("ID"),
                         .name = fields.text(name_field),
                         .tags = fields.texts("Tags"),
                         .address = fields.text("Address"),
                         .port = port_in(fields),
                         .meta = fields.meta("Meta"),
                         .enable_tag_override = fields.flag("EnableTagOverride")};
  if (service.id.empty()) service.id = service.name;
  for (const auto& [tag, value] : fields.members("TaggedAddresses")) {
    Fields tagged(*value, "TaggedAddresses." + tag);
    service.tagged_addresses[tag] = {tagged.text("Address"), port_in(tagged)};
    tagged.finish();
  }
  // Go's client sends weights of zero to the catalog where it means none.
  if (Fields weights = fields.object("Weights"); status == 400 ? fields.has("Weights") : !weights.blank()) {
    service.weights = {count_in(weights, "Passing"), count_in(weights, "Warning")};
    weights.finish();
    if (service.weights.passing == 0) fail(status, "Invalid Weights: Passing must be greater than 0");
    if (std::max(service.weights.passing, service.weights.warning) > UINT16_MAX)
      fail(status, "Invalid Weights: DNS Weight must be between 0 and 65535");
  }
  if (service.address == "0.0.0.0" || service.address == "::" || service.address == "[::]")
    fail(status, "Invalid service address");
  if (const std::string why = meta_error(service.meta); !why.empty())
    fail(status, "Invalid Service Meta: " + why);
  if (fields.text("Kind") != "typical") fields.refuse({"Kind"}, no_connect);
  fields.refuse({"Proxy", "Connect", "PeerName"}, no_connect);
  if (fields.object("Connect").has("SidecarService"))  // an empty one asks for a sidecar too
    fail(400, fmt::format("The field Connect is refused: {}", no_connect));
  fields.refuse({"SocketPath", "Locality"}, "Quorate keeps only an address and a port");
  fields.refuse_tenants();
  return service;
}

model::Definition definition_in(Fields& fields) {
  model::Definition definition{
      .ttl = fields.duration("TTL"),
      .http = fields.text("HTTP"),
      .method = fields.text("Method"),
      .body = fields.text("Body"),
      .disable_redirects = fields.flag("DisableRedirects"),
      .tcp = fields.text("TCP"),
      .tcp_use_tls = fields.flag("TCPUseTLS"),
      .grpc = fields.text("GRPC"),
      .grpc_use_tls = fields.flag("GRPCUseTLS"),
      .tls_skip_verify = fields.flag("TLSSkipVerify"),
      .tls_server_name = fields.text("TLSServerName"),
      .interval = fields.duration("Interval"),
      .timeout = std::max(fields.duration("Timeout"), Duration()),
      .success_before_passing = count_in(fields, "SuccessBeforePassing"),
      .failures_before_warning = count_in(fields, "FailuresBeforeWarning"),
      .failures_before_critical = count_in(fields, "FailuresBeforeCritical"),
      .output_max_size = count_in(fields, "OutputMaxSize"),
      .deregister_critical_service_after = fields.duration("DeregisterCriticalServiceAfter")};
  for (const auto& [name, values] : fields.members("Header"))
    definition.header[name] = fields.texts_in(*values, "Header." + name);
  fields.refuse({"Args", "ScriptArgs", "Script", "Shell", "DockerContainerID"},
                "Quorate runs no scripts. Let the script report to a TTL check");
  fields.refuse({"AliasNode", "AliasService", "UDP", "H2PING", "OSService"},
                "Quorate has checks by TTL, HTTP, TCP and gRPC");
  return definition;
}

std::string type_of(const model::Definition& definition) {
  if (!definition.http.empty()) return "http";
  if (!definition.tcp.empty()) return "tcp";
  if (!definition.grpc.empty()) return "grpc";
  return definition.ttl > 0s ? "ttl" : "";
}

model::Status status_in(Fields& fields) {
  const std::string name = fields.text("Status");
  const auto status = name.empty() ? model::Status::critical : model::status_named(name);
  if (!status) fail(400, "Status for checks must 'passing', 'warning', 'critical'");
  return *status;
}

model::Check check_to_run(Fields& fields, const Accepts& accepts) {
  model::Check check{.id = fields.text("CheckID"),
                     .name = fields.text("Name"),
                     .status = status_in(fields),
                     .notes = fields.text("Notes"),
                     .definition = definition_in(fields)};
  if (std::string id = fields.text("ID"); !id.empty()) check.id = std::move(id);
  fields.refuse_tenants();
  fields.finish();
  const model::Definition& definition = check.definition;
  const int targets = !definition.http.empty() + !definition.tcp.empty() + !definition.grpc.empty();
  if (targets > 1) fail(400, "Invalid check: only one of HTTP, TCP and GRPC may be given");
  if (targets == 0 && definition.ttl <= 0s) fail(400, "Invalid check: TTL must be > 0 for TTL checks");
  if (targets == 1 && definition.ttl > 0s)
    fail(400, "Invalid check: Interval and TTL cannot both be specified");
  if (targets == 1 && definition.interval <= 0s)
    fail(400, "Invalid check: Interval must be > 0 for HTTP, TCP, or gRPC checks");
  if (targets == 1) {
    if (const auto accepted = accepts(definition); !accepted) fail(400, "Invalid check: " + accepted.error());
  }
  if (check.id == model::serf_health) fail(400, "Invalid check: the ID serfHealth is the node's own");
  check.type = type_of(definition);
  return check;
}

}  // namespace

std::string meta_error(const model::Meta& meta) {
  if (meta.size() > 64) return "Node metadata cannot contain more than 64 key/value pairs";
  for (const auto& [key, value] : meta) {
    const char* why = key.empty()                  ? "Key cannot be blank"
                      : !is_plain_name(key)        ? "Key contains invalid characters"
                      : key.size() > 128           ? "Key is too long (limit: 128 characters)"
                      : key.starts_with("consul-") ? "Key prefix 'consul-' is reserved for internal use"
                      : value.size() > 512         ? "Value is too long (limit: 512 characters)"
                                                   : nullptr;
    if (why != nullptr) return fmt::format("Couldn't load metadata pair ('{}', '{}'): {}", key, value, why);
  }
  return {};
}

model::Node catalog_node(Fields& fields, std::string_view meta_name) {
  model::Node node{.name = fields.text("Node"),
                   .address = fields.text("Address"),
                   .id = fields.text("ID"),
                   .tagged_addresses = fields.meta("TaggedAddresses"),
                   .meta = fields.meta(meta_name),
                   .index = {0, fields.number("ModifyIndex")}};
  if (!node.id.empty() && !is_uuid(node.id)) fail(500, "Bad node ID: it must be a UUID");
  fields.refuse_tenants();
  return node;
}

model::Service catalog_service(Fields fields) {
  model::Service service = service_in(fields, "Service", 500);
  service.index.modify = fields.number("ModifyIndex");
  fields.pass_over({"CreateIndex", "ContentHash", "Datacenter"});
  fields.finish();
  return service;
}

model::Check catalog_check(Fields fields, std::string& node) {
  Fields definition = fields.object("Definition");
  model::Check check{.id = fields.text("CheckID"),
                     .name = fields.text("Name"),
                     .status = status_in(fields),
                     .notes = fields.text("Notes"),
                     .output = fields.text("Output"),
                     .service_id = fields.text("ServiceID"),
                     .type = fields.text("Type"),
                     .definition = definition_in(definition),
                     .index = {0, fields.number("ModifyIndex")}};
  definition.finish();
  if (check.id.empty()) check.id = check.name;
  if (check.type.empty()) check.type = type_of(check.definition);
  node = fields.text("Node");
  fields.pass_over({"ServiceName", "ServiceTags", "CreateIndex", "Interval", "Timeout"});
  fields.refuse_tenants();
  fields.finish();
  return check;
}

model::Register agent_service(const boost::json::value& body, const Accepts& accepts) {
  Fields fields(body, "");
  model::Service service = service_in(fields, "Name", 400);
  std::vector<Fields> checks = fields.objects("Checks");
  if (Fields one = fields.object("Check"); !one.blank()) checks.insert(checks.begin(), std::move(one));
  fields.pass_over({"Token"});  // as in Consul, the request's own counts
  fields.finish();
  if (service.name.empty()) fail(400, "Missing service name");
  if (service.id == model::server_service) fail(400, "The service ID consul is the server's own");
  if (const int version = ip_version(service.address); version != 0) {
    for (const char* net : {"lan", "wan"})
      service.tagged_addresses.try_emplace(fmt::format("{}_ipv{}", net, version), service.address,
                                           service.port);
  }
  model::Register request{.by_agent = true};
  for (Fields& each : checks) {
    model::Check check = check_to_run(each, accepts);
    if (check.id.empty())
      check.id =
          "service:" + service.id + (checks.size() > 1 ? fmt::format(":{}", request.checks.size() + 1) : "");
    if (check.name.empty()) check.name = fmt::format("Service '{}' check", service.name);
    check.service_id = service.id;
    request.checks.push_back(std::move(check));
  }
  request.service = std::move(service);
  return request;
}

model::Check agent_check(const boost::json::value& body, const Accepts& accepts) {
  Fields fields(body, "");
  std::string service_id = fields.text("ServiceID");
  if (fields.text("Name").empty()) fail(400, "Missing check name");
  fields.pass_over({"Token"});
  model::Check check = check_to_run(fields, accepts);
  check.service_id = std::move(service_id);
  if (check.id.empty()) check.id = check.name;
  if (check.id == model::serf_health) fail(400, "Invalid check: the ID serfHealth is the node's own");
  return check;
}

}  // namespace quorate::api::consul
