#include "consul/api/shapes.h"

#include "consul/api/text.h"

namespace quorate::api::consul {
namespace {

constexpr std::string_view no_proxy = R"({"MeshGateway":{},"Expose":{}})";

void write_addresses(Json& out, std::string_view name, const model::Service& service) {
  if (service.tagged_addresses.empty()) return;
  out.key(name).open('{');
  for (const auto& [tag, each] : service.tagged_addresses)
    out.key(tag).open('{').field("Address", each.address).field("Port", each.port).close('}');
  out.close('}');
}

void write_weights(Json& out, std::string_view name, const model::Weights& weights) {
  out.key(name).open('{').field("Passing", weights.passing).field("Warning", weights.warning).close('}');
}

void open_node(Json& out, const model::Node& node, std::string_view datacenter) {
  out.open('{').field("ID", node.id).field("Node", node.name).field("Address", node.address);
  out.field("Datacenter", datacenter).field_or_null("TaggedAddresses", node.tagged_addresses);
}

void write_definition(Json& out, const model::Definition& definition) {
  for (const auto& [name, length] :
       {std::pair("Interval", definition.interval),
        {"Timeout", definition.timeout},
        {"DeregisterCriticalServiceAfter", definition.deregister_critical_service_after},
        {"TTL", definition.ttl}}) {
    if (length > 0s) out.field(name, duration_text(length));
  }
  out.field_if_any("HTTP", definition.http).field_if_any("Method", definition.method);
  out.field_if_any("Body", definition.body).field_if_any("TCP", definition.tcp);
  out.field_if_any("GRPC", definition.grpc).field_if_any("TLSServerName", definition.tls_server_name);
  for (const auto& [name, set] : {std::pair("TLSSkipVerify", definition.tls_skip_verify),
                                  {"DisableRedirects", definition.disable_redirects},
                                  {"TCPUseTLS", definition.tcp_use_tls},
                                  {"GRPCUseTLS", definition.grpc_use_tls}}) {
    if (set) out.field(name, true);
  }
  if (definition.header.empty()) return;
  out.key("Header").open('{');
  for (const auto& [name, values] : definition.header) out.field(name, values);
  out.close('}');
}

void write_any_check(Json& out, const model::Check& check, std::string_view node, std::string_view output,
                     std::string_view service, const model::Names& tags) {
  out.open('{').field("Node", node).field("CheckID", check.id).field("Name", check.name);
  out.field("Status", to_string(check.status)).field("Notes", check.notes).field("Output", output);
  out.field("ServiceID", check.service_id).field("ServiceName", service).field("ServiceTags", tags);
  out.field("Type", check.type).key("Definition").open('{');
  if (!check.by_agent) write_definition(out, check.definition);  // an agent's may hold passwords
  out.close('}').indexes(check.index).close('}');
}

// An element with every field. Filters written for Connect ask for fields that no element has here.
std::string sample_of(Shape shape) {
  const model::Meta map = {{"*", ""}};
  model::Host host;
  host.node = {.tagged_addresses = map, .meta = map};
  const model::Check check;
  const model::Instance instance{&host, {.meta = map, .tagged_addresses = {{"*", {}}}}, {&check}};
  Json out;
  switch (shape) {
    case Shape::node: write_node(out, host.node, {}); break;
    case Shape::service: write_service(out, instance.service); break;
    case Shape::flat: write_flat(out, instance, {}); break;
    case Shape::health: write_health(out, instance, {}); break;
    case Shape::check: write_check(out, host, check); break;
  }
  std::string sample = out.take();
  constexpr std::string_view connect = R"(Connect":{})";
  if (const auto at = sample.find(connect); at != sample.npos)
    sample.replace(at, connect.size(), R"(Connect":{"Native":false},"Kind":"")");
  return sample;
}

}  // namespace

void write_node(Json& out, const model::Node& node, std::string_view datacenter) {
  open_node(out, node, datacenter);
  out.field_or_null("Meta", node.meta).indexes(node.index).close('}');
}

void write_service(Json& out, const model::Service& service) {
  out.open('{').field("ID", service.id).field("Service", service.name).field("Tags", service.tags);
  out.field("Address", service.address);
  write_addresses(out, "TaggedAddresses", service);
  out.field_or_null("Meta", service.meta).field("Port", service.port);
  write_weights(out, "Weights", service.weights);
  out.field("EnableTagOverride", service.enable_tag_override).key("Proxy").raw(no_proxy);
  out.key("Connect").raw("{}").indexes(service.index).close('}');
}

void open_agent_service(Json& out, const model::Service& service) {
  out.open('{').field("ID", service.id).field("Service", service.name).field("Tags", service.tags);
  out.field("Meta", service.meta).field("Port", service.port).field("Address", service.address);
  write_addresses(out, "TaggedAddresses", service);
  write_weights(out, "Weights", service.weights);
  out.field("EnableTagOverride", service.enable_tag_override);
}

void write_flat(Json& out, const model::Instance& instance, std::string_view datacenter) {
  const model::Service& service = instance.service;
  open_node(out, instance.node(), datacenter);
  out.field_or_null("NodeMeta", instance.node().meta).field("ServiceKind", "").field("ServiceID", service.id);
  out.field("ServiceName", service.name)
      .field("ServiceTags", service.tags)
      .field("ServiceAddress", service.address);
  write_addresses(out, "ServiceTaggedAddresses", service);
  write_weights(out, "ServiceWeights", service.weights);
  out.field("ServiceMeta", service.meta).field("ServicePort", service.port);
  out.field("ServiceEnableTagOverride", service.enable_tag_override).key("ServiceProxy").raw(no_proxy);
  out.key("ServiceConnect").raw("{}").indexes(service.index).close('}');
}

void write_health(Json& out, const model::Instance& instance, std::string_view datacenter) {
  write_node(out.open('{').key("Node"), instance.node(), datacenter);
  write_service(out.key("Service"), instance.service);
  out.key("Checks").open('[');
  for (const model::Check* check : instance.host->node_checks) write_check(out, *instance.host, *check);
  for (const model::Check* check : instance.checks)
    write_any_check(out, *check, instance.node().name, check->output, instance.service.name,
                    instance.service.tags);
  out.close(']').close('}');
}

void write_check(Json& out, const model::Host& host, const model::Check& check, bool latest) {
  static const model::Service none;
  const model::Instance* instance = host.service(check.service_id);
  const model::Service& service = instance != nullptr ? instance->service : none;
  write_any_check(out, check, host.node.name, latest ? check.latest_output() : check.output, service.name,
                  service.tags);
}

void write_check(Json& out, const model::PlacedCheck& placed) {
  write_any_check(out, placed.check, placed.node, placed.check.output, placed.service_name,
                  placed.service_tags);
}

void write_entry(Json& out, const model::Entry& entry) {
  out.open('{').field("LockIndex", entry.lock_index).field("Key", entry.key).field("Flags", entry.flags);
  out.key("Value").raw(entry.value.empty() ? "null" : '"' + to_base64(entry.value.view()) + '"');
  out.field_if_any("Session", entry.session).indexes(entry.index).close('}');
}

Filter filter_of(const Request& request, Shape shape) {
  const std::string_view expression = request.get("filter");
  return expression.empty() ? Filter() : Filter(expression, sample_of(shape));
}

}  // namespace quorate::api::consul
