// /v1/catalog/ and /v1/health/.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "consul/api/definitions.h"
#include "consul/api/routes.h"
#include "consul/api/shapes.h"
#include "consul/api/text.h"
#include "consul/model/prepared.h"

namespace quorate::api::consul {
namespace {

using model::Resource;
using Kind = model::Topic::Kind;

// What the parameters of a request select.
struct Selection {
  Selection(const Agent& of, const Request& request, Shape shape)
      : agent(of), filter(filter_of(request, shape)), tags(request.all("tag")), near(request.get("near")) {
    std::erase(tags, "");
    for (const std::string& pair : request.all("node-meta")) {
      const std::size_t colon = pair.find(':');
      node_meta[pair.substr(0, colon)] = colon == pair.npos ? "" : pair.substr(colon + 1);
    }
    if (near == "_agent") near = agent.settings.node.name;
  }

  [[nodiscard]] bool takes(const model::Node& node) const { return model::holds(node.meta, node_meta); }
  [[nodiscard]] std::vector<const model::Host*> hosts() const {
    std::vector<const model::Host*> all;
    for (const auto& [name, host] : agent.catalog().hosts()) {
      if (takes(host.node)) all.push_back(&host);
    }
    std::ranges::stable_partition(
        all, [this](const auto* host) { return model::same_name(host->node.name, near); });
    return all;
  }
  [[nodiscard]] std::vector<const model::Instance*> instances(const std::string& service) const {
    auto all = agent.catalog().instances(service);
    std::erase_if(all, [this](const model::Instance* each) {
      const auto has = [each](const std::string& tag) { return each->service.has_tag(tag); };
      return !takes(each->node()) || !std::ranges::all_of(tags, has);
    });
    if (!near.empty()) model::put_first(all, near, {});
    return all;
  }
  void add(Json& out, const model::Host& host, const model::Check& check,
           const model::Authorizer& may) const {
    const model::Instance* instance = host.service(check.service_id);
    if (instance != nullptr ? may.sees(host.node, instance->service)
                            : may.reads(Resource::node, host.node.name))
      out.element(filter, nullptr, [&] { write_check(out, host, check); });
  }
  [[nodiscard]] std::string_view datacenter() const { return agent.settings.datacenter; }

  const Agent& agent;
  Filter filter;
  model::Names tags;
  std::string near;
  model::Meta node_meta;
};

Plan catalog_register(const Agent& agent, const Request& request) {
  const auto body = parse_body(request.body);
  Fields fields(body, "");
  model::Register change{.node = catalog_node(fields, "NodeMeta"),
                         .skip_node_update = fields.flag("SkipNodeUpdate")};
  if (fields.has("Service")) change.service = catalog_service(fields.object("Service"));
  std::vector<Fields> checks = fields.objects("Checks");
  if (fields.has("Check")) checks.push_back(fields.object("Check"));
  agent.require_own(fields.text("Datacenter"));
  fields.pass_over({"WriteRequest", "Token"});
  fields.finish();
  if (change.node.name.empty()) fail(500, "Must provide node");
  if (change.node.address.empty() && !change.skip_node_update)
    fail(500, "Must provide address if SkipNodeUpdate is not set");
  for (Fields& each : checks) {
    std::string node;
    const model::Check& check = change.checks.emplace_back(catalog_check(std::move(each), node));
    if (!node.empty() && !model::same_name(node, change.node.name)) {
      fail(500, fmt::format("Node '{}' for check '{}' doesn't match register request node '{}'", node,
                            check.id, change.node.name));
    }
  }
  return Write{std::move(change), truth_reply};
}

Plan catalog_deregister(const Agent& agent, const Request& request) {
  const auto body = parse_body(request.body);
  Fields fields(body, "");
  model::Deregister change{fields.text("Node"), fields.text("ServiceID"), fields.text("CheckID")};
  agent.require_own(fields.text("Datacenter"));
  fields.pass_over({"Address", "WriteRequest", "Token"});
  fields.refuse_tenants();
  fields.finish();  // a misspelt ServiceID would remove the whole node
  return Write{std::move(change), [](const model::Result& result) {
                 if (!result.why.empty()) fail(500, result.why);
                 return json_reply("true");
               }};
}

Plan catalog_nodes(const Agent& agent, const Request& request) {
  return Read{{Kind::nodes}, [select = Selection(agent, request, Shape::node)](const model::Authorizer& may) {
                Json out;
                out.open('[');
                for (const model::Host* host : select.hosts()) {
                  if (may.reads(Resource::node, host->node.name))
                    out.element(select.filter, nullptr,
                                [&] { write_node(out, host->node, select.datacenter()); });
                }
                return out.close(']').reply();
              }};
}

Plan catalog_services(const Agent& agent, const Request& request) {
  Selection select(agent, request, Shape::flat);
  const bool all = select.filter.empty() && select.node_meta.empty();
  return Read{{all ? Kind::services : Kind::catalog}, [select, all](const model::Authorizer& may) {
                std::map<std::string_view, std::set<std::string_view>> found;
                for (const auto& [key, offer] : select.agent.catalog().offers()) {
                  if (all) {
                    for (const auto& [name, spelling] : offer.spellings) {
                      auto& tags = found[name];
                      for (const auto& [tag, count] : spelling.tags) tags.insert(tag);
                    }
                    continue;
                  }
                  for (const auto& [id, each] : offer.instances) {
                    Json flat;
                    const model::Instance& instance = *each;
                    if (select.takes(instance.node()) && flat.element(select.filter, nullptr, [&] {
                          write_flat(flat, instance, select.datacenter());
                        }))
                      found[instance.service.name].insert(instance.service.tags.begin(),
                                                          instance.service.tags.end());
                  }
                }
                Json out;
                out.open('{');
                for (const auto& [name, tags] : found) {
                  if (may.reads(Resource::service, name))
                    out.field(name, model::Names(tags.begin(), tags.end()));
                }
                return out.close('}').reply();
              }};
}

template <Shape shape>
Plan service_instances(const Agent& agent, const Request& request) {
  const std::string name = model::lower(request.named("service name"));
  const bool passing = shape == Shape::health && request.flag("passing");
  return Read{
      {shape == Shape::health ? Kind::health : Kind::service, name},
      [select = Selection(agent, request, shape), name, passing](const model::Authorizer& may) {
        const auto write = shape == Shape::health ? write_health : write_flat;
        Json out;
        out.open('[');
        for (const model::Instance* each : select.instances(name)) {
          if (may.sees(each->node(), each->service) && (!passing || each->status() == model::Status::passing))
            out.element(select.filter, nullptr, [&] { write(out, *each, select.datacenter()); });
        }
        return out.close(']').reply();
      }};
}

// A node may also be named by its id. Then no topic of a name tells of it.
template <bool as_list>
Plan node_services(const Agent& agent, const Request& request) {
  const std::string name = model::lower(request.named("node name"));
  const bool by_id = is_uuid(name);
  return Read{by_id ? model::Topic{Kind::catalog} : model::Topic{Kind::node, name},
              [select = Selection(agent, request, Shape::service), name](const model::Authorizer& may) {
                const model::Host* host = select.agent.catalog().host(name);
                if (host == nullptr) host = select.agent.catalog().host_with_id(name);
                if (host == nullptr || !may.reads(Resource::node, host->node.name))
                  return json_reply(as_list ? R"({"Node":null,"Services":null})" : "null");
                Json out;
                write_node(out.open('{').key("Node"), host->node, select.datacenter());
                out.key("Services").open(as_list ? '[' : '{');
                for (const auto& [id, each] : host->services) {
                  const model::Service& service = each.service;
                  if (may.reads(Resource::service, service.name))
                    out.element(select.filter, as_list ? nullptr : &id, [&] { write_service(out, service); });
                }
                return out.close(as_list ? ']' : '}').close('}').reply();
              }};
}

Plan health_node(const Agent& agent, const Request& request) {
  const std::string name = model::lower(request.named("node name"));
  return Read{{Kind::node, name},
              [select = Selection(agent, request, Shape::check), name](const model::Authorizer& may) {
                Json out;
                out.open('[');
                if (const model::Host* host = select.agent.catalog().host(name)) {
                  for (const auto& [id, check] : host->checks) select.add(out, *host, check, may);
                }
                return out.close(']').reply();
              }};
}

Plan health_checks(const Agent& agent, const Request& request) {
  const std::string name = model::lower(request.named("service name"));
  Selection select(agent, request, Shape::check);
  select.tags.clear();  // Consul takes none here
  return Read{{Kind::health, name}, [select, name](const model::Authorizer& may) {
                Json out;
                out.open('[');
                for (const model::Instance* each : select.instances(name)) {
                  for (const model::Check* check : each->checks) select.add(out, *each->host, *check, may);
                }
                return out.close(']').reply();
              }};
}

Plan health_state(const Agent& agent, const Request& request) {
  const std::string& state = request.named("check state");
  return Read{{Kind::checks},
              [select = Selection(agent, request, Shape::check), state](const model::Authorizer& may) {
                Json out;
                out.open('[');
                for (const model::Host* host : select.hosts()) {
                  for (const auto& [id, check] : host->checks) {
                    if (state == "any" || state == to_string(check.status))
                      select.add(out, *host, check, may);
                  }
                }
                return out.close(']').reply();
              }};
}

constexpr Route catalog_table[] = {
    {"catalog/register", "PUT", catalog_register},
    {"catalog/deregister", "PUT", catalog_deregister},
    {"catalog/nodes", "GET", catalog_nodes},
    {"catalog/services", "GET", catalog_services},
    {"catalog/service/", "GET", service_instances<Shape::flat>},
    {"catalog/node/", "GET", node_services<false>},
    {"catalog/node-services/", "GET", node_services<true>},
    {"health/service/", "GET", service_instances<Shape::health>},
    {"health/node/", "GET", health_node},
    {"health/checks/", "GET", health_checks},
    {"health/state/", "GET", health_state},
};

}  // namespace

std::span<const Route> catalog_routes() { return catalog_table; }

}  // namespace quorate::api::consul
