#include "consul/service/consul_presence.h"

#include <set>
#include <utility>

#include <spdlog/spdlog.h>

#include "consul/api/definitions.h"
#include "consul/api/files/service_files.h"
#include "consul/api/text.h"
#include "consul/service/consul_config.h"

namespace quorate::server {
namespace {

namespace consul = models::consul;

constexpr Duration presence_interval = 250ms;
constexpr int joins_in_a_ttl = 5;

// Where the other nodes reach this one; in a cluster of one, where clients do.
net::Address own_place(const Config& node_config, const Keyspace& config) {
  for (const auto* urls : {&node_config.peer_urls, &config.client_urls}) {
    for (const std::string& url : *urls) {
      if (const auto address = net::parse_address(url)) return *address;
    }
  }
  return {"127.0.0.1"};
}

}  // namespace

consul::Join join_of(const runtime::Node& node, const Config& node_config, const Keyspace& config,
                     bool server) {
  const net::Address place = own_place(node_config, config);
  consul::Join join{{.name = node_config.name.empty() ? "n" + to_string(node.id()) : node_config.name,
                     .address = config.consul->advertise.empty() ? place.host : config.consul->advertise,
                     .id = api::consul::uuid_of(node.cluster().value, node.id().value),
                     .meta = config.consul->node_meta,
                     .agent = node.id()}};
  join.node.meta["consul-network-segment"] = "";
  for (const char* net : {"lan", "wan"}) {
    join.node.tagged_addresses[net] = join.node.address;
    if (const int version = api::consul::ip_version(join.node.address); version != 0)
      join.node.tagged_addresses[fmt::format("{}_ipv{}", net, version)] = join.node.address;
  }
  const std::string name(consul::server_service);
  if (server) join.server = consul::Service{.id = name, .name = name, .port = place.port};
  return join;
}

// A definition is checked as the request that it stands for. It has the node's own rights.
std::expected<void, std::string> ConsulPresence::read_files(const api::consul::Accepts& accepts) {
  const auto definitions = api::files::read_service_files(config_.consul->services);
  if (!definitions) return std::unexpected(definitions.error());
  for (const std::string& warning : definitions->warnings) spdlog::warn("{}", warning);
  std::vector<Task> files;
  for (const auto& each : definitions->registrations) {
    const bool of_service = each.kind == api::files::Registration::Kind::service;
    const std::string what =
        one_line(fmt::format("{}: {} '{}'", each.origin, of_service ? "service" : "check", each.id));
    if (!each.token.empty()) spdlog::info("{}: its token is not used: a node's own files need none", what);
    try {
      const auto body = api::consul::parse_body(each.body);
      auto change = of_service ? api::consul::agent_service(body, accepts)
                               : consul::Register{.checks = {api::consul::agent_check(body, accepts)}};
      change.node = join_.node;
      change.by_agent = true;
      if (change.service) change.service->from_file = true;
      for (consul::Check& check : change.checks) check.from_file = true;
      files.push_back({std::move(change), what});
    } catch (const api::consul::Reply& refusal) {
      return std::unexpected(what + ": " + one_line(refusal.body.str()));
    }
  }
  files_ = std::move(files);
  return {};
}

void ConsulPresence::add_join() {
  join_.ttl = entry_.join_ttl();
  joined_at_ = std::chrono::steady_clock::now();
  tasks_.push_back({join_, "this node's entry in the catalog"});
}

void ConsulPresence::start(std::function<void()> ready) {
  ready_ = std::move(ready);
  const Consul& config = *config_.consul;
  if (join_.server && config.acl && !config.initial_management_token.empty()) {
    const consul::Token token{.accessor = api::consul::random_uuid(),
                              .secret = config.initial_management_token,
                              .description = "Initial Management Token",
                              .created = api::consul::wall_time()};
    tasks_.push_back({consul::SetToken{token, consul::SetToken::How::initial}, "initial_management_token"});
  }
  add_join();
  if (files_) tasks_.insert(tasks_.end(), files_->begin(), files_->end());
  work();
}

void ConsulPresence::forget_old_files(const consul::Host& host) {
  std::set<std::string> services, checks;
  for (const Task& file : *files_) {
    const auto& change = std::get<consul::Register>(file.operation);
    if (change.service) services.insert(change.service->id);
    for (const consul::Check& check : change.checks) checks.insert(check.id);
  }
  files_.reset();
  for (const auto& [id, each] : host.services) {
    if (each.service.from_file && !services.contains(id))
      tasks_.push_back({consul::Deregister{.node = host.node.name, .service_id = id}, "an old service"});
  }
  for (const auto& [id, check] : host.checks) {
    if (check.from_file && !checks.contains(id))
      tasks_.push_back({consul::Deregister{.node = host.node.name, .check_id = id}, "an old check"});
  }
}

void ConsulPresence::find_tasks() {
  const consul::Host* host = entry_.own_host();
  if (host != nullptr && files_) forget_old_files(*host);
  if (!tasks_.empty()) return;
  if (ready_) std::exchange(ready_, nullptr)();
  // A client may have changed the node through the catalog. If another agent has the name, it keeps it.
  consul::Node own = join_.node;
  if (host != nullptr) own.index = host->node.index;
  const bool taken = host != nullptr && !host->node.agent.none() && host->node.agent != own.agent;
  const bool whole = host != nullptr && host->node == own && host->check(consul::serf_health) != nullptr &&
                     (host->service(consul::server_service) != nullptr) == join_.server.has_value();
  const bool due =
      join_.ttl != entry_.join_ttl() ||
      (join_.ttl > 0s && std::chrono::steady_clock::now() - joined_at_ > join_.ttl / joins_in_a_ttl);
  if (!taken && (!whole || due) && !entry_.removed()) add_join();
}

// One task at a time, since a check may need the service before it. Each may be done twice.
void ConsulPresence::work() {
  if (tasks_.empty()) find_tasks();
  if (tasks_.empty()) return rest();
  entry_.propose(consul::encode({tasks_.front().operation}), [this, alive = std::weak_ptr(alive_)](
                                                                 const replica::Outcome<Bytes>& outcome) {
    if (alive.expired()) return;
    if (!outcome) return rest();
    if (const auto result = consul::decode_result(*outcome); result.fault != consul::Fault::none)
      spdlog::warn("keyspace {}: {}: {}", config_.name, tasks_.front().what, one_line(result.why));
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
