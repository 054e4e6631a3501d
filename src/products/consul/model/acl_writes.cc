// Tokens and policies, and what a token may do by them.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "consul/model/writer.h"

namespace quorate::models::consul {
namespace {

Policy global_management() {
  Policy policy{.id = std::string(management_policy),
                .name = "global-management",
                .description = "Builtin Policy that grants unlimited access",
                .text = "acl = \"write\"\noperator = \"write\"\n",
                .rules = {{.resource = Resource::acl, .access = Access::write},
                          {.resource = Resource::operator_, .access = Access::write}}};
  for (const auto& [resource, word] : {std::pair(Resource::agent, "agent"),
                                       {Resource::key, "key"},
                                       {Resource::node, "node"},
                                       {Resource::query, "query"},
                                       {Resource::service, "service"},
                                       {Resource::session, "session"}}) {
    policy.text += fmt::format("{}_prefix \"\" {{\n  policy = \"write\"\n}}\n", word);
    policy.rules.push_back({resource, "", true, Access::write});
  }
  return policy;
}

}  // namespace

std::shared_ptr<const Authorizer> Store::authorizer(const Caller& caller) const {
  if (const auto known = authorizers_.find(caller); known != authorizers_.end()) return known->second;
  const std::string* accessor =
      find(directory.secrets, caller.secret.empty() ? anonymous_secret : std::string_view(caller.secret));
  if (accessor == nullptr) return nullptr;
  const Token& token = directory.tokens.at(*accessor);
  const auto counts_here = [&caller](const Names& datacenters) {
    return datacenters.empty() || std::ranges::count(datacenters, caller.datacenter) != 0;
  };
  auto made = std::make_shared<Authorizer>(caller.default_allow);
  for (const std::string& id : token.policies) {
    const Policy* policy = find(directory.policies, id);
    if (policy == nullptr || !counts_here(policy->datacenters)) continue;
    for (const Rule& rule : policy->rules) made->add(rule);
  }
  for (const Identity& service : token.service_identities) {
    if (!counts_here(service.datacenters)) continue;
    made->add({Resource::service, service.name, false, Access::write});
    made->add({Resource::service, service.name + "-sidecar-proxy", false, Access::write});
    made->add({Resource::service, "", true, Access::read});
    made->add({Resource::node, "", true, Access::read});
  }
  for (const Identity& node : token.node_identities) {
    if (!counts_here(node.datacenters)) continue;
    made->add({Resource::node, node.name, false, Access::write});
    made->add({Resource::service, "", true, Access::read});
  }
  return authorizers_[caller] = std::move(made);
}

void Writer::plant() {
  Policy policy = global_management();
  policy.index = after<Policy>(nullptr);
  store_.put(Row::policy, policy.id, policy);
  create_token({.accessor = std::string(anonymous_accessor),
                .secret = std::string(anonymous_secret),
                .description = "Anonymous Token"});
}

void Writer::run(SetPolicy& set) {
  require(may_->writes(Resource::acl));
  Policy& policy = set.policy;
  const Policy* before = find(store_.directory.policies, policy.id);
  if (set.create && (before != nullptr || policy.id.empty()))
    refuse("the policy's id is not new", Fault::malformed);
  if (!set.create && before == nullptr) refuse(fmt::format("cannot find policy {}", policy.id));
  const std::string* namesake = find(store_.directory.policy_names, lower(policy.name));
  if (namesake != nullptr && *namesake != policy.id)
    refuse(fmt::format("Invalid Policy: A Policy with Name \"{}\" already exists", policy.name));
  if (before != nullptr && policy.id == management_policy &&
      (policy.text != before->text || !policy.datacenters.empty()))
    refuse("Changing the Rules or Datacenters of the builtin global-management policy is not permitted");
  policy.index = after(before);
  store_.put(Row::policy, policy.id, policy);
  result_.records.emplace_back(std::move(policy));
}

void Writer::remove_policy(const std::string& id) {
  require(may_->writes(Resource::acl));
  if (id == management_policy)
    refuse("Delete operation not permitted on the builtin global-management policy");
  store_.erase(Row::policy, id);
}

void Writer::create_token(Token token) {
  const Directory& directory = store_.directory;
  for (const std::string* id : {&token.accessor, &token.secret}) {
    if (id->empty() || directory.tokens.contains(*id) || directory.secrets.contains(*id))
      refuse(fmt::format("Invalid Token: {} is already in use",
                         id == &token.secret ? "SecretID" : "AccessorID"));
  }
  if (token.created < 0s || token.expires < 0s) refuse("the token's times are negative", Fault::malformed);
  token.index = after<Token>(nullptr);
  store_.put(Row::token, token.accessor, token);
  if (token.expires > 0s) store_.start(Due::token, token.accessor, token.expires - token.created);
  result_.records.emplace_back(std::move(token));
}

void Writer::require_no_bootstrap_yet() const {
  if (const std::uint64_t first = store_.state.bootstrapped; first != 0) {
    refuse(fmt::format("Permission denied: ACL bootstrap no longer allowed (reset index: {})", first),
           Fault::denied);
  }
}

void Writer::run(SetToken& set) {
  using How = SetToken::How;
  Token& token = set.token;
  const Directory& directory = store_.directory;
  if (set.how == How::bootstrap || set.how == How::initial) {
    const std::uint64_t first = store_.state.bootstrapped;
    if (set.how == How::bootstrap) require_no_bootstrap_yet();
    if (set.how == How::initial && directory.secrets.contains(token.secret)) return;
    token.policies = {std::string(management_policy)};
    create_token(std::move(token));
    if (first == 0) store_.state.bootstrapped = store_.now();
    return;
  }
  require(may_->writes(Resource::acl));
  if (set.how == How::clone) {
    const Token* original = find(directory.tokens, set.original);
    if (original == nullptr) refuse("ACL not found", Fault::denied);
    Token copy = *original;
    copy.accessor = token.accessor;
    copy.secret = token.secret;
    copy.created = token.created;
    if (!token.description.empty()) copy.description = token.description;
    return create_token(std::move(copy));
  }
  Names ids;
  for (const std::string& link : token.policies) {
    const std::string* id =
        directory.policies.contains(link) ? &link : find(directory.policy_names, lower(link));
    if (id == nullptr) refuse(fmt::format("No such ACL policy with name \"{}\"", link));
    if (std::ranges::count(ids, *id) == 0) ids.push_back(*id);
  }
  token.policies = std::move(ids);
  if (set.how == How::create) return create_token(std::move(token));
  const Token* before = find(directory.tokens, token.accessor);
  if (before == nullptr) refuse(fmt::format("Cannot find token \"{}\"", token.accessor));
  if (!token.secret.empty() && token.secret != before->secret)
    refuse("Changing a tokens SecretID is not permitted");
  if (token.local != before->local) refuse(fmt::format("cannot toggle local mode of {}", token.accessor));
  if (token.expires != 0s && token.expires != before->expires)
    refuse(fmt::format("Cannot change expiration time of {}", token.accessor));
  token.secret = before->secret;
  token.created = before->created;
  token.expires = before->expires;
  token.index = after(before);
  store_.put(Row::token, token.accessor, token);
  result_.records.emplace_back(std::move(token));
}

void Writer::remove_token(const std::string& accessor) {
  require(may_->writes(Resource::acl));
  if (accessor == anonymous_accessor) refuse("Delete operation not permitted on the anonymous token");
  store_.stop(Due::token, accessor);
  store_.erase(Row::token, accessor);
}

}  // namespace quorate::models::consul
