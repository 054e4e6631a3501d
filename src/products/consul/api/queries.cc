// /v1/query: prepared queries.
#include <algorithm>
#include <random>

#include <fmt/format.h>

#include "consul/api/json_in.h"
#include "consul/api/routes.h"
#include "consul/api/shapes.h"
#include "consul/api/text.h"
#include "consul/model/prepared.h"

namespace quorate::api::consul {
namespace {

constexpr std::string_view hidden_token = "<hidden>";
constexpr std::string_view template_type = "name_prefix_match";

[[noreturn]] void bad_query(const std::string& why) { fail(500, "Invalid prepared query: " + why); }

void write_query(Json& out, const model::Query& query, const model::Authorizer& may) {
  const bool shown = query.token.empty() || may.writes(model::Resource::acl);
  out.open('{').field("ID", query.id).field("Name", query.name).field("Session", query.session);
  out.field("Token", shown ? std::string_view(query.token) : hidden_token);
  out.key("Template")
      .open('{')
      .field("Type", query.is_template ? template_type : "")
      .field("Regexp", query.regexp);
  out.field("RemoveEmptyTags", query.remove_empty_tags).close('}');
  out.key("Service").open('{').field("Service", query.service).key("Failover").open('{');
  out.field("NearestN", query.nearest_n).key("Datacenters").raw("null").close('}');
  out.field("OnlyPassing", query.only_passing).field_or_null("IgnoreCheckIDs", query.ignore_check_ids);
  out.field("Near", query.near).field_or_null("Tags", query.tags).field_or_null("NodeMeta", query.node_meta);
  out.field_or_null("ServiceMeta", query.service_meta).field("Connect", false).close('}');
  out.key("DNS").open('{').field("TTL", query.dns_ttl_text).close('}').indexes(query.index).close('}');
}

model::Query query_in(const Request& request, std::string id) {
  const auto body = parse_body(request.body);
  Fields fields(body, "");
  Fields service = fields.object("Service");
  Fields failover = service.object("Failover");
  Fields of_template = fields.object("Template");
  const std::string type = of_template.text("Type");
  model::Query query{.id = std::move(id),
                     .name = fields.text("Name"),
                     .session = model::lower(fields.text("Session")),
                     .token = fields.text("Token"),
                     .service = service.text("Service"),
                     .tags = service.texts("Tags"),
                     .only_passing = service.flag("OnlyPassing"),
                     .ignore_check_ids = service.texts("IgnoreCheckIDs"),
                     .near = service.text("Near"),
                     .node_meta = service.meta("NodeMeta"),
                     .service_meta = service.meta("ServiceMeta"),
                     .nearest_n = static_cast<std::uint32_t>(failover.number("NearestN", INT32_MAX)),
                     .dns_ttl_text = fields.object("DNS").text("TTL"),
                     .is_template = !type.empty(),
                     .regexp = of_template.text("Regexp"),
                     .remove_empty_tags = of_template.flag("RemoveEmptyTags")};
  failover.refuse({"Datacenters", "Targets"}, "Quorate has no federation");
  service.refuse({"Connect", "Peer", "SamenessGroup"}, "Quorate has no Connect and no peers");
  service.refuse_tenants();
  if (query.service.empty()) bad_query("Must provide a Service name to query");
  if (query.token == hidden_token)
    bad_query("Bad Token '<hidden>': the query was read without the right to its token");
  const auto ttl = query.dns_ttl_text.empty() ? Duration() : duration_in(query.dns_ttl_text);
  if (!ttl || *ttl < 0s) bad_query(fmt::format("Bad DNS TTL '{}'", query.dns_ttl_text));
  query.dns_ttl = *ttl;
  if (!query.is_template) return query;
  if (type != template_type) bad_query(fmt::format("Bad Template.Type '{}'", type));
  if (const std::string why = model::template_error(query); !why.empty()) bad_query(why);
  return query;
}

bool sees_query(const model::Authorizer& may, const model::Query& query) {
  if (may.writes(model::Resource::acl)) return true;
  return (!query.name.empty() || query.is_template) && may.reads(model::Resource::query, query.name);
}

Plan all_queries(const Agent& agent, const Request& request) {
  if (request.method == "POST") {
    const std::string id = random_uuid();
    model::Query query = query_in(request, id);
    return Write{model::SetQuery{std::move(query), true},
                 [id](const model::Result&) { return Json().open('{').field("ID", id).close('}').reply(); }};
  }
  return Read{{model::Topic::Kind::queries}, [&agent](const model::Authorizer& may) {
                Json out;
                out.open('[');
                for (const auto& [id, query] : agent.state().directory().queries) {
                  if (sees_query(may, query)) write_query(out, query, may);
                }
                return out.close(']').reply();
              }};
}

Read run_query(const Agent& agent, const Request& request, const std::string& name, bool explain) {
  const auto limit = request.get("limit").empty() ? 0 : number_in(request.get("limit"));
  if (!limit) fail(500, "Bad limit: it must be a whole number");
  if (request.flag("connect")) fail(501, "Quorate leaves out Connect.");
  const model::Asker asker{agent.settings.node.name, agent.settings.datacenter, request.caller};
  const auto render = [&agent, name, explain, asker, limit = *limit,
                       near = std::string(request.get("near"))](const model::Authorizer& may) {
    const auto query = model::resolve(agent.state(), name, asker);
    if (!query) fail(404, "Query not found");
    Json out;
    out.open('{');
    if (explain) {
      require(sees_query(may, *query));
      write_query(out.key("Query"), *query, may);
      return out.close('}').reply();
    }
    auto instances = model::execute(agent.state(), *query, asker);
    static thread_local std::minstd_rand chance(std::random_device{}());
    std::ranges::shuffle(instances, chance);
    model::put_first(instances, near.empty() ? query->near : near, asker);
    if (limit != 0 && instances.size() > limit) instances.resize(limit);
    out.field("Service", query->service).key("Nodes").open('[');
    for (const model::Instance* each : instances) write_health(out, *each, asker.datacenter);
    out.close(']').key("DNS").open('{').field("TTL", query->dns_ttl_text).close('}');
    return out.field("Datacenter", asker.datacenter).field("Failovers", 0).close('}').reply();
  };
  return {{}, render, Read::Kind::drawn};
}

Plan one_query(const Agent& agent, const Request& request) {
  const std::string& subject = request.named("query ID");
  if (subject.ends_with("/execute") || subject.ends_with("/explain")) {
    if (request.method != "GET")
      return Reply{.status = 405,
                   .body = Bytes::copy("method " + request.method + " not allowed"),
                   .allow = "OPTIONS,GET"};
    return run_query(agent, request, subject.substr(0, subject.rfind('/')), subject.ends_with("/explain"));
  }
  if (!is_uuid(subject)) fail(500, "failed prepared query lookup: index error: UUID must be 36 characters");
  const std::string id = model::lower(subject);
  if (request.method == "PUT") return Write{model::SetQuery{query_in(request, id), false}, empty_reply};
  if (request.method == "DELETE") return Write{model::Remove{model::Remove::What::query, id}, empty_reply};
  return Read{{model::Topic::Kind::queries}, [&agent, id](const model::Authorizer& may) {
                const model::Query* query = model::find(agent.state().directory().queries, id);
                if (query == nullptr) fail(404, "Query not found");
                require((query->name.empty() && !query->is_template) ||
                        sees_query(may, *query));  // its id is the right
                Json out;
                write_query(out.open('['), *query, may);
                return out.close(']').reply();
              }};
}

constexpr Route query_table[] = {{"query", "GET,POST", all_queries}, {"query/", "GET,PUT,DELETE", one_query}};

}  // namespace

std::span<const Route> query_routes() { return query_table; }

}  // namespace quorate::api::consul
