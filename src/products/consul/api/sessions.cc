// /v1/session/.
#include <algorithm>

#include <fmt/format.h>

#include "consul/api/json_in.h"
#include "consul/api/json_out.h"
#include "consul/api/routes.h"
#include "consul/api/text.h"

namespace quorate::api::consul {
namespace {

void write_session(Json& out, const model::Session& session) {
  out.open('{').field("ID", session.id).field("Name", session.name).field("Node", session.node);
  out.field("LockDelay", session.lock_delay.count())
      .field("Behavior", session.deletes ? "delete" : "release");
  out.field("TTL", session.ttl_text).field("NodeChecks", session.node_checks).key("ServiceChecks");
  session.service_checks.empty() ? out.raw("null") : out.open('[');
  for (const std::string& id : session.service_checks)
    out.open('{').field("ID", id).field("Namespace", "").close('}');
  if (!session.service_checks.empty()) out.close(']');
  out.indexes(session.index).close('}');
}

std::string session_named(const Request& request) {
  if (!is_uuid(request.named("session")))
    fail(500, "failed session lookup: index error: UUID must be 36 characters");
  return model::lower(request.subject);
}

void read_checks(Fields& fields, model::Session& session) {
  const model::Names older = fields.texts("Checks");  // the field before Consul 1.7
  if (fields.has("NodeChecks")) {
    session.node_checks = fields.texts("NodeChecks");
  } else if (!fields.has("Checks") || !older.empty()) {
    session.node_checks = {std::string(model::serf_health)};
  }
  for (const std::string& id : older) {
    if (std::ranges::count(session.node_checks, id) == 0) session.node_checks.push_back(id);
  }
  for (Fields& check : fields.objects("ServiceChecks")) session.service_checks.push_back(check.text("ID"));
}

Plan session_create(const Agent& agent, const Request& request) {
  const auto body = request.body.empty() ? boost::json::value() : parse_body(request.body);
  Fields fields(body, "");
  model::Session session{.id = random_uuid(), .name = fields.text("Name"), .node = fields.text("Node")};
  if (session.node.empty()) session.node = agent.settings.node.name;
  fields.refuse_tenants();
  read_checks(fields, session);
  if (const auto* delay = fields.find("LockDelay")) {
    session.lock_delay = std::max(fields.duration("LockDelay"), Duration());
    if (delay->is_number() && session.lock_delay < 1000ns)
      session.lock_delay *= 1'000'000'000;  // they mean seconds
  }
  const std::string behavior = fields.text("Behavior");
  session.deletes = behavior == "delete";
  if (!session.deletes && behavior != "release" && !behavior.empty())
    fail(500, fmt::format("Invalid Behavior setting '{}'", behavior));
  session.ttl_text = fields.text("TTL");
  const auto ttl = session.ttl_text.empty() ? Duration() : duration_in(session.ttl_text);
  if (!ttl)
    fail(500,
         fmt::format("Session TTL '{}' invalid: it must be a duration, such as \"15s\"", session.ttl_text));
  if (*ttl != 0s && (*ttl < agent.settings.session_ttl_min || *ttl > 24h)) {  // Patroni reads these words
    fail(500, fmt::format("Invalid Session TTL '{}', must be between [{}=24h0m0s]", ttl->count(),
                          duration_text(agent.settings.session_ttl_min)));
  }
  session.ttl = *ttl;
  const std::string id = session.id;
  return Write{model::CreateSession{std::move(session)},
               [id](const model::Result&) { return Json().open('{').field("ID", id).close('}').reply(); }};
}

Plan session_destroy(const Agent&, const Request& request) {
  return Write{model::Remove{model::Remove::What::session, session_named(request)}, truth_reply};
}

Plan session_renew(const Agent&, const Request& request) {
  return Write{model::RenewSession{session_named(request)}, [](const model::Result& result) {
                 Json out;
                 write_session(out.open('['), std::get<model::Session>(result.records.at(0)));
                 return out.close(']').reply();
               }};
}

Read sessions_with(const Agent& agent, std::function<model::Names(const model::Directory&)> ids) {
  return {{model::Topic::Kind::sessions}, [&agent, ids](const model::Authorizer& may) {
            const model::Directory& directory = agent.state().directory();
            Json out;
            out.open('[');
            for (const std::string& id : ids(directory)) {
              const model::Session* session = model::find(directory.sessions, id);
              if (session != nullptr && may.reads(model::Resource::session, session->node))
                write_session(out, *session);
            }
            return out.close(']').reply();
          }};
}

Plan session_info(const Agent& agent, const Request& request) {
  return sessions_with(agent,
                       [id = session_named(request)](const model::Directory&) { return model::Names{id}; });
}

Plan session_node(const Agent& agent, const Request& request) {
  return sessions_with(agent,
                       [node = model::lower(request.named("node name"))](const model::Directory& directory) {
                         return model::paired_with(directory.sessions_of_nodes, node);
                       });
}

Plan session_list(const Agent& agent, const Request&) {
  return sessions_with(agent, [](const model::Directory& directory) {
    model::Names ids;
    for (const auto& [id, session] : directory.sessions) ids.push_back(id);
    return ids;
  });
}

constexpr Route session_table[] = {
    {"session/create", "PUT", session_create}, {"session/destroy/", "PUT", session_destroy},
    {"session/renew/", "PUT", session_renew},  {"session/info/", "GET", session_info},
    {"session/node/", "GET", session_node},    {"session/list", "GET", session_list},
};

}  // namespace

std::span<const Route> session_routes() { return session_table; }

}  // namespace quorate::api::consul
