#include "etcd/service/etcd_keyspace.h"

#include <algorithm>

#include <spdlog/spdlog.h>

#include "config/client_limits.h"
#include "etcd/model/downgrade.h"
#include "etcd/model/extension.h"
#include "etcd/model/users.h"
#include "http/transport.h"
#include "observatory/certificates.h"
#include "registry/registry.h"
#include "server/metrics.h"

namespace quorate::server {
namespace {

api::etcd::Settings api_settings(const Keyspace& config, std::uint64_t answer_bytes) {
  using std::chrono::milliseconds;
  api::etcd::Settings settings;
  settings.max_request_bytes = config.max_request_bytes;
  const ClientLimits limits = client_limits(config.limits, answer_bytes);
  settings.max_unread_bytes = limits.unread_answers;
  settings.max_sort_bytes = limits.sort_memory;
  settings.max_watchers = limits.watchers_per_stream;
  settings.max_arriving_bytes = limits.port.max_arriving;
  settings.request_timeout = limits.port.body_timeout;
  settings.max_pending_bytes = std::min<std::uint64_t>(settings.max_pending_bytes, answer_bytes / 4);
  settings.max_txn_ops = static_cast<int>(config.max_txn_ops);
  settings.progress_interval = std::chrono::duration_cast<milliseconds>(config.progress_interval);
  settings.gateway = config.gateway;
  settings.hosts = config.hosts;
  settings.origins = config.cors;
  settings.own_urls = config.client_urls;
  settings.users = {.token_ttl = std::chrono::duration_cast<milliseconds>(config.token_ttl),
                    .password_cost = config.password_cost,
                    .by_certificate = config.users_by_certificate};
  // A lease must outlive the election of a leader that could renew it (etcd server/etcdserver/server.go).
  settings.min_lease_ttl = std::chrono::ceil<std::chrono::seconds>(config.election_timeout * 3 / 2).count();
  return settings;
}

http::Limits limits_of(const Keyspace& config, std::uint64_t answer_bytes, std::uint64_t descriptors) {
  using std::chrono::milliseconds;
  http::Limits limits = client_limits(config.limits, answer_bytes).port;
  limits.descriptors = descriptors;
  limits.shutdown_grace = milliseconds(300);
  limits.max_concurrent_streams = config.max_concurrent_streams;
  limits.max_http1_body = 2 * config.max_request_bytes + (1U << 20U);  // base64 takes a third more
  limits.ping_min_time = std::chrono::duration_cast<milliseconds>(config.ping_min_time);
  limits.ping_interval = std::chrono::duration_cast<milliseconds>(config.ping_interval);
  limits.ping_timeout = std::chrono::duration_cast<milliseconds>(config.ping_timeout);
  return limits;
}

std::expected<std::shared_ptr<const api::etcd::Jwt>, std::string> open_jwt(const TokenKeys& keys) {
  return api::etcd::Jwt::open({.method = keys.method,
                               .public_key = keys.public_key,
                               .private_key = keys.private_key,
                               .ttl = std::chrono::duration_cast<std::chrono::seconds>(keys.ttl)});
}

}  // namespace

std::string etcd_objection(const Keyspace& keyspace) {
  if (!keyspace.jwt) return {};
  const auto jwt = open_jwt(*keyspace.jwt);
  return jwt ? "" : "tokens of users: " + jwt.error();
}

EtcdKeyspace::EtcdKeyspace(const Served& served)
    : node_(served.node),
      keyspace_(served.keyspace),
      node_config_(served.node_config),
      config_(served.config),
      managed_(served.managed),
      reopened_(served.reopened),
      limits_(limits_of(config_, served.answer_bytes, served.descriptors)),
      sharding_(Sharding::create(served)),
      upkeep_(served.io(), *this,
              {.keyspace = config_.name,
               .self = {.name = node_config_.name,
                        .peer_urls = node_config_.peer_urls,
                        .client_urls = config_.client_urls},
               .compaction = {config_.compaction_period, config_.compaction_revisions},
               .audit_period = config_.audit_period}),
      api_(std::make_unique<api::etcd::EtcdApi>(served.io(), static_cast<api::etcd::Backend&>(*this),
                                                api_settings(config_, served.answer_bytes))),
      listeners_(served) {
  tell_admin_service();
  listeners_.show(etcd_subject(served, *sharding_));
}

void EtcdKeyspace::tell_admin_service() {
  namespace fault = api::etcd::fault;
  admin::Hooks& hooks = listeners_.admin().hooks;
  hooks.leader_changed = [this] { api_->leader_changed(); };
  hooks.refuses_change = std::bind_front(&EtcdKeyspace::why_no_change, this);
  hooks.refusals = {fault::user_empty, fault::authentication_failed, fault::permission_denied};
  hooks.etcd_login = [this](const http::CallPtr& call, admin::Needs needs,
                            std::function<void(http::Status)> done) {
    api_->admit(call, needs != admin::Needs::viewer, std::move(done));
  };
}

EtcdKeyspace::~EtcdKeyspace() {
  sharding_->stop();
  keyspace_.on_tend(nullptr);
}

std::expected<void, std::string> EtcdKeyspace::listen() {
  if (config_.audit_at_start && !reopened_) {
    if (!model().begin_audit()()) {
      return std::unexpected(
          "keyspace '" + config_.name +
          "': its state is damaged: rows are not as they were written. Remove this member, "
          "empty its data directory and add it again");
    }
    spdlog::info("keyspace {}: the state was read and is as it was written", config_.name);
  }
  if (config_.jwt) {
    for (const auto& name : config_.jwt->unknown)
      spdlog::warn(
          "keyspace {}: the token option '{}' has no effect; known are sign-method, pub-key, priv-key and "
          "ttl",
          config_.name, name);
    auto jwt = open_jwt(*config_.jwt);
    if (!jwt) return std::unexpected("keyspace '" + config_.name + "': tokens of users: " + jwt.error());
    api_->sign_tokens(std::move(*jwt));
  }
  if (auto opened = listeners_.open_tls(http::http_protocols); !opened) return opened;
  for (const auto& address : config_.listen) {
    if (auto listening = listeners_.listen(address, api_->handler(), "clients", limits_); !listening)
      return listening;
  }
  for (const auto& address : config_.listen_metrics) {
    if (auto listening = listeners_.listen(address, api_->pages(), "metrics", limits_); !listening)
      return listening;
  }
  return {};
}

void EtcdKeyspace::start(std::function<void()> ready) {
  // The disk also fills while this node's clients are idle, by the writes that other members take.
  keyspace_.on_tend([this] {
    if (node_.low_on_space()) api_->raise_no_space();
  });
  listeners_.await_leader(std::move(ready));
  upkeep_.start();
  sharding_->start();
}

// Rows that are missing, or changed on their own, are in no digest. Whoever finds that tells all: then nobody
// writes on.
void EtcdKeyspace::damaged(const std::string& what) {
  spdlog::critical("keyspace {}: the state is damaged: {}", config_.name, what);
  if (auto alarm = model().diverged(keyspace_.self()))
    keyspace_.propose(std::move(*alarm), [](const replica::Outcome<Bytes>&) {});
}

// Whoever raises the quota wants the writes to go on. A member that still has no room raises its alarm again.
void EtcdKeyspace::quota_changed() {
  if (!has_room(0)) return;
  for (const models::etcd::Alarm& alarm : model().alarms()) {
    if (alarm.type != etcdserverpb::NOSPACE) continue;
    etcdserverpb::AlarmRequest request;
    request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
    request.set_alarm(etcdserverpb::NOSPACE);
    request.set_memberid(alarm.member.value);
    const Bytes command = models::etcd::command(models::etcd::Op::alarm, request.SerializeAsString());
    keyspace_.propose(models::etcd::own(model().users(), command), [](const replica::Outcome<Bytes>&) {});
  }
}

void EtcdKeyspace::shutdown(std::function<void()> done) {
  keyspace_.on_tend(nullptr);
  upkeep_.stop();
  api_->stop();
  // Requests that are open may still get their answers.
  listeners_.shutdown([this, done = std::move(done)] {
    sharding_->stop();
    done();
  });
}

std::uint64_t EtcdKeyspace::most_state_bytes() const {
  if (config_.quota != 0) return config_.quota;
  const auto bytes = sharding_->statistics().bytes;
  return std::min<std::uint64_t>(node_.free_bytes(), INT64_MAX - bytes) + bytes;
}

std::string EtcdKeyspace::why_no_change(const std::string& keyspace, const std::string& protocol) {
  if (!models::etcd::downgrade_target(model().published()).empty()) {
    return "quorate: a downgrade is enabled, and release 0.1 could not follow this; "
           "'quorate downgrade cancel' ends the downgrade";
  }
  auto* chosen = keyspace == config_.name ? &keyspace_ : node_.keyspace(keyspace);
  auto* extension = chosen != nullptr && chosen->model_name() == config_.model
                        ? static_cast<models::etcd::EtcdModel&>(chosen->model()).extension()
                        : nullptr;
  if (extension != nullptr && !extension->untouched() && chosen->may_lie_under(protocol))
    return "shards trust their nodes, so their keyspace can not run " + protocol;
  return {};
}

void EtcdKeyspace::write_metrics(std::string& out) const {
  write_node_metrics(out, listeners_.admin().premises());
}

}  // namespace quorate::server
