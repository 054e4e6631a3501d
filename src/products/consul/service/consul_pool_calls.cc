#include "consul/service/consul_pool_calls.h"

#include <utility>

#include "api/proto/rpc.pb.h"
#include "etcd/api/pool_admin.h"
#include "http/grpc.h"

namespace quorate::server {
namespace {

class ConsulPoolCalls final : public http::Handler, private http::CallHost {
 public:
  ConsulPoolCalls(api::etcd::PoolAdmin* admin, const api::consul::Agent& agent)
      : admin_(admin), agent_(agent) {
    // The verbs log in by --user NAME:SECRET, and then show what they got.
    add<etcdserverpb::AuthenticateRequest>(log_in, [](const http::CallPtr& call, const auto& request) {
      etcdserverpb::AuthenticateResponse response;
      response.set_token(request.password());
      reply(*call, response);
    });
    add<quoratepb::PoolSurveyRequest>(
        "/quoratepb.Pool/Survey", [this](const http::CallPtr& call, const auto& request) {
          admin_->survey(request, [call](const auto& response) { reply(*call, response); });
        });
    add<quoratepb::PoolChangeRequest>("/quoratepb.Pool/Change",
                                      [this](const http::CallPtr& call, const auto& request) {
                                        admin_->change(request, [call](const auto& response) {
                                          response ? reply(*call, *response) : call->finish(response.error());
                                        });
                                      });
  }

  void handle(http::Exchange& exchange) override {
    if (exchange.version() != http::Version::http2) return exchange.respond(415, {}, true);
    const auto method = methods_.find(exchange.path());
    if (method != methods_.end()) return http::grpc::serve(exchange, *this, method->second);
    http::grpc::refuse(exchange,
                       {http::Code::unimplemented,
                        "this port has Consul's API, xDS and the pool's verbs, and not etcd's API"});
  }

 private:
  static constexpr const char* log_in = "/etcdserverpb.Auth/Authenticate";

  static void reply(http::Call& call, const google::protobuf::MessageLite& response) {
    call.reply({}, Bytes::adopt(response.SerializeAsString()));
  }

  template <class Request, class Serve>
  void add(const std::string& path, Serve serve) {
    methods_[path] = {.path = path, .call = [serve](const http::CallPtr& call, const http::Message& message) {
                        Request request;
                        if (request.ParseFromArray(message.view().data(), static_cast<int>(message.size())))
                          return serve(call, request);
                        call->finish({http::Code::invalid_argument, "the request can not be read"});
                      }};
  }

  http::Status admit(const http::Call& call) override {
    if (admin_ == nullptr) {
      return {
          http::Code::failed_precondition,
          "this port does not run the pool: ask at the first etcd keyspace of the configuration, or else at "
          "its first one with Consul's model"};
    }
    // By this replica's state, however old: the pool must be mended when this keyspace has no quorum.
    const auto may = agent_.state().authorizer(agent_.settings.caller(call.header("token")));
    const bool manages = may && may->writes(models::consul::Resource::acl) &&
                         !agent_.has_expired(std::string(call.header("token")));
    if (call.method().path == log_in || manages) return {};
    return {http::Code::permission_denied, "the pool takes a management token: --user root:SECRET"};
  }
  void started(const http::Method&) override {}
  void handled(const http::Method&, http::Code, http::Clock::duration) override {}

  api::etcd::PoolAdmin* admin_;
  const api::consul::Agent& agent_;
  std::map<std::string, http::Method, std::less<>> methods_;
};

}  // namespace

std::unique_ptr<http::Handler> make_consul_pool_calls(api::etcd::PoolAdmin* admin,
                                                      const api::consul::Agent& agent) {
  return std::make_unique<ConsulPoolCalls>(admin, agent);
}

}  // namespace quorate::server
