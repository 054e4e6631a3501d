#include "redis/service/redis_keyspace.h"

#include <fstream>
#include <utility>

#include <spdlog/spdlog.h>

#include "admin/prometheus.h"
#include "redis/api/port.h"
#include "redis/script/lua_engine.h"
#include "redis/service/redis_backend.h"
#include "redis/service/redis_config.h"
#include "server/listeners.h"

namespace quorate::server {
namespace {

// The first line of the file. An editor may have put a BOM in front, and CRLF behind.
std::expected<std::string, std::string> redis_password_in(const std::string& file) {
  if (file.empty()) return "";
  const std::string head = "redis.password_file: " + one_line(file);
  std::string line;
  if (std::ifstream in(file); !in || (!std::getline(in, line) && !in.eof()))
    return std::unexpected(head + " can not be read");
  if (line.starts_with("\xef\xbb\xbf")) line.erase(0, 3);
  if (line.ends_with('\r')) line.pop_back();
  if (line.empty() || line.size() > 512)
    return std::unexpected(head + " must have 1 to 512 bytes in its first line");
  return line;
}

http::Limits redis_limits(const Served& served, const Redis& redis) {
  http::Limits limits;
  limits.descriptors = served.descriptors;
  limits.max_connections = redis.maxclients;
  // Pools of connections open some long before they use them.
  limits.head_timeout = limits.idle_timeout =
      std::chrono::duration_cast<std::chrono::milliseconds>(redis.timeout);
  limits.shutdown_grace = 1s;
  return limits;
}

class RedisKeyspace final : public Service {
 public:
  RedisKeyspace(const Served& served, const MakeRedisBackend& backend, MakeRedisSubject subject,
                std::function<bool()> serves, admin::Hooks hooks)
      : served_(served),
        subject_(std::move(subject)),
        serves_(std::move(serves)),
        backend_(backend(served_)),
        listeners_(served) {
    hooks.metrics = [this](std::string& out) { write_metrics(out); };
    hooks.refusals.no_login.message = "this keyspace needs its password: --user default:PASSWORD";
    listeners_.admin().hooks = std::move(hooks);
  }

  std::expected<void, std::string> listen() override {
    const Keyspace& config = served_.config;
    const Redis redis = redis_of(config);
    auto password = redis.password_file.empty() ? redis.password : redis_password_in(redis.password_file);
    if (!password) return std::unexpected("keyspace '" + config.name + "': " + password.error());
    port_.emplace(*backend_, api::redis::Settings{
                                 std::move(*password), static_cast<std::uint32_t>(config.max_request_bytes),
                                 config.quota, config.listen.front().port, serves_ != nullptr});
    port_->backlog->limit = served_.answer_bytes;
    if (!serves_) port_->cut_off = [this] { return listeners_.admin().leader().cut_off(); };
    listeners_.show(subject_(served_, *port_));
    auto opened = listeners_.open_tls({});
    for (const auto& address : config.listen) {
      if (opened)
        opened = listeners_.listen(address, *port_, "Redis's clients", redis_limits(served_, redis),
                                   port_->speaker());
    }
    return opened ? listeners_.listen_for_metrics() : opened;
  }

  void start(std::function<void()> ready) override {
    if (!serves_) return listeners_.await_leader(std::move(ready));
    ready_timer_.expires_after(10ms);
    ready_timer_.async_wait([this, alive = std::weak_ptr(alive_),
                             ready = std::move(ready)](boost::system::error_code cancelled) mutable {
      if (cancelled || alive.expired()) return;
      if (!serves_()) return start(std::move(ready));
      spdlog::info("keyspace {}: ready to serve client requests", served_.config.name);
      ready();
    });
  }
  void shutdown(std::function<void()> done) override {
    ready_timer_.cancel();
    alive_.reset();
    listeners_.shutdown(std::move(done));
  }
  void quota_changed() override { port_->settings.quota = served_.config.quota; }
  runtime::Keyspace& keyspace() override { return served_.keyspace; }
  backup::StreamPtr begin_backup(backup::Label label) override {
    return backend_->backup_file(std::move(label));
  }

 private:
  void write_metrics(std::string& out) const {
    const auto put = [&out](std::string_view name, const char* help, std::uint64_t value) {
      admin::write_metric(out, "quorate_redis_" + std::string(name),
                          name.ends_with("_total") ? "counter" : "gauge", help, static_cast<double>(value));
    };
    const models::redis::State& state = backend_->state();
    if (!serves_) put("keys", "Keys in all databases.", state.keys());
    if (!serves_) put("expiring_keys", "Keys with a time to live.", state.starting + state.due);
    for (const auto& [name, value] : backend_->standing().figures) put(name, "As INFO tells it.", value);
    put("bytes", "Bytes of keys and values, which the quota bounds.", state.bytes);
    put("quota_bytes", "The quota; 0: none.", served_.config.quota);
    put("connections", "Connections of clients that have sent something.", port_->conversations.size());
    put("commands_total", "Commands of clients.", port_->counts.commands);
    put("batches_total", "Batches of commands that were logged or read.", port_->counts.batches);
    put("failed_batches_total", "Batches that found no quorum or no room.", port_->counts.failed_batches);
    put("wrong_passwords_total", "Logins that were refused.", port_->counts.wrong_passwords);
  }

  const Served served_;
  MakeRedisSubject subject_;
  std::function<bool()> serves_;  // null under a log protocol
  boost::asio::steady_timer ready_timer_{served_.io()};
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // cancel() misses a wait that has just ended
  std::unique_ptr<api::redis::Backend> backend_;
  std::optional<api::redis::Port> port_;
  Listeners listeners_;
};

}  // namespace

std::unique_ptr<models::Model> make_redis_model(std::uint64_t) {
  return std::make_unique<models::redis::RedisModel>(script::make_lua_engine());
}

std::string redis_objection(const Keyspace& keyspace) {
  const auto password = redis_password_in(redis_of(keyspace).password_file);
  return password ? "" : password.error();
}

std::unique_ptr<Service> serve_redis(const Served& served) {
  return serve_redis_by(served,
                        [](const Served& lasting) { return std::make_unique<RedisLogBackend>(lasting); },
                        &redis_subject, nullptr, {});
}

std::unique_ptr<Service> serve_redis_by(const Served& served, const MakeRedisBackend& backend,
                                        MakeRedisSubject subject, std::function<bool()> serves,
                                        admin::Hooks hooks) {
  return std::make_unique<RedisKeyspace>(served, backend, std::move(subject), std::move(serves),
                                         std::move(hooks));
}

}  // namespace quorate::server
