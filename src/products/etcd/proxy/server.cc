#include "etcd/proxy/server.h"

#include <iomanip>
#include <sstream>

#include <fmt/format.h>

#include "api/proto/health.pb.h"
#include "api/proto/keyspaces.pb.h"
#include "etcd/api/gateway.h"
#include "etcd/api/maintenance.h"
#include "etcd/api/pages.h"
#include "etcd/proxy/calls.h"
#include "http/access.h"
#include "http/grpc.h"
#include "http/listener.h"

namespace quorate::proxy {
namespace {

using api::etcd::answer_text;

// A health check that waits for the nodes.
struct PageRequest final : http::Receiver {
  explicit PageRequest(http::Exchange& asked) : exchange(&asked) {}
  void body(std::string_view) override {}
  void body_end() override {}
  void closed() override { exchange = nullptr; }
  void answer(const std::string& problem) const {
    if (exchange == nullptr) return;
    const int code = problem.empty() ? 200 : 503;
    if (exchange->path() == "/readyz")
      return answer_text(*exchange, code, "text/plain", (problem.empty() ? "ok" : problem) + "\n");
    std::ostringstream json;  // a problem is printable ASCII
    json << R"({"health":")" << std::boolalpha << problem.empty() << R"(","reason":)" << std::quoted(problem)
         << '}';
    answer_text(*exchange, code, "application/json", json.str());
  }
  http::Exchange* exchange;
};

class Server final : public http::Handler, public http::CallHost {
 public:
  Server(Client& cluster, std::string url, std::size_t max_request_bytes, std::vector<std::string> origins)
      : cluster_(cluster),
        url_(std::move(url)),
        max_request_bytes_(max_request_bytes),
        router_(make_router()),
        gateway_(router_, cluster.aside()),
        access_({.origins = std::move(origins), .names = {url_}}),
        listener_(cluster.nodes().loop().io(), *this,
                  {.max_http1_body = 2 * max_request_bytes + (1U << 20U)}) {
    max_message = max_request_bytes + (512U << 10U);
  }

  [[nodiscard]] http::Listener& listener() { return listener_; }

  void handle(http::Exchange& exchange) override {
    const bool is_grpc = http::grpc::is_grpc(exchange.header("content-type"));
    if (is_grpc && exchange.version() != http::Version::http2)
      return answer_text(exchange, 505, "text/plain", "gRPC needs HTTP/2\n");
    const auto* endpoint = is_grpc ? router_.find(exchange.path()) : gateway_.find(exchange.path());
    const auto of_page = exchange.path() == "/metrics" ? http::Stake::answer : http::Stake::nothing;
    const bool native = is_grpc && exchange.header("origin").empty();
    if (!native && access_.answered(exchange, endpoint != nullptr ? http::Stake::effect : of_page)) return;
    if (endpoint == nullptr && !is_grpc) return page(exchange);
    if (endpoint == nullptr)
      return http::grpc::refuse(exchange,
                                {Code::unimplemented, "unknown method " + std::string(exchange.path())});
    if (exchange.method() != "POST") return answer_text(exchange, 405, "text/plain", "Method Not Allowed\n");
    is_grpc ? http::grpc::serve(exchange, *this, endpoint->method)
            : gateway_.serve(exchange, *this, *endpoint);
  }
  bool speaks_websocket(const http::Exchange& exchange) override {
    return gateway_.find(exchange.path()) != nullptr && access_.allows_websocket(exchange);
  }

  Status admit(const http::Call&) override { return {}; }  // the nodes judge
  void started(const http::Method&) override { ++requests_; }
  void handled(const http::Method&, Code code, http::Clock::duration) override {
    if (code == Code::unavailable) ++unavailable_;
  }

 private:
  Router make_router() {
    Router router;
    add_watch(router, cluster_);
    add_streams(router, cluster_);
    add_concurrency(router, cluster_);
    for (const auto* file :
         {pb::RangeRequest::descriptor()->file(), quoratepb::Keyspace::descriptor()->file(),
          grpc::health::v1::HealthCheckRequest::descriptor()->file()}) {
      for (int i = 0; i < file->service_count(); ++i) add_unary_methods(router, *file->service(i));
    }
    return router;
  }

  void add_unary_methods(Router& router, const google::protobuf::ServiceDescriptor& service) {
    auto& messages = *google::protobuf::MessageFactory::generated_factory();
    for (int i = 0; i < service.method_count(); ++i) {
      const auto& method = *service.method(i);
      if (method.server_streaming()) continue;
      router.add({.path = fmt::format("/{}/{}", service.full_name(), method.name()),
                  .call = [this](const CallPtr& call, const Message& message) { pass_on(call, message); }},
                 *messages.GetPrototype(method.input_type()), *messages.GetPrototype(method.output_type()));
    }
  }

  void pass_on(const CallPtr& call, const Message& message) {
    if (message.size() > max_request_bytes_) {
      call->struck(http::limit::request);
      return call->finish(api::etcd::fault::request_too_large);
    }
    cluster_.call({call->method().path, std::string(message.view()), metadata_of(*call)},
                  while_open(*call, [this, call](std::string response) {
                    if (call->method().path == client::rpc::member_list.path)
                      response = pointing_here(response);
                    call->reply({}, Bytes::adopt(std::move(response)));
                  }));
  }

  // Clients that follow the list of members would else leave the proxy and trust single nodes.
  [[nodiscard]] std::string pointing_here(const std::string& response) const {
    pb::MemberListResponse list;
    list.ParseFromString(response);
    for (auto& member : *list.mutable_members()) {
      if (member.clienturls().empty()) continue;
      member.clear_clienturls();
      member.add_clienturls(url_);
    }
    return list.SerializeAsString();
  }

  void page(http::Exchange& exchange) {
    const auto path = exchange.path();
    if (path == "/health" || path == "/readyz") return health(exchange);
    if (path == "/livez") return answer_text(exchange, 200, "text/plain", "ok\n");
    if (path == "/metrics") return answer_text(exchange, 200, "text/plain; version=0.0.4", metrics());
    if (path != "/version") return answer_text(exchange, 404, "text/plain", "404 page not found\n");
    answer_text(exchange, 200, "application/json",
                fmt::format(R"({{"etcdserver":"{0}","etcdcluster":"{1}","storage":"{1}"}})",
                            api::etcd::server_version, api::etcd::cluster_version));
  }

  // Ready: n - f nodes answer a linearizable read. Healthy: no alarm is raised either.
  void health(http::Exchange& exchange) {
    const boost::intrusive_ptr<PageRequest> asked(new PageRequest(exchange));
    exchange.accept(asked);
    cluster_.revision([this, asked, readiness = exchange.path() == "/readyz"](const Verdict& now) {
      if (!now || readiness) return asked->answer(now ? "" : now.error().message);
      cluster_.call(client::rpc::status, pb::StatusRequest(), {},
                    [asked](const Reply<pb::StatusResponse>& told) {
                      if (!told) return asked->answer(told.error().message);
                      asked->answer(told->errors().empty() ? "" : told->errors(0));
                    });
    });
  }

  [[nodiscard]] std::string metrics() const {
    std::string text;
    for (const auto& [name, value] :
         {std::pair("requests", requests_), std::pair("unavailable", unavailable_),
          std::pair("ordered_reads", cluster_.ordered_reads())})
      text +=
          fmt::format("# TYPE quorate_proxy_{0}_total counter\nquorate_proxy_{0}_total {1}\n", name, value);
    text += "# TYPE quorate_proxy_dissents_total counter\n";
    const Nodes& nodes = cluster_.nodes();
    for (std::size_t node = 0; node < nodes.size(); ++node)
      text += fmt::format("quorate_proxy_dissents_total{{node=\"{}\"}} {}\n", nodes.name(node),
                          nodes.dissents(node));
    return text;
  }

  Client& cluster_;
  std::string url_;
  std::size_t max_request_bytes_;
  std::uint64_t requests_ = 0;
  std::uint64_t unavailable_ = 0;
  Router router_;
  api::etcd::Gateway gateway_;
  http::Access access_;
  http::Listener listener_;
};

}  // namespace

std::expected<std::shared_ptr<void>, std::string> listen(Client& cluster, const client::Endpoint& address,
                                                         std::size_t max_request_bytes,
                                                         std::vector<std::string> origins) {
  auto server = std::make_shared<Server>(cluster, "http://" + address.authority(), max_request_bytes,
                                         std::move(origins));
  const auto listening =
      server->listener().listen(address.host, static_cast<std::uint16_t>(std::stoul(address.port)));
  if (!listening) return std::unexpected(listening.error());
  return server;
}

}  // namespace quorate::proxy
