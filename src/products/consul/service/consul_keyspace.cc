#include "consul/service/consul_keyspace.h"

#include <utility>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include "admin/prometheus.h"
#include "consul/api/definitions.h"
#include "consul/api/files/service_files.h"
#include "consul/api/port.h"
#include "consul/service/consul_checks.h"
#include "consul/service/consul_config.h"
#include "consul/service/consul_growth.h"
#include "consul/service/consul_links.h"
#include "consul/service/consul_presence.h"
#include "consul/service/consul_servers.h"
#include "consul/service/consul_verdicts.h"
#include "consul/xds/ads.h"
#include "core/codec.h"
#include "http/grpc.h"
#include "server/listeners.h"
#include "server/pool/door.h"
#include "server/space_watch.h"

namespace quorate::server {
namespace {

using api::consul::Backend;

api::consul::Settings port_settings(const Served& served, const models::consul::Node& node) {
  const Consul& config = *served.config.consul;
  return {
      .node = node,
      .datacenter = config.datacenter,
      .acl = config.acl,
      .default_allow = config.default_allow,
      .default_token = config.default_token,
      .max_value_bytes = config.kv_max_value_size,
      .max_txn_ops = served.config.max_txn_ops,
      .session_ttl_min = config.session_ttl_min,
      .cluster = served.node.cluster().value,
      .max_keys_bytes = std::min<std::size_t>(api::consul::Settings().max_keys_bytes, served.answer_bytes),
      .initial_token = config.initial_management_token};
}

api::dns::Settings dns_settings(const Consul& config, const api::consul::Settings& agent) {
  return {.domain = config.domain,
          .datacenter = config.datacenter,
          .node = agent.node.name,
          .caller = agent.caller(config.dns_token),
          .node_ttl = config.node_ttl,
          .service_ttl = config.service_ttl,
          .only_passing = config.only_passing,
          .udp_answer_limit = config.udp_answer_limit,
          .enable_truncate = config.enable_truncate};
}

http::Access::Rules access_rules(const Served& served) {
  return {served.config.cors, served.config.client_urls, served.config.hosts, "keyspace.cors"};
}

http::Limits consul_limits(const Served& served) {
  const auto in_ms = [](Duration time) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(time);
  };
  const Keyspace& config = served.config;
  http::Limits limits;
  limits.descriptors = served.descriptors;
  limits.max_connections = 1'000'000;  // each blocking read has one; descriptors end before
  limits.max_concurrent_streams = config.max_concurrent_streams;
  limits.max_http1_body = std::max<std::size_t>(limits.max_http1_body, 4 * config.consul->kv_max_value_size);
  limits.ping_min_time = in_ms(config.ping_min_time);
  limits.ping_interval = in_ms(config.ping_interval);
  limits.ping_timeout = in_ms(config.ping_timeout);
  limits.shutdown_grace = in_ms(300ms);
  return limits;
}

class ConsulKeyspace final : public Service, private Backend, private OwnEntry, private http::Handler {
 public:
  explicit ConsulKeyspace(const Served& served)
      : served_(served),
        config_(*served.config.consul),
        io_(served.io()),
        join_(join_of(served.node, served.node_config, served.config, true)),
        ads_(io_, model(),
             {config_.domain,
              [this](std::string_view token) { return port_.agent().settings.caller(token); }}),
        port_(io_, *this, port_settings(served, join_.node), access_rules(served), served.answer_bytes,
              *this),
        presence_(io_, *this, served.config, join_),
        verdicts_(served.keyspace, model()),
        listeners_(served) {
    admin::Hooks& hooks = listeners_.admin().hooks;
    hooks.metrics = [this](std::string& out) { write_own_metrics(out); };
    hooks.cut_off = [this] { port_.end_waiting_reads(); };
    hooks.refusals.no_right = {http::Code::permission_denied,
                               "this takes a management token: --user root:SECRET"};
    hooks.refusals.no_login = hooks.refusals.wrong_login = hooks.refusals.no_right;
  }
  ~ConsulKeyspace() override { stop_agent(); }

  std::expected<void, std::string> listen() override {
    auto opened = open_agent();
    if (!opened) return std::unexpected("keyspace '" + served_.config.name + "': " + opened.error());
    listeners_.show(consul_subject(served_));
    if (opened = listeners_.open_tls(http::http_protocols); !opened) return opened;
    const http::Limits limits = consul_limits(served_);
    for (const auto& address : served_.config.listen) {
      if (opened = listeners_.listen(address, port_, "Consul's clients", limits); !opened) return opened;
    }
    if (opened = listeners_.listen_for_metrics(); !opened) return opened;
    if (served_.door != nullptr) served_.door->offer_links(&links_->listener());
    return {};
  }

  void start(std::function<void()> ready) override {
    watch_ =
        model().watch({}, [this, mine = models::consul::lower(join_.node.name) + '\0'](const auto& changed) {
          using models::consul::Topic;
          links_->changed(changed);
          if (!was_current_) return;
          if (changed.kind == Topic::Kind::any) checks_->follow_all();
          if (changed.kind == Topic::Kind::check && changed.name.starts_with(mine))
            checks_->follow(changed.name.substr(mine.size()));
        });
    listeners_.await_leader([this, ready = std::move(ready)] {
      was_current_ = true;
      checks_->follow_all();
      presence_.start(ready);
    });
  }

  void shutdown(std::function<void()> done) override {
    stop_agent();
    ads_.shutdown();
    port_.stop();
    listeners_.shutdown(std::move(done));
  }

  runtime::Keyspace& keyspace() override { return served_.keyspace; }

  void nodes_are(const NodeStates& nodes) override {
    boost::asio::post(io_, [this, running = std::weak_ptr(watch_), nodes] {
      if (!running.expired() && was_current_) verdicts_.judge(nodes);
    });
  }

 private:
  // A replica that the pool has placed must serve, whatever is wrong with this machine's files or ports.
  std::expected<void, std::string> open_agent() {
    if (const std::string why = consul_objection(served_.config); !why.empty()) return std::unexpected(why);
    checks_.emplace(io_, static_cast<OwnEntry&>(*this), join_.node.name, config_);
    auto of_dns = dns_settings(config_, port_.agent().settings);
    of_dns.may_answer = [this] { return served_.keyspace.replayed(); };
    dns_.emplace(io_, model(), std::move(of_dns), http::Limits{.descriptors = served_.descriptors});
    links_.emplace(io_, static_cast<Backend&>(*this), *dns_);
    for (const auto& step :
         {presence_.read_files([this](const auto& definition) { return accepts(definition); }),
          listen_for_dns(*dns_, served_.config)}) {
      if (!step && !served_.keyspace.seated() && !served_.reopened) return step;
      if (!step)
        spdlog::error("keyspace {}: {}; this node goes on without that", served_.config.name, step.error());
    }
    return {};
  }

  // The node may go on as a client agent at once, with the same checks and the same port for DNS.
  void stop_agent() {
    presence_.stop();
    watch_.reset();
    if (links_ && served_.door != nullptr) served_.door->offer_links(nullptr);
    links_.reset();
    dns_.reset();
    checks_.reset();
  }

  void handle(http::Exchange& exchange) override {
    if (exchange.path() == "/place") return listeners_.pages().handle(exchange);
    if (exchange.path().starts_with("/envoy.")) return ads_.handle(exchange);
    if (exchange.version() != http::Version::http2) return exchange.respond(415, {}, true);
    http::grpc::refuse(exchange,
                       {http::Code::unimplemented, "this port has Consul's API and xDS, and no such call"});
  }

  const models::consul::Host* own_host() override { return model().catalog().host(join_.node.name); }
  bool removed() const override { return served_.keyspace.removed(served_.keyspace.self()); }
  // Where members may lie there is no pool, and no node's word on another would count. Each vouches for
  // itself, and the time that a quorum agrees on ends that.
  Duration join_ttl() const override {
    return served_.keyspace.byzantine() ? std::max<Duration>(15s, 10 * served_.config.election_timeout)
                                        : Duration();
  }

  void propose(Bytes command, replica::Done done) override {
    if (std::string why = why_no_room(served_, [this] { return model().bytes(); });
        !why.empty() && consul_command_adds_data(command))
      return done(
          codec::encode(models::consul::Result{models::consul::Fault::refused, std::move(why), false}));
    served_.keyspace.propose(std::move(command), std::move(done));
  }
  void read(replicated_log::ReadMode mode, replica::ReadDone done) override {
    served_.keyspace.read(mode, std::move(done));
  }
  models::consul::ConsulModel& model() override {
    return static_cast<models::consul::ConsulModel&>(served_.keyspace.model());
  }
  std::optional<std::chrono::steady_clock::time_point> leaderless_since() const override {
    return listeners_.admin().leader().leaderless_since();
  }
  bool caught_up() const override {
    const auto& state = port_.agent().catalog();
    return was_current_ ||
           (served_.keyspace.replayed() && !state.hosts().empty() && !served_.keyspace.status().rejoining);
  }
  std::expected<void, std::string> accepts(const models::consul::Definition& definition) override {
    return checks_ ? checks_->accepts(definition) : std::unexpected("this node is shutting down");
  }
  backup::StreamPtr backup_file(bool without_quorum) override {
    return begin_backup(backup::label_for(served_.node, served_.config, without_quorum));
  }

  api::consul::Standing standing() const override { return standing_of(served_, &port_.agent().catalog()); }
  void change_server(const api::consul::ServerChange& change, api::consul::ServerChanged done) override {
    server::change_server(served_, change, std::move(done));
  }

  void write_metrics(std::string& out) const override { listeners_.pages().write_metrics(out); }
  void write_own_metrics(std::string& out) const {
    const auto put = [&out](const char* name, const char* type, const char* help, std::uint64_t value) {
      admin::write_metric(out, name, type, help, static_cast<double>(value));
    };
    const auto& state = port_.agent().state();
    const auto counts = port_.counts();
    put("quorate_consul_nodes", "gauge", "Nodes in the catalog.", state.catalog().hosts().size());
    put("quorate_consul_instances", "gauge", "Instances of services in the catalog.",
        state.catalog().instance_count());
    put("quorate_consul_sessions", "gauge", "Sessions.", state.directory().sessions.size());
    put("quorate_consul_checks_running", "gauge", "HTTP, TCP and gRPC checks that this node runs.",
        checks_ ? checks_->size() : 0);
    put("quorate_consul_client_agents", "gauge", "Client agents whose link goes to this node.",
        links_ ? links_->size() : 0);
    put("quorate_consul_requests_total", "counter", "Requests to Consul's API.", counts.requests);
    put("quorate_consul_answers_encoded_total", "counter", "Answers made for all who ask the same.",
        counts.renderings);
    put("quorate_consul_blocking_queries", "gauge", "Reads that wait for a change.", counts.blocked);
    put("quorate_consul_dns_queries_total", "counter", "DNS queries.", dns_ ? dns_->queries() : 0);
    put("quorate_consul_xds_streams", "gauge", "Open streams of xDS.", ads_.streams());
  }

  const Served served_;
  const Consul& config_;
  boost::asio::io_context& io_;
  const models::consul::Join join_;
  api::xds::Ads ads_;
  api::consul::Port port_;
  std::optional<ConsulChecks> checks_;
  std::optional<api::dns::Server> dns_;
  std::optional<ConsulLinks> links_;
  ConsulPresence presence_;
  ConsulVerdicts verdicts_;
  models::consul::Watches::Handle watch_;  // while the agent runs
  bool was_current_ = false;               // once since the start
  Listeners listeners_;
};

}  // namespace

std::unique_ptr<models::Model> make_consul_model(std::uint64_t) {
  return std::make_unique<models::consul::ConsulModel>();
}

std::string consul_objection(const Keyspace& config) {
  const Consul& consul = *config.consul;
  if (const std::string why = api::consul::meta_error(consul.node_meta); !why.empty())
    return "consul.node_meta: " + one_line(why);
  if (const auto targets = api::checks::Targets::parse(consul.check_targets); !targets)
    return "consul.checks.targets: " + targets.error();
  if (dns_addresses(config).empty()) return {};
  return api::dns::Server::objection({.domain = consul.domain, .datacenter = consul.datacenter});
}

std::string consul_files_objection(const Keyspace& config) {
  if (std::string why = consul_objection(config); !why.empty()) return why;
  const auto definitions = api::files::read_service_files(config.consul->services);
  return definitions ? "" : definitions.error();
}

std::expected<void, std::string> listen_for_dns(api::dns::Server& server, const Keyspace& config) {
  for (const auto& address : dns_addresses(config)) {
    const auto port = server.listen(address.host, address.port);
    if (!port) return std::unexpected(port.error());
    spdlog::info("keyspace {}: serving DNS on {}", config.name, net::to_string({address.host, *port}));
  }
  return {};
}

std::unique_ptr<Service> serve_consul(const Served& served) {
  return std::make_unique<ConsulKeyspace>(served);
}

}  // namespace quorate::server
