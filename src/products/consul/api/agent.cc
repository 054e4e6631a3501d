// /v1/agent/: the services and checks of this node. They live in the catalog and nowhere else.
#include <algorithm>

#include <fmt/format.h>

#include "consul/api/definitions.h"
#include "consul/api/routes.h"
#include "consul/api/shapes.h"
#include "consul/api/text.h"

namespace quorate::api::consul {
namespace {

using model::Resource;

const model::Host& own_host(const Agent& agent) {
  static const model::Host none;
  const model::Host* host = agent.catalog().host(agent.settings.node.name);
  return host != nullptr ? *host : none;
}

const model::Instance* own_service(const model::Host& host, std::string_view id) {
  return id == model::server_service ? nullptr : host.service(id);
}

template <class Render>
Read of_own_host(const Agent& agent, Render render) {
  return {{model::Topic::Kind::node, model::lower(agent.settings.node.name)},
          [&agent, render](const model::Authorizer& may) { return render(own_host(agent), may); },
          Read::Kind::local};
}

Write register_here(const Agent& agent, model::Register change) {
  change.node = agent.settings.node;
  change.by_agent = true;
  return {std::move(change), empty_reply};
}

// A client agent has the same settings for checks as the server that is asked.
Accepts accepts_of(const Agent& agent) {
  return [&agent](const model::Definition& definition) { return agent.backend.accepts(definition); };
}

[[noreturn]] void unknown(const char* what, const std::string& id) {
  fail(404, fmt::format("Unknown {} ID \"{}\"", what, id));
}

Plan agent_services(const Agent& agent, const Request& request) {
  return of_own_host(agent, [filter = filter_of(request, Shape::service)](const model::Host& host,
                                                                          const model::Authorizer& may) {
    Json out;
    out.open('{');
    for (const auto& [id, each] : host.services) {
      const model::Service& service = each.service;
      if (id != model::server_service && may.reads(Resource::service, service.name))
        out.element(filter, &id, [&] { open_agent_service(out, service), out.close('}'); });
    }
    return out.close('}').reply();
  });
}

Plan agent_service_by_id(const Agent& agent, const Request& request) {
  return of_own_host(
      agent, [id = request.named("service ID")](const model::Host& host, const model::Authorizer& may) {
        const model::Instance* instance = own_service(host, id);
        if (instance == nullptr) fail(404, "unknown service ID: " + id);
        require(may.reads(Resource::service, instance->service.name));
        const std::string hash = fmt::format("{:016x}", instance->service.index.modify);
        Json out;
        open_agent_service(out, instance->service);
        Reply reply = out.field("ContentHash", hash).close('}').reply();
        reply.hash = hash;
        return reply;
      });
}

Plan agent_checks(const Agent& agent, const Request& request) {
  return of_own_host(agent, [filter = filter_of(request, Shape::check)](const model::Host& host,
                                                                        const model::Authorizer& may) {
    Json out;
    out.open('{');
    for (const auto& each : host.checks) {
      const model::Instance* instance = host.service(each.second.service_id);
      const bool seen = instance != nullptr ? may.reads(Resource::service, instance->service.name)
                                            : may.reads(Resource::node, host.node.name);
      if (seen && each.first != model::serf_health)
        out.element(filter, &each.first, [&] { write_check(out, host, each.second, true); });
    }
    return out.close('}').reply();
  });
}

// For load balancers: the status of the answer tells the health. Maintenance is worse than critical.
class Verdict {
 public:
  void add(const model::Instance& instance) {
    for (const auto* checks : {&instance.host->node_checks, &instance.checks}) {
      for (const model::Check* check : *checks) {
        if (check->id != model::serf_health)
          worst_ = std::max(worst_, check->type == "maintenance" ? 3 : static_cast<int>(check->status));
      }
    }
  }
  [[nodiscard]] const char* word() const {
    return std::array{"passing", "warning", "critical", "maintenance"}[worst_];
  }
  [[nodiscard]] int status() const { return std::array{200, 429, 503, 503}[worst_]; }

 private:
  int worst_ = 0;
};

std::vector<const model::Instance*> own_instances(const Agent& agent, const std::string& wanted,
                                                  bool by_name) {
  const model::Host& host = own_host(agent);
  auto all = by_name ? agent.catalog().instances(wanted) : std::vector{host.service(wanted)};
  std::erase_if(all, [&](const model::Instance* each) {
    return each == nullptr || each->host != &host || each->service.id == model::server_service ||
           (by_name && each->service.name != wanted);
  });
  return all;
}

template <bool by_name>
Plan agent_health(const Agent& agent, const Request& request) {
  const std::string& wanted = request.named(by_name ? "service Name" : "serviceID");
  const bool text = request.has("format") ? request.get("format") == "text" : request.wants_text;
  return of_own_host(agent, [&agent, wanted, text](const model::Host& host, const model::Authorizer& may) {
    if (by_name) require(may.reads(Resource::service, wanted));
    Json out;
    Verdict of_all;
    bool found = false;
    if (by_name) out.open('[');
    for (const model::Instance* instance : own_instances(agent, wanted, by_name)) {
      const model::Instance& each = *instance;
      require(may.reads(Resource::service, each.service.name));
      found = true;
      Verdict own;
      own.add(each);
      of_all.add(each);
      open_agent_service(out.open('{').field("AggregatedStatus", own.word()).key("Service"), each.service);
      out.close('}').key("Checks").open('[');
      for (const auto* checks : {&host.node_checks, &each.checks}) {
        for (const model::Check* check : *checks) {
          if (check->id != model::serf_health) write_check(out, host, *check, true);
        }
      }
      out.close(']').close('}');
    }
    if (text && !found) fail(404, fmt::format("Service{} {} Not Found", by_name ? "Name" : "Id", wanted));
    if (text) return Reply{.status = of_all.status(), .body = Bytes::literal(of_all.word())};
    if (by_name) out.close(']');
    if (!by_name && !found) out.raw(R"({"AggregatedStatus":"critical","Service":null,"Checks":null})");
    return out.reply(found ? of_all.status() : 404);
  });
}

Plan service_register(const Agent& agent, const Request& request) {
  model::Register change = agent_service(parse_body(request.body), accepts_of(agent));
  change.replace_checks = request.flag("replace-existing-checks");
  return register_here(agent, std::move(change));
}

Plan check_register(const Agent& agent, const Request& request) {
  return register_here(agent, {.checks = {agent_check(parse_body(request.body), accepts_of(agent))}});
}

template <bool of_service>
Plan agent_deregister(const Agent& agent, const Request& request) {
  const char* what = of_service ? "service" : "check";
  const std::string& id = request.named(of_service ? "service ID" : "check ID");
  if (id == (of_service ? model::server_service : model::serf_health)) unknown(what, id);
  return Write{model::Deregister{agent.settings.node.name, of_service ? id : "", of_service ? "" : id},
               [what, id](const model::Result& result) {
                 if (!result.done) unknown(what, id);
                 return Reply();
               }};
}

Write update_check(const Agent& agent, const Request& request, model::Status status, std::string output) {
  const std::string& id = request.named("check ID");
  const model::Check* check = own_host(agent).check(id);
  const std::size_t most = check && check->definition.output_max_size != 0 ? check->definition.output_max_size
                                                                           : usual_output_bytes;
  if (output.size() > most)
    output = fmt::format("{} ... (captured {} of {} bytes)", output.substr(0, most), most, output.size());
  return {model::UpdateCheck{agent.settings.node.name, id, status, std::move(output)}, empty_reply};
}

template <model::Status status>
Plan check_is(const Agent& agent, const Request& request) {
  return update_check(agent, request, status, std::string(request.get("note")));
}

Plan check_update(const Agent& agent, const Request& request) {
  const auto body = parse_body(request.body);
  Fields fields(body, "");
  const auto status = model::status_named(fields.text("Status"));
  if (!status) fail(400, fmt::format("Invalid check status: '{}'", fields.text("Status")));
  return update_check(agent, request, *status, fields.text("Output"));
}

template <bool of_service>
Plan maintenance(const Agent& agent, const Request& request) {
  const std::string service = of_service ? request.named("service ID") : "";
  if (!request.has("enable")) fail(400, "Missing value for enable");
  const auto enable = flag_in(request.get("enable"));
  if (!enable) fail(400, fmt::format("Invalid value for enable: \"{}\"", request.get("enable")));
  const model::Host& host = own_host(agent);
  if (of_service && agent.backend.caught_up() && own_service(host, service) == nullptr)
    unknown("service", service);
  const std::string id =
      std::string(of_service ? model::service_maintenance : model::node_maintenance) + service;
  if (!*enable)
    return Write{model::Deregister{.node = agent.settings.node.name, .check_id = id}, empty_reply};
  std::string reason(host.check(id) != nullptr ? host.check(id)->notes : request.get("reason"));
  if (reason.empty()) {
    reason = fmt::format(
        "Maintenance mode is enabled for this {}, but no reason was provided. This is a default message.",
        of_service ? "service" : "node");
  }
  return register_here(agent,
                       {.checks = {{.id = id,
                                    .name = of_service ? "Service Maintenance Mode" : "Node Maintenance Mode",
                                    .notes = std::move(reason),
                                    .service_id = service,
                                    .type = "maintenance"}}});
}

constexpr Route agent_table[] = {
    {"agent/services", "GET", agent_services},
    {"agent/service/", "GET", agent_service_by_id},
    {"agent/checks", "GET", agent_checks},
    {"agent/health/service/id/", "GET", agent_health<false>},
    {"agent/health/service/name/", "GET", agent_health<true>},
    {"agent/service/register", "PUT", service_register},
    {"agent/service/deregister/", "PUT", agent_deregister<true>},
    {"agent/service/maintenance/", "PUT", maintenance<true>},
    {"agent/maintenance", "PUT", maintenance<false>},
    {"agent/check/register", "PUT", check_register},
    {"agent/check/deregister/", "PUT", agent_deregister<false>},
    {"agent/check/pass/", "PUT", check_is<model::Status::passing>},
    {"agent/check/warn/", "PUT", check_is<model::Status::warning>},
    {"agent/check/fail/", "PUT", check_is<model::Status::critical>},
    {"agent/check/update/", "PUT", check_update},
};

}  // namespace

std::span<const Route> agent_routes() { return agent_table; }

}  // namespace quorate::api::consul
