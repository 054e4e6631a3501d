#include "etcd/api/etcd_api.h"

#include <algorithm>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "etcd/api/auth.h"
#include "etcd/api/cluster.h"
#include "etcd/api/concurrency.h"
#include "etcd/api/gateway.h"
#include "etcd/api/health.h"
#include "etcd/api/kv.h"
#include "etcd/api/learner.h"
#include "etcd/api/lease.h"
#include "etcd/api/maintenance.h"
#include "etcd/api/metadata.h"
#include "etcd/api/metrics.h"
#include "etcd/api/pages.h"
#include "etcd/api/receipts.h"
#include "etcd/api/signed.h"
#include "etcd/api/snapshot.h"
#include "etcd/api/watch.h"
#include "http/access.h"
#include "http/grpc.h"

namespace quorate::api::etcd {

namespace {

http::Stake stake_of_page(std::string_view path) {
  const bool tells =
      path == "/metrics" || path == "/place" || path.starts_with("/debug/") || path.starts_with("/log/");
  return tells ? http::Stake::answer : http::Stake::nothing;
}

// The list of hosts does not bind the metrics port, as in etcd: monitors ask by IP address.
http::Access::Rules access_rules(const Settings& settings, bool client_port) {
  http::Access::Rules rules{
      .origins = settings.origins, .names = settings.own_urls, .setting = "--cors, or in keyspace.cors"};
  auto& list = client_port ? rules.hosts : rules.names;
  list.insert(list.end(), settings.hosts.begin(), settings.hosts.end());
  return rules;
}

}  // namespace

// Serves the metrics port, which gives no access to keys.
class PagesAlone final : public http::Handler {
 public:
  PagesAlone(Pages& pages, const Settings& settings)
      : pages_(pages), access_(access_rules(settings, false)) {}
  void handle(http::Exchange& exchange) override {
    if (access_.answered(exchange, stake_of_page(exchange.path()))) return;
    if (!pages_.serve(exchange))
      answer_text(exchange, 404, "text/plain; charset=utf-8", "404 page not found\n");
  }

 private:
  Pages& pages_;
  http::Access access_;
};

class EtcdApi::Dispatcher final : public http::Handler, public http::CallHost {
 public:
  Dispatcher(boost::asio::io_context& io, Backend& backend, Settings settings)
      : core(io, backend, settings),
        kv_(core),
        watch_(core),
        lease_(core),
        cluster_(core),
        maintenance_(core),
        concurrency_(core),
        auth_(core),
        signed_(core),
        health_(core),
        router_(make_router()),
        gateway_(router_, core.aside()),
        access_(access_rules(settings, true)),
        pages_(core, router_, metrics_, traffic),
        timer_(io) {
    backlog->limit = settings.max_unread_bytes;
    max_message = settings.max_request_bytes + (512U << 10U);
    max_partial = settings.max_arriving_bytes;
    uploads.limit = max_partial / 2;
    requests.limit = settings.max_pending_bytes;
    request_timeout = settings.request_timeout;
    metrics_.resize(router_.endpoints().size());
    core.callers.on_change = [this] { watch_.users_changed(); };
  }

  void handle(http::Exchange& exchange) override {
    const auto type = exchange.header("content-type");
    if (http::grpc::is_grpc(type)) return handle_grpc(exchange);
    const auto path = exchange.path();
    const Endpoint* endpoint = core.settings().gateway ? gateway_.find(path) : nullptr;
    if (access_.answered(exchange, endpoint != nullptr ? http::Stake::effect : stake_of_page(path))) return;
    if (endpoint != nullptr) {
      if (exchange.method() != "POST")
        return answer_text(exchange, 405, "text/plain", "Method Not Allowed\n");
      return gateway_.serve(exchange, *this, *endpoint);
    }
    if (router_.find(path) != nullptr) {
      return answer_text(exchange, 415, "text/plain", "the content type must be application/grpc\n");
    }
    if (!pages_.serve(exchange) && !core.backend().serve_log(exchange))
      answer_text(exchange, 404, "text/plain; charset=utf-8", "404 page not found\n");
  }

  bool speaks_websocket(const http::Exchange& exchange) override {
    return core.settings().gateway && gateway_.find(exchange.path()) != nullptr &&
           access_.allows_websocket(exchange);
  }

  bool awaits(const http::Call& call) override { return core.callers.awaits(call); }
  void await(CallPtr call, std::move_only_function<void()> go_on) override {
    core.backend().read(
        replicated_log::ReadMode::quorum,
        [call = std::move(call), go_on = std::move(go_on)](const replica::Outcome<Index>& outcome) mutable {
          outcome ? go_on() : call->finish(status_of(outcome.error()));
        });
  }

  Status admit(const http::Call& call) override {
    if (stopped_) return fault::stopped;
    const auto& method = call.method();
    const bool streams = method.client_streams || method.server_streams;
    const auto head = core.backend().head();
    const auto version = client_version(call);
    if (!valid_version(version)) return fault::invalid_client_api_version;
    metrics_.asked(version, streams);
    if (Status elsewhere = joining_.admit(call); !elsewhere.ok()) return elsewhere;
    if (requires_leader(call) && head.leader.none()) return fault::no_leader;
    if (Status refused = core.callers.admit(call); !refused.ok()) return refused;
    if (streams) keep(call);
    return {};
  }
  void started(const http::Method& method) override { metrics_.started(method); }
  void handled(const http::Method& method, Code code, http::Clock::duration took) override {
    metrics_.handled(method, code, took);
  }

  void stop() {
    stopped_ = true;
    timer_.cancel();
    for (const auto& call : std::exchange(streams_, {})) call->finish(fault::stopped);
  }

  void leader_changed() {
    ++core.counters.leader_changes;
    health_.leader_changed();
  }

  http::Handler& pages() { return pages_alone_; }
  [[nodiscard]] std::vector<std::string> methods() const {
    std::vector<std::string> all;
    for (const auto& endpoint : router_.endpoints()) all.push_back(endpoint->method.path);
    return all;
  }
  [[nodiscard]] std::vector<std::pair<std::string, std::string>> routes() const {
    std::vector<std::pair<std::string, std::string>> all;
    for (const auto& [path, endpoint] : gateway_.paths()) all.emplace_back(path, endpoint->method.path);
    return all;
  }

  Core core;

 private:
  Router make_router() {
    Router router;
    kv_.add_to(router);
    watch_.add_to(router);
    lease_.add_to(router);
    cluster_.add_to(router);
    maintenance_.add_to(router);
    concurrency_.add_to(router);
    auth_.add_to(router);
    signed_.add_to(router);
    add_receipts(router, core);
    add_shards(router, core);
    health_.add_to(router);
    return router;
  }

  void handle_grpc(http::Exchange& exchange) {
    // A reverse proxy may turn a page's request into gRPC. Native clients send no Origin.
    if (!exchange.header("origin").empty() && access_.answered(exchange, http::Stake::effect)) return;
    if (exchange.version() != http::Version::http2) {
      return answer_text(exchange, 505, "text/plain", "gRPC needs HTTP/2\n");
    }
    if (exchange.method() != "POST") return answer_text(exchange, 405, "text/plain", "gRPC needs POST\n");
    if (const Endpoint* endpoint = router_.find(exchange.path())) {
      return http::grpc::serve(exchange, *this, endpoint->method);
    }
    http::grpc::refuse(exchange, {Code::unimplemented, "unknown method " + std::string(exchange.path())});
  }

  // Metadata is printable (grpc/grpc, doc/PROTOCOL-HTTP2.md).
  static bool valid_version(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c >= 0x20 && c <= 0x7E; });
  }

  void keep(const http::Call& call) {
    if (streams_.size() >= sweep_at_) {
      std::erase_if(streams_, [](const CallPtr& each) { return !each->open(); });
      sweep_at_ = std::max<std::size_t>(64, 2 * streams_.size());
    }
    streams_.emplace_back(const_cast<http::Call*>(&call));
    if (requires_leader(call)) watch_leader();
  }

  // Streams whose clients want a leader end when there has been none for a while: the client then tries
  // another member, which may be on the right side of a partition.
  void watch_leader() {
    if (std::exchange(watching_leader_, true)) return;
    last_leader_ = http::Clock::now();
    arm_leader_timer();
  }
  void arm_leader_timer() {
    timer_.expires_after(core.settings().no_leader_timeout / 6);
    timer_.async_wait([this](const auto& cancelled) {
      if (!cancelled) check_leader();
    });
  }
  void check_leader() {
    const auto now = http::Clock::now();
    if (!core.backend().head().leader.none()) last_leader_ = now;
    const bool lost = now - last_leader_ >= core.settings().no_leader_timeout;
    bool any = false;
    const auto streams = streams_;
    for (const auto& call : streams) {
      if (!call->open() || !requires_leader(*call)) continue;
      any = true;
      if (lost) call->finish(fault::no_leader);
    }
    if (any && !lost) return arm_leader_timer();
    watching_leader_ = false;
  }

  KvService kv_;
  WatchService watch_;
  LeaseService lease_;
  ClusterService cluster_;
  MaintenanceService maintenance_;
  ConcurrencyService concurrency_;
  AuthService auth_;
  SignedService signed_;
  HealthService health_;
  Joining joining_{core.backend()};
  CallMetrics metrics_;
  Router router_;
  Gateway gateway_;
  http::Access access_;
  Pages pages_;
  PagesAlone pages_alone_{pages_, core.settings()};
  boost::asio::steady_timer timer_;
  std::vector<CallPtr> streams_;  // that were open when last looked at
  std::size_t sweep_at_ = 64;
  http::Clock::time_point last_leader_;
  bool watching_leader_ = false;
  bool stopped_ = false;
};

EtcdApi::EtcdApi(boost::asio::io_context& io, Backend& backend, Settings settings)
    : dispatcher_(std::make_unique<Dispatcher>(io, backend, settings)) {}
EtcdApi::~EtcdApi() { stop(); }
http::Handler& EtcdApi::handler() { return *dispatcher_; }
http::Handler& EtcdApi::pages() { return dispatcher_->pages(); }
void EtcdApi::sign_tokens(std::shared_ptr<const Jwt> jwt) {
  dispatcher_->core.callers.sign_tokens(std::move(jwt));
}
std::vector<std::string> EtcdApi::methods() const { return dispatcher_->methods(); }
std::vector<std::pair<std::string, std::string>> EtcdApi::routes() const { return dispatcher_->routes(); }
backup::StreamPtr EtcdApi::backup_content() { return snapshot_content(dispatcher_->core); }
void EtcdApi::admit(const http::CallPtr& call, bool needs_root, std::function<void(http::Status)> done) {
  auto judge = [&callers = dispatcher_->core.callers, call, needs_root, done = std::move(done)] {
    if (call->open()) done(callers.admit(*call, needs_root ? Needs::root : Needs::user));
  };
  dispatcher_->awaits(*call) ? dispatcher_->await(call, std::move(judge)) : judge();
}
void EtcdApi::stop() { dispatcher_->stop(); }
void EtcdApi::raise_no_space() { dispatcher_->core.raise_no_space(); }
void EtcdApi::leader_changed() { dispatcher_->leader_changed(); }

}  // namespace quorate::api::etcd
