#include "server/consul/consul_keyspace.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "api/consul/definitions.h"
#include "api/consul/port.h"
#include "api/dns/server.h"
#include "api/etcd/metrics.h"
#include "api/etcd/process_metrics.h"
#include "api/xds/ads.h"
#include "replica/state_inspection.h"
#include "server/consul/consul_checks.h"
#include "server/consul/consul_config.h"
#include "server/consul/consul_presence.h"
#include "server/consul/consul_servers.h"
#include "server/listeners.h"
#include "server/metrics.h"
#include "server/proof/pages.h"
#include "storage/backup.h"

namespace quorate::server {
namespace {

using api::consul::Backend;

api::consul::Settings port_settings(const Served& served) {
  const Consul& config = *served.config.consul;
  return {.node = node_in_catalog(served),
          .datacenter = config.datacenter,
          .acl = config.acl,
          .default_allow = config.default_allow,
          .default_token = config.default_token,
          .max_value_bytes = config.kv_max_value_size,
          .max_txn_ops = served.config.max_txn_ops,
          .session_ttl_min = config.session_ttl_min};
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

// What `listen_metrics` serves.
class ConsulPages final : public http::Handler {
 public:
  ConsulPages(const Backend& backend, runtime::Keyspace& keyspace, http::Access::Rules rules)
      : backend_(backend), keyspace_(keyspace), access_(std::move(rules)) {}

  void handle(http::Exchange& exchange) override {
    const bool health = exchange.path() == "/health";
    if (access_.answered(exchange, health ? http::Stake::nothing : http::Stake::answer)) return;
    if (serve_log_page(keyspace_, exchange)) return;
    int status = 200;
    std::string text;
    if (health) {
      status = backend_.leaderless_since() ? 503 : 200;
      text = status == 200 ? "ok\n" : "no leader\n";
    } else if (exchange.path() == "/metrics") {
      backend_.write_metrics(text);
    } else {
      status = 404;
      text = "this port has /metrics, /health and /log/\n";
    }
    const http::Field type{"content-type", "text/plain; version=0.0.4; charset=utf-8", true};
    exchange.respond(status, {&type, 1});
    exchange.write(http::Piece(Bytes::adopt(std::move(text))));
    exchange.finish();
  }

 private:
  const Backend& backend_;
  runtime::Keyspace& keyspace_;
  http::Access access_;
};

class ConsulKeyspace final : public Service, private Backend {
 public:
  explicit ConsulKeyspace(const Served& served)
      : served_(served),
        config_(*served.config.consul),
        ads_(served.node.context(), model(),
             {config_.domain,
              [this](std::string_view token) { return port_.agent().settings.caller(token); }}),
        port_(served.node.context(), *this, port_settings(served), access_rules(served), served.answer_bytes,
              ads_),
        pages_(*this, served.keyspace, access_rules(served)),
        presence_(served, port_.agent()),
        listeners_(served) {}
  ~ConsulKeyspace() override { served_.keyspace.on_leader_changed(nullptr); }

  std::expected<void, std::string> listen() override {
    auto opened = open_agent();
    if (opened) opened = open_dns();
    if (!opened) return std::unexpected("keyspace '" + served_.config.name + "': " + opened.error());
    if (opened = listeners_.open_tls(http::http_protocols); !opened) return opened;
    const http::Limits limits = consul_limits(served_);
    for (const auto& address : served_.config.listen) {
      if (opened = listeners_.listen(address, port_, "Consul's clients", limits); !opened) return opened;
    }
    for (const auto& address : served_.config.listen_metrics) {
      if (opened = listeners_.listen(address, pages_, "metrics", limits); !opened) return opened;
    }
    return {};
  }

  void start(std::function<void()> ready) override {
    note_leader();
    served_.keyspace.on_leader_changed([this] {
      ++leader_changes_;
      note_leader();
    });
    listeners_.await_leader([this, ready = std::move(ready)] {
      was_current_ = true;
      if (checks_) checks_->start();
      presence_.start(ready);
    });
  }

  void shutdown(std::function<void()> done) override {
    presence_.stop();
    dns_.reset();
    ads_.shutdown();
    port_.stop();
    listeners_.shutdown(std::move(done));
  }

  runtime::Keyspace& keyspace() override { return served_.keyspace; }

  void node_is(NodeId node, bool alive) override { presence_.node_is(node, alive); }

 private:
  std::expected<void, std::string> open_agent() {
    if (const std::string why = api::consul::meta_error(config_.node_meta); !why.empty())
      return std::unexpected("consul.node_meta: " + one_line(why));
    auto targets = api::checks::Targets::parse(config_.check_targets);
    if (!targets) return std::unexpected("consul.checks.targets: " + targets.error());
    checks_.emplace(
        served_.node.context(), static_cast<Backend&>(*this), port_.agent().settings.node.name,
        api::checks::Settings{*targets, config_.check_ca, config_.check_certificate, config_.check_key});
    return presence_.read_files();
  }

  std::expected<void, std::string> open_dns() {
    if (config_.listen_dns.empty()) return {};
    const auto& agent = port_.agent().settings;
    http::Limits limits;
    limits.descriptors = served_.descriptors;
    dns_.emplace(served_.node.context(), model(),
                 api::dns::Settings{.domain = config_.domain,
                                    .datacenter = config_.datacenter,
                                    .node = agent.node.name,
                                    .caller = agent.caller(config_.dns_token),
                                    .node_ttl = config_.node_ttl,
                                    .service_ttl = config_.service_ttl,
                                    .only_passing = config_.only_passing,
                                    .udp_answer_limit = config_.udp_answer_limit,
                                    .enable_truncate = config_.enable_truncate},
                 limits);
    for (const auto& address : config_.listen_dns) {
      const auto port = dns_->listen(address.host == "localhost" ? "127.0.0.1" : address.host, address.port);
      if (!port) return std::unexpected(port.error());
      spdlog::info("keyspace {}: serving DNS on {}", served_.config.name,
                   net::to_string({address.host, *port}));
    }
    return {};
  }

  void note_leader() {
    if (!served_.keyspace.leader().none()) {
      leaderless_since_.reset();
    } else if (!leaderless_since_) {
      leaderless_since_ = std::chrono::steady_clock::now();
    }
  }

  void propose(Bytes command, replica::Done done) override {
    served_.keyspace.propose(std::move(command), std::move(done));
  }
  void read(replicated_log::ReadMode mode, replica::ReadDone done) override {
    served_.keyspace.read(mode, std::move(done));
  }
  models::consul::ConsulModel& model() override {
    return static_cast<models::consul::ConsulModel&>(served_.keyspace.model());
  }
  std::optional<std::chrono::steady_clock::time_point> leaderless_since() const override {
    return leaderless_since_;
  }
  bool caught_up() const override {
    const auto& state = port_.agent().catalog();
    return was_current_ ||
           (served_.keyspace.replayed() && !state.hosts().empty() && !served_.keyspace.status().rejoining);
  }
  std::expected<void, std::string> accepts(const models::consul::Definition& definition) override {
    return checks_->accepts(definition);
  }
  std::unique_ptr<storage::BackupWriter> begin_backup() override {
    return std::make_unique<storage::BackupWriter>(
        served_.keyspace.engine().snapshot(),
        std::make_unique<replica::StateInspection>(model().inspection()));
  }

  api::consul::Standing standing() const override { return standing_of(served_); }
  void change_server(const api::consul::ServerChange& change, api::consul::ServerChanged done) override {
    server::change_server(served_, change, std::move(done));
  }

  void write_metrics(std::string& out) const override {
    const auto put = [&out](const char* name, const char* type, const char* help, std::uint64_t value) {
      api::etcd::write_metric(out, name, type, help, static_cast<double>(value));
    };
    // The alerts and the dashboard know a member of any keyspace by the first five.
    const auto status = served_.keyspace.status();
    put("etcd_server_has_leader", "gauge", "1 if a leader is known.", !status.leader.none());
    put("etcd_server_is_leader", "gauge", "1 if this member leads.", status.is_leader);
    put("quorate_rejoining", "gauge",
        "1 while this member recovers the entries of its damaged log from other members.", status.rejoining);
    put("etcd_server_leader_changes_seen_total", "counter", "Leader changes seen since the start.",
        leader_changes_);
    put("etcd_server_proposals_pending", "gauge", "Operations without an outcome.", status.pending);
    const auto& state = port_.agent().state();
    const auto counts = port_.counts();
    put("quorate_consul_nodes", "gauge", "Nodes in the catalog.", state.catalog().hosts().size());
    put("quorate_consul_instances", "gauge", "Instances of services in the catalog.",
        state.catalog().instance_count());
    put("quorate_consul_sessions", "gauge", "Sessions.", state.directory().sessions.size());
    put("quorate_consul_checks_running", "gauge", "HTTP, TCP and gRPC checks that this node runs.",
        checks_->size());
    put("quorate_consul_requests_total", "counter", "Requests to Consul's API.", counts.requests);
    put("quorate_consul_answers_encoded_total", "counter", "Answers made for all who ask the same.",
        counts.renderings);
    put("quorate_consul_blocking_queries", "gauge", "Reads that wait for a change.", counts.blocked);
    put("quorate_consul_dns_queries_total", "counter", "DNS queries.", dns_ ? dns_->queries() : 0);
    put("quorate_consul_xds_streams", "gauge", "Open streams of xDS.", ads_.streams());
    write_node_metrics(out, served_.node, served_.keyspace, served_.pool);
    api::etcd::write_process_metrics(out);
  }

  const Served served_;
  const Consul& config_;
  api::xds::Ads ads_;
  api::consul::Port port_;
  ConsulPages pages_;
  std::optional<ConsulChecks> checks_;
  std::optional<api::dns::Server> dns_;
  ConsulPresence presence_;
  std::optional<std::chrono::steady_clock::time_point> leaderless_since_;
  std::uint64_t leader_changes_ = 0;
  bool was_current_ = false;  // once since the start
  Listeners listeners_;
};

}  // namespace

std::unique_ptr<models::Model> make_consul_model(std::uint64_t) {
  return std::make_unique<models::consul::ConsulModel>();
}

std::unique_ptr<Service> serve_consul(const Served& served) {
  return std::make_unique<ConsulKeyspace>(served);
}

}  // namespace quorate::server
