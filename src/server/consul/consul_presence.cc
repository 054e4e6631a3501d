#include "server/consul/consul_presence.h"

#include <set>
#include <utility>

#include <spdlog/spdlog.h>

#include "api/consul/files/service_files.h"
#include "api/consul/text.h"
#include "server/consul/consul_config.h"

namespace quorate::server {
namespace {

namespace consul = models::consul;

constexpr Duration presence_interval = 250ms;

// Where the other nodes reach this one; in a cluster of one, where clients do.
net::Address own_place(const Served& served) {
  for (const auto* urls : {&served.node_config.peer_urls, &served.config.client_urls}) {
    for (const std::string& url : *urls) {
      if (const auto address = net::parse_address(url)) return *address;
    }
  }
  return {"127.0.0.1"};
}

}  // namespace

consul::Node node_in_catalog(const Served& served) {
  const Consul& config = *served.config.consul;
  const NodeId id = served.node.id();
  consul::Node node{.name = served.node_config.name.empty() ? "n" + to_string(id) : served.node_config.name,
                    .address = config.advertise.empty() ? own_place(served).host : config.advertise,
                    .id = api::consul::uuid_of(served.node.cluster().value, id.value),
                    .meta = config.node_meta,
                    .agent = id};
  node.meta["consul-network-segment"] = "";
  for (const char* net : {"lan", "wan"}) {
    node.tagged_addresses[net] = node.address;
    if (const int version = api::consul::ip_version(node.address); version != 0)
      node.tagged_addresses[fmt::format("{}_ipv{}", net, version)] = node.address;
  }
  return node;
}

ConsulPresence::ConsulPresence(const Served& served, const api::consul::Agent& agent)
    : served_(served), agent_(agent), timer_(served.node.context()) {}

// A definition is checked as the request that it stands for. It has the server's own rights.
std::expected<void, std::string> ConsulPresence::read_files() {
  const auto definitions = api::files::read_service_files(served_.config.consul->services);
  if (!definitions) return std::unexpected(definitions.error());
  for (const std::string& warning : definitions->warnings) spdlog::warn("{}", warning);
  for (const auto& each : definitions->registrations) {
    const std::string kind = each.kind == api::files::Registration::Kind::service ? "service" : "check";
    const std::string what = one_line(fmt::format("{}: {} '{}'", each.origin, kind, each.id));
    if (!each.token.empty())
      spdlog::info("{}: its token is not used: the server's own files need none", what);
    api::consul::Request request{"PUT", "/v1/agent/" + kind + "/register", {}, each.body};
    try {
      auto change =
          std::get<consul::Register>(std::get<api::consul::Write>(plan_for(agent_, request)).operation);
      if (change.service) change.service->from_file = true;
      for (consul::Check& check : change.checks) check.from_file = true;
      files_.push_back({std::move(change), what});
    } catch (const api::consul::Reply& refusal) {
      return std::unexpected(what + ": " + one_line(refusal.body.str()));
    }
  }
  return {};
}

ConsulPresence::Task ConsulPresence::joining() const {
  const consul::Service server{.id = std::string(consul::server_service),
                               .name = std::string(consul::server_service),
                               .port = own_place(served_).port};
  return {consul::Join{agent_.settings.node, server}, "this node's entry in the catalog"};
}

void ConsulPresence::start(std::function<void()> ready) {
  ready_ = std::move(ready);
  const Consul& config = *served_.config.consul;
  if (config.acl && !config.initial_management_token.empty()) {
    const consul::Token token{.accessor = api::consul::random_uuid(),
                              .secret = config.initial_management_token,
                              .description = "Initial Management Token",
                              .created = api::consul::wall_time()};
    tasks_.push_back({consul::SetToken{token, consul::SetToken::How::initial}, "initial_management_token"});
  }
  tasks_.push_back(joining());
  tasks_.insert(tasks_.end(), files_.begin(), files_.end());
  work();
}

void ConsulPresence::forget_old_files(const consul::Host& host) {
  std::set<std::string> services, checks;
  for (const Task& file : std::exchange(files_, {})) {
    const auto& change = std::get<consul::Register>(file.operation);
    if (change.service) services.insert(change.service->id);
    for (const consul::Check& check : change.checks) checks.insert(check.id);
  }
  for (const auto& [id, each] : host.services) {
    if (each.service.from_file && !services.contains(id))
      tasks_.push_back({consul::Deregister{.node = host.node.name, .service_id = id}, "an old service"});
  }
  for (const auto& [id, check] : host.checks) {
    if (check.from_file && !checks.contains(id))
      tasks_.push_back({consul::Deregister{.node = host.node.name, .check_id = id}, "an old check"});
  }
}

void ConsulPresence::judge_nodes() {
  const auto tell = [this](const consul::Host& host, consul::Liveness liveness) {
    const consul::Check* check = host.check(consul::serf_health);
    const bool alive = check != nullptr && check->status == consul::Status::passing;
    if (liveness == consul::Liveness::left || alive != (liveness == consul::Liveness::alive))
      tasks_.push_back({consul::NodeHealth{host.node.name, liveness, host.node.agent}, "a node's health"});
  };
  const auto status = served_.keyspace.status();
  if (status.membership_index > status.applied) return;  // a change that may still be undone
  for (const consul::Instance* server : agent_.catalog().instances(consul::server_service)) {
    const NodeId id = server->node().agent;
    if (id.none()) continue;
    if (status.membership.find(id) != nullptr) {
      if (const auto known = alive_nodes_.find(id); known != alive_nodes_.end())
        tell(*server->host, known->second ? consul::Liveness::alive : consul::Liveness::failed);
      continue;
    }
    // One that never was a member came with a snapshot. A new node may take its name and its services.
    tell(*server->host, served_.keyspace.removed(id) ? consul::Liveness::left : consul::Liveness::failed);
  }
}

void ConsulPresence::find_tasks() {
  const consul::Host* host = agent_.catalog().host(agent_.settings.node.name);
  if (host != nullptr && !std::exchange(files_compared_, true)) forget_old_files(*host);
  if (!tasks_.empty()) return;
  if (ready_) std::exchange(ready_, nullptr)();
  // A client may have changed the node through the catalog. If another agent has the name, it keeps it.
  consul::Node own = agent_.settings.node;
  if (host != nullptr) own.index = host->node.index;
  const bool taken = host != nullptr && !host->node.agent.none() && host->node.agent != own.agent;
  const bool whole = host != nullptr && host->node == own && host->check(consul::serf_health) != nullptr &&
                     host->service(consul::server_service) != nullptr;
  if (!taken && !whole && !served_.keyspace.removed(own.agent)) tasks_.push_back(joining());
  if (served_.keyspace.leader() == served_.node.id()) judge_nodes();
}

// One task at a time, since a check may need the service before it. Each may be done twice.
void ConsulPresence::work() {
  if (tasks_.empty()) find_tasks();
  if (tasks_.empty()) return rest();
  served_.keyspace.propose(
      consul::encode({tasks_.front().operation}),
      [this, alive = std::weak_ptr(alive_)](const replica::Outcome<Bytes>& outcome) {
        if (alive.expired()) return;
        // A verdict is old by now, and is found anew if it still holds.
        if (!outcome && !ready_) tasks_.clear();
        if (!outcome) return rest();
        if (const auto result = consul::decode_result(*outcome); result.fault != consul::Fault::none)
          spdlog::warn("keyspace {}: {}: {}", served_.config.name, tasks_.front().what, one_line(result.why));
        tasks_.pop_front();
        tasks_.empty() && !ready_ ? rest() : work();
      });
}

void ConsulPresence::rest() {
  timer_.expires_after(presence_interval);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code error) {
    if (!error && !alive.expired()) work();
  });
}

}  // namespace quorate::server
