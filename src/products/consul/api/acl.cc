// /v1/acl/: tokens and policies.
#include <algorithm>

#include <fmt/format.h>

#include "consul/api/json_in.h"
#include "consul/api/json_out.h"
#include "consul/api/routes.h"
#include "consul/api/rules.h"
#include "consul/api/text.h"
#include "crypto/sha256.h"

namespace quorate::api::consul {
namespace {

using How = model::SetToken::How;

// Clients only compare hashes, to see whether something has changed.
std::string hash_of(const std::string& id, const model::Indexes& index) {
  return to_base64(crypto::sha256(id + std::to_string(index.modify)));
}

void write_policy(Json& out, const model::Policy& policy, bool in_list) {
  out.open('{').field("ID", policy.id).field("Name", policy.name).field("Description", policy.description);
  in_list ? out.field_or_null("Datacenters", policy.datacenters)
          : out.field("Rules", policy.text).field_if_any("Datacenters", policy.datacenters);
  out.field("Hash", hash_of(policy.id, policy.index)).indexes(policy.index).close('}');
}

void write_token(Json& out, const Agent& agent, const model::Token& token, std::string_view secret) {
  out.open('{')
      .field("AccessorID", token.accessor)
      .field_if_any("SecretID", secret)
      .field("Description", token.description);
  bool any = false;
  for (const std::string& id : token.policies) {
    const model::Policy* policy = model::find(agent.state().directory().policies, id);
    if (policy == nullptr) continue;  // it was deleted
    if (!std::exchange(any, true)) out.key("Policies").open('[');
    out.open('{').field("ID", id).field("Name", policy->name).close('}');
  }
  if (any) out.close(']');
  if (!token.service_identities.empty()) {
    out.key("ServiceIdentities").open('[');
    for (const auto& each : token.service_identities)
      out.open('{').field("ServiceName", each.name).field_if_any("Datacenters", each.datacenters).close('}');
    out.close(']');
  }
  if (!token.node_identities.empty()) {
    out.key("NodeIdentities").open('[');
    for (const auto& each : token.node_identities)
      out.open('{').field("NodeName", each.name).field("Datacenter", each.datacenters.at(0)).close('}');
    out.close(']');
  }
  out.field("Local", token.local);
  if (token.expires != 0s) out.field("ExpirationTime", time_text(token.expires));
  out.field("CreateTime", time_text(token.created)).field("Hash", hash_of(token.accessor, token.index));
  out.indexes(token.index).close('}');
}

Reply token_reply(const Agent& agent, const model::Token& token, std::string_view secret) {
  Json out;
  write_token(out, agent, token, secret);
  return out.reply();
}

Reply policy_reply(const model::Policy* policy) {
  if (policy == nullptr) fail(403, "ACL not found");
  Json out;
  write_policy(out, *policy, false);
  return out.reply();
}

template <class Render>
Read of_acls(const Agent& agent, Render render) {
  return {{model::Topic::Kind::acl}, [&agent, render](const model::Authorizer& may) {
            require(may.reads(model::Resource::acl));
            return render(agent.state().directory(), may);
          }};
}

Write set_token(const Agent& agent, model::SetToken set) {
  model::Token& token = set.token;
  token.created = wall_time();
  for (std::string* id : {&token.accessor, &token.secret}) {
    if (set.how == How::update) break;
    if (id->empty()) *id = random_uuid();
    if (!is_uuid(*id) || id->starts_with("00000000-0000-0000-0000-0000000000"))
      fail(500, fmt::format("Invalid Token: {} is not a valid UUID, or is reserved",
                            id == &token.secret ? "SecretID" : "AccessorID"));
  }
  return {std::move(set), [&agent](const model::Result& result) {
            const auto& made = std::get<model::Token>(result.records.at(0));
            return token_reply(agent, made, made.secret);
          }};
}

Duration expiry_in(Fields& fields, bool create) {
  const std::string time = fields.text("ExpirationTime");
  const Duration ttl = fields.duration("ExpirationTTL");
  const auto at = time.empty() ? Duration() : time_in(time);
  if (!at) fail(400, "Token decoding failed: ExpirationTime must be a time as in RFC 3339");
  if (ttl != 0s && (*at != 0s || !create))
    fail(500, "Token Expiration TTL may only be set alone, and only for a new token");
  const Duration now = wall_time();
  const Duration expires = ttl != 0s ? now + ttl : *at;
  if (create && expires != 0s && (expires - now < 1min || expires - now > 24h))
    fail(500, "ExpirationTime must be from 1m0s to 24h0m0s in the future");
  return expires;
}

Write token_from(const Agent& agent, const Request& request, const std::string& accessor) {
  const auto body = parse_body(request.body);
  Fields fields(body, "");
  model::Token token{.accessor = model::lower(fields.text("AccessorID")),
                     .secret = fields.text("SecretID"),
                     .description = fields.text("Description"),
                     .local = fields.flag("Local"),
                     .expires = expiry_in(fields, accessor.empty())};
  if (!accessor.empty() && !token.accessor.empty() && token.accessor != accessor)
    fail(400, "Token Accessor ID in URL and payload do not match");
  if (!accessor.empty()) token.accessor = accessor;
  for (Fields& link : fields.objects("Policies"))
    token.policies.push_back(link.text(link.text("ID").empty() ? "Name" : "ID"));
  for (Fields& each : fields.objects("ServiceIdentities"))
    token.service_identities.push_back({each.text("ServiceName"), each.texts("Datacenters")});
  for (Fields& each : fields.objects("NodeIdentities"))
    token.node_identities.push_back({each.text("NodeName"), {each.text("Datacenter")}});
  for (const auto* identities : {&token.service_identities, &token.node_identities}) {
    for (const auto& each : *identities) {
      if (each.name.empty() || std::ranges::count(each.datacenters, "") != 0)
        fail(500, "An identity of this token lacks its name or its datacenter");
    }
  }
  fields.refuse({"Roles", "TemplatedPolicies", "AuthMethod", "Rules"},
                "give the token policies or identities");
  fields.refuse_tenants();
  return set_token(agent, {std::move(token), accessor.empty() ? How::create : How::update});
}

std::string optional_text(const Request& request, const char* name) {
  const auto body = request.body.empty() ? boost::json::value() : parse_body(request.body);
  return Fields(body, "").text(name);
}

Plan acl_bootstrap(const Agent& agent, const Request& request) {
  // Nobody may come before the token of the configuration.
  const std::string& initial = agent.settings.initial_token;
  if (!initial.empty() && !agent.state().directory().secrets.contains(initial))
    fail(403, "Permission denied: ACL bootstrap no longer allowed");
  return set_token(agent, {{.secret = optional_text(request, "BootstrapSecret"),
                            .description = "Bootstrap Token (Global Management)"},
                           How::bootstrap});
}

Plan acl_token(const Agent& agent, const Request& request) {
  if (request.subject.empty() && request.method == "PUT") return token_from(agent, request, "");
  const std::string id = model::lower(request.named("token ID"));
  if (request.method == "PUT" && id.ends_with("/clone"))
    return set_token(
        agent,
        {{.description = optional_text(request, "Description")}, How::clone, id.substr(0, id.rfind('/'))});
  if (request.method == "PUT") return token_from(agent, request, id);
  if (request.method == "DELETE") return Write{model::Remove{model::Remove::What::token, id}, truth_reply};
  return of_acls(agent, [&agent, id](const model::Directory& directory, const model::Authorizer& may) {
    const model::Token* token = model::find(directory.tokens, id);
    if (token == nullptr) fail(403, "ACL not found");
    return token_reply(agent, *token, may.writes(model::Resource::acl) ? token->secret : "<hidden>");
  });
}

Plan acl_self(const Agent& agent, const Request& request) {
  return Read{{model::Topic::Kind::acl}, [&agent, secret = request.caller->secret](const model::Authorizer&) {
                const model::Directory& directory = agent.state().directory();
                const std::string* accessor = model::find(directory.secrets, secret);
                if (accessor == nullptr) fail(403, "ACL not found");
                return token_reply(agent, directory.tokens.at(*accessor), secret);
              }};
}

Plan acl_tokens(const Agent& agent, const Request& request) {
  const std::string policy(request.get("policy"));
  const bool none = !request.get("role").empty() || !request.get("authmethod").empty();
  return of_acls(agent, [&agent, policy, none](const model::Directory& directory, const model::Authorizer&) {
    Json out;
    out.open('[');
    for (const auto& [accessor, token] : directory.tokens) {
      if (!none && (policy.empty() || std::ranges::count(token.policies, policy) != 0))
        write_token(out, agent, token, {});
    }
    return out.close(']').reply();
  });
}

Write policy_from(const Request& request, const std::string& id) {
  const auto body = parse_body(request.body);
  Fields fields(body, "");
  model::Policy policy{.id = id.empty() ? random_uuid() : id,
                       .name = fields.text("Name"),
                       .description = fields.text("Description"),
                       .text = fields.text("Rules"),
                       .datacenters = fields.texts("Datacenters")};
  if (const std::string given = model::lower(fields.text("ID")); !given.empty() && given != id)
    fail(400, id.empty() ? "Cannot specify the ID when creating a new policy"
                         : "Policy ID in URL and payload do not match");
  fields.refuse_tenants();
  if (!is_plain_name(policy.name) || policy.name.size() > 128)
    fail(500, "Invalid Policy: invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
  policy.rules = parse_rules(policy.text);
  return {model::SetPolicy{std::move(policy), id.empty()}, [](const model::Result& result) {
            return policy_reply(&std::get<model::Policy>(result.records.at(0)));
          }};
}

Plan acl_policy(const Agent& agent, const Request& request) {
  if (request.subject.empty() && request.method == "PUT") return policy_from(request, "");
  const std::string id = model::lower(request.named("policy ID"));
  if (request.method == "PUT") return policy_from(request, id);
  if (request.method == "DELETE") return Write{model::Remove{model::Remove::What::policy, id}, truth_reply};
  return of_acls(agent, [id](const model::Directory& directory, const model::Authorizer&) {
    return policy_reply(model::find(directory.policies, id));
  });
}

Plan acl_policy_by_name(const Agent& agent, const Request& request) {
  const std::string name = model::lower(request.named("policy Name"));
  return of_acls(agent, [name](const model::Directory& directory, const model::Authorizer&) {
    const std::string* id = model::find(directory.policy_names, name);
    return policy_reply(id != nullptr ? &directory.policies.at(*id) : nullptr);
  });
}

Plan acl_policies(const Agent& agent, const Request&) {
  return of_acls(agent, [](const model::Directory& directory, const model::Authorizer&) {
    Json out;
    out.open('[');
    for (const auto& [id, policy] : directory.policies) write_policy(out, policy, true);
    return out.close(']').reply();
  });
}

template <Plan (*plan)(const Agent&, const Request&)>
Plan if_enabled(const Agent& agent, const Request& request) {
  if (!request.caller) fail(401, "ACL support disabled");
  return plan(agent, request);
}

constexpr Route acl_table[] = {
    {"acl/bootstrap", "PUT", if_enabled<acl_bootstrap>},
    {"acl/token", "PUT", if_enabled<acl_token>},
    {"acl/token/", "GET,PUT,DELETE", if_enabled<acl_token>},
    {"acl/token/self", "GET", if_enabled<acl_self>},
    {"acl/tokens", "GET", if_enabled<acl_tokens>},
    {"acl/policy", "PUT", if_enabled<acl_policy>},
    {"acl/policy/", "GET,PUT,DELETE", if_enabled<acl_policy>},
    {"acl/policy/name/", "GET", if_enabled<acl_policy_by_name>},
    {"acl/policies", "GET", if_enabled<acl_policies>},
};

}  // namespace

std::span<const Route> acl_routes() { return acl_table; }

}  // namespace quorate::api::consul
