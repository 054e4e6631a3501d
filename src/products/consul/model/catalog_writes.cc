// Nodes, services and checks.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "consul/model/writer.h"

namespace quorate::models::consul {
namespace {

constexpr Duration output_is_held = 5min;  // Consul's check_update_interval
constexpr Duration shortest_critical_time = 1min;
constexpr std::string_view ttl_expired = "TTL expired";

Check serf_check(bool alive) {
  return {.id = std::string(serf_health),
          .name = "Serf Health Status",
          .status = alive ? Status::passing : Status::critical,
          .output = alive ? "Agent alive and reachable" : "Agent not live or unreachable"};
}

Names ids_of(const std::vector<const Check*>& checks) {
  Names ids;
  for (const Check* check : checks) ids.push_back(check->id);
  return ids;
}

// What an operation of a transaction is about.
struct Subject {
  const Indexes* there = nullptr;  // null: it is not there
  std::uint64_t expected = 0;
  std::string words;
  Deregister removal;
};

Subject subject_of(const CatalogOp& op, const Catalog& catalog) {
  if (const auto* node = std::get_if<Node>(&op.record)) {
    const Host* host = catalog.host_with_id(node->id);
    if (host == nullptr) host = catalog.host(node->name);
    return {host ? &host->node.index : nullptr,
            node->index.modify,
            fmt::format("node \"{}\"", node->name),
            {.node = host ? host->node.name : node->name}};
  }
  const Host* host = catalog.host(op.node);
  if (const auto* service = std::get_if<Service>(&op.record)) {
    const Instance* found = host ? host->service(service->id) : nullptr;
    return {found ? &found->service.index : nullptr,
            service->index.modify,
            fmt::format(R"(service "{}" on node "{}")", service->id, op.node),
            {.node = op.node, .service_id = service->id}};
  }
  const auto& check = std::get<Check>(op.record);
  const Check* found = host ? host->check(check.id) : nullptr;
  return {found ? &found->index : nullptr,
          check.index.modify,
          fmt::format(R"(check "{}" on node "{}")", check.id, op.node),
          {.node = op.node, .check_id = check.id}};
}

}  // namespace

const Host& Writer::host_named(std::string_view node) const {
  const Host* host = store_.catalog.host(node);
  if (host == nullptr) refuse("Missing node registration");
  return *host;
}

void Writer::require_right(const Host& host, const Check& check) const {
  const Instance* instance = host.service(check.service_id);
  require(instance != nullptr ? may_->writes(Resource::service, instance->service.name)
                              : may_->writes(Resource::node, host.node.name));
}

// Rules tell cases apart, and names do not. Another spelling must not get around a rule.
bool Writer::writes_node(Resource resource, const std::string& name) const {
  const Host* host = store_.catalog.host(name);
  return may_->writes(resource, name) && (host == nullptr || may_->writes(resource, host->node.name));
}

void Writer::set_node(Node node) {
  if (node.name.empty()) refuse("Must provide node");
  if (node.name.contains('\0')) refuse("A node's name may not hold a zero byte");
  const Host* host = store_.catalog.host(node.name);
  const bool joins = !node.agent.none();
  if (host != nullptr && !joins) {
    node.agent = host->node.agent;
    const Check* serf = host->check(serf_health);
    if (!host->node.id.empty() && !same_name(host->node.id, node.id) && serf != nullptr &&
        serf->status != Status::critical) {
      if (!node.id.empty()) {
        refuse(fmt::format("Node name {} is reserved by node {} with name {} ({})", node.name, host->node.id,
                           host->node.name, host->node.address));
      }
      node.id = host->node.id;
    }
  }
  if (!changes(node, host ? &host->node : nullptr)) return;
  require(writes_node(Resource::node, node.name));
  if (const Host* renamed = store_.catalog.host_with_id(node.id); renamed != nullptr && renamed != host) {
    require(may_->writes(Resource::node, renamed->node.name));
    if (host == nullptr) node.index.create = renamed->node.index.create;
    remove_node(*renamed);
  }
  store_.put(Row::node, lower(node.name), node);
}

void Writer::set_service(const Host& host, Service service) {
  if (service.id.empty() || service.name.empty()) refuse("Must provide service name with ID");
  const Instance* before = host.service(service.id);
  require(may_->writes(Resource::service, service.name));
  require(before == nullptr || may_->writes(Resource::service, before->service.name));
  if (changes(service, before ? &before->service : nullptr))
    store_.put(Row::service, on_node(host.node.name, service.id), service);
}

void Writer::set_check(const Host& host, Check check) {
  const Check* before = host.check(check.id);
  auto held = std::exchange(check.held_output, before ? before->held_output : std::nullopt);
  const bool changed = changes(check, before);
  if (!changed && held == check.held_output) return;
  check.held_output = std::move(held);
  const std::string name = on_node(host.node.name, check.id);
  store_.put(Row::check, name, check);
  if (!check.held_output) store_.stop(Due::output, name);
  if (check.status == Status::critical) end_sessions(store_.directory.sessions_of_checks, name);
  if (check.status != Status::critical || check.definition.deregister_critical_service_after <= 0s)
    store_.stop(Due::critical, name);
}

void Writer::require_service_and_right(const Host& host, const Check& check) const {
  if (!check.service_id.empty() && host.service(check.service_id) == nullptr) {
    refuse(check.by_agent ? fmt::format("ServiceID \"{}\" does not exist", check.service_id)
                          : fmt::format("Missing service registration: '{}' for check '{}'", check.service_id,
                                        check.id));
  }
  require_right(host, check);
}

void Writer::register_check(const Host& host, Check check) {
  if (check.id.empty()) refuse("Must provide a check's ID or name");
  require_service_and_right(host, check);
  const bool by_agent = check.by_agent;
  if (const Check* before = host.check(check.id)) {
    require_right(host, *before);
    if (by_agent) {
      check.status = before->status;
      check.output = before->output;
      check.held_output = before->held_output;
    } else if (before->by_agent) {  // the agent goes on running it
      check.definition = before->definition;
      check.type = before->type;
      check.by_agent = true;
    }
  }
  if (by_agent) {
    const std::string name = on_node(host.node.name, check.id);
    const Duration ttl = check.definition.ttl;
    ttl > 0s ? store_.start(Due::ttl, name, ttl) : store_.stop(Due::ttl, name);
  }
  set_check(host, std::move(check));
}

void Writer::run(Register& request) {
  const std::string node = request.node.name;
  if (!request.by_agent) request.node.agent = {};
  if (store_.catalog.host(node) == nullptr || !(request.skip_node_update || request.by_agent)) {
    // An agent needs no right to its own node.
    const auto may = request.by_agent ? std::exchange(may_, Authorizer::everything()) : may_;
    set_node(std::move(request.node));
    may_ = may;
  }
  const Host& host = host_named(node);
  if (request.service) set_service(host, *request.service);
  if (request.service && request.replace_checks) {
    for (const std::string& id : ids_of(host.service(request.service->id)->checks)) {
      if (std::ranges::count(request.checks, id, &Check::id) == 0) remove_check(host, id);
    }
  }
  for (Check& check : request.checks) {
    check.by_agent = request.by_agent;
    register_check(host, std::move(check));
  }
}

void Writer::remove_check(const Host& host, const std::string& id) {
  const std::string name = on_node(host.node.name, id);
  for (const Due due : {Due::ttl, Due::critical, Due::output}) store_.stop(due, name);
  end_sessions(store_.directory.sessions_of_checks, name);
  store_.erase(Row::check, name);
}

void Writer::remove_service(const Host& host, const std::string& id) {
  for (const std::string& check : ids_of(host.service(id)->checks)) remove_check(host, check);
  store_.erase(Row::service, on_node(host.node.name, id));
}

void Writer::remove_node(const Host& host) {
  end_sessions(store_.directory.sessions_of_nodes, lower(host.node.name));
  while (!host.services.empty()) remove_service(host, std::string(host.services.begin()->first));
  for (const std::string& check : ids_of(host.node_checks)) remove_check(host, check);
  store_.erase(Row::node, lower(host.node.name));
}

bool Writer::may_deregister(const Deregister& request) {
  if (request.node.empty()) refuse("Must provide node");
  const Host* host = store_.catalog.host(request.node);
  const bool owns_node = writes_node(Resource::node, request.node);
  const auto unknown = [&](const char* what, const std::string& id) {
    result_.done = false;
    if (!owns_node) result_.why = fmt::format("Unknown {} '{}'", what, id);  // the right to it is not known
    return false;
  };
  if (!request.service_id.empty()) {
    const Instance* instance = host ? host->service(request.service_id) : nullptr;
    if (instance == nullptr) return unknown("service", request.service_id);
    require(owns_node || may_->writes(Resource::service, instance->service.name));
  } else if (!request.check_id.empty()) {
    const Check* check = host ? host->check(request.check_id) : nullptr;
    if (check == nullptr) return unknown("check", request.check_id);
    require(owns_node || !check->service_id.empty());
    if (!owns_node) require_right(*host, *check);
  } else {
    require(owns_node);
  }
  return host != nullptr;
}

void Writer::run(const Deregister& request) {
  if (!may_deregister(request)) return;
  const Host& host = host_named(request.node);
  if (!request.service_id.empty()) return remove_service(host, request.service_id);
  request.check_id.empty() ? remove_node(host) : remove_check(host, request.check_id);
}

// The time in which a check is critical begins with a verdict, and not with its registration.
void Writer::set_status(const Host& host, Check check, Status status, std::string output) {
  const std::string name = on_node(host.node.name, check.id);
  const Duration after = check.definition.deregister_critical_service_after;
  if (status == Status::critical && after > 0s && !check.service_id.empty() &&
      !store_.runs(Due::critical, name))
    store_.start(Due::critical, name, std::max(after, shortest_critical_time));
  if (status == check.status && output != check.output) {
    if (!store_.runs(Due::output, name)) store_.start(Due::output, name, output_is_held);
    check.held_output = std::move(output);
  } else {
    check.status = status;
    check.output = std::move(output);
    check.held_output.reset();
  }
  set_check(host, std::move(check));
}

const Check& Writer::check_to_update(const UpdateCheck& update) const {
  const Host* host = store_.catalog.host(update.node);
  const Check* check = host ? host->check(update.check_id) : nullptr;
  if (check == nullptr) refuse(fmt::format("Unknown check ID \"{}\"", update.check_id), Fault::not_found);
  require_right(*host, *check);
  if (!check->by_agent || !(update.probed ? check->definition.probes() : check->definition.ttl > 0s))
    refuse(fmt::format("CheckID \"{}\" does not have associated TTL", update.check_id));
  return *check;
}

void Writer::run(UpdateCheck& update) {
  const Check& check = check_to_update(update);
  if (!update.probed) store_.start(Due::ttl, on_node(update.node, check.id), check.definition.ttl);
  set_status(host_named(update.node), check, update.status, std::move(update.output));
}

void Writer::check_is_due(Due due, std::string_view subject) {
  const auto [node, id] = node_and_id(subject);
  const Host* host = store_.catalog.host(node);
  if (host == nullptr || host->check(id) == nullptr) return;
  Check check = *host->check(id);
  if (due == Due::ttl && id == serf_health) {
    set_check(*host, serf_check(false));
  } else if (due == Due::ttl) {
    std::string output = check.latest_output();
    if (!output.starts_with(ttl_expired)) {
      output = output.empty()
                   ? std::string(ttl_expired)
                   : fmt::format("{} (last output before timeout follows): {}", ttl_expired, output);
    }
    set_status(*host, std::move(check), Status::critical, std::move(output));
  } else if (due == Due::critical) {
    if (host->service(check.service_id) != nullptr) remove_service(*host, check.service_id);
  } else if (check.held_output) {
    check.output = *std::exchange(check.held_output, std::nullopt);
    set_check(*host, std::move(check));
  }
}

void Writer::run(Join& join) {
  const std::string node = join.node.name;
  set_node(std::move(join.node));
  const Host& host = host_named(node);
  if (join.server) {
    set_service(host, std::move(*join.server));
  } else if (host.service(server_service) != nullptr) {
    remove_service(host, std::string(server_service));
  }
  set_check(host, serf_check(true));
  const std::string name = on_node(node, serf_health);
  join.ttl > 0s ? store_.start(Due::ttl, name, join.ttl) : store_.stop(Due::ttl, name);
}

void Writer::run(const NodeHealth& health) {
  const Host* host = store_.catalog.host(health.node);
  if (host == nullptr || host->node.agent.none()) return;
  if (!health.agent.none() && health.agent != host->node.agent) return;
  if (health.liveness == Liveness::left) return remove_node(*host);
  set_check(*host, serf_check(health.liveness == Liveness::alive));
}

// What an operation names takes a right, whether it is there or not. What is there may take another.
void Writer::require_right(const CatalogOp& op) const {
  if (const auto* node = std::get_if<Node>(&op.record)) {
    require(may_->writes(Resource::node, node->name));
  } else if (const auto* service = std::get_if<Service>(&op.record)) {
    require(may_->writes(Resource::service, service->name));
  } else if (std::get<Check>(op.record).service_id.empty()) {
    require(may_->writes(Resource::node, op.node));
  }
}

void Writer::in_txn(CatalogOp& op) {
  if (op.verb != Verb::get) require_right(op);
  const Subject subject = subject_of(op, store_.catalog);
  const bool as_expected = subject.expected == (subject.there ? subject.there->modify : 0);
  switch (op.verb) {
    case Verb::get:
      if (subject.there == nullptr) refuse(subject.words + " doesn't exist");
      return tell_of(op);
    case Verb::erase_cas:
      if (subject.there == nullptr || !as_expected)
        refuse(fmt::format("failed to delete {}, index is stale", subject.words));
      [[fallthrough]];
    case Verb::erase:
      if (subject.there != nullptr) run(subject.removal);
      return;
    case Verb::cas:
      if (!as_expected) refuse(fmt::format("failed to set {}, index is stale", subject.words));
      [[fallthrough]];
    case Verb::set: break;
    default: refuse("this verb is only for keys");
  }
  if (auto* node = std::get_if<Node>(&op.record)) {
    node->agent = {};
    set_node(*node);
  } else if (const auto* service = std::get_if<Service>(&op.record)) {
    set_service(host_named(op.node), *service);
  } else {
    std::get<Check>(op.record).by_agent = false;
    register_check(host_named(op.node), std::get<Check>(op.record));
  }
  tell_of(op);
}

// What the caller may not read is left out, as in a list.
void Writer::tell_of(const CatalogOp& op) {
  const Deregister name = subject_of(op, store_.catalog).removal;
  const Host& host = host_named(name.node);
  const Check* check = host.check(name.check_id);
  const Instance* instance = host.service(check ? check->service_id : name.service_id);
  if (!(instance ? may_->reads(Resource::service, instance->service.name)
                 : may_->reads(Resource::node, host.node.name)))
    return;
  if (check != nullptr) {
    const Service of = instance ? instance->service : Service();
    result_.records.emplace_back(PlacedCheck{*check, host.node.name, of.name, of.tags});
  } else if (instance != nullptr) {
    result_.records.emplace_back(instance->service);
  } else {
    result_.records.emplace_back(host.node);
  }
}

}  // namespace quorate::models::consul
