#include "admin/service.h"

#include <utility>

#include <fmt/format.h>

#include "admin/calls.h"
#include "api/proto/rpc.pb.h"
#include "client/login.h"
#include "http/grpc.h"
#include "http/text.h"
#include "proof/text.h"

namespace quorate::admin {
namespace {

// Any other token is a bare secret: that is what the verbs of release 0.3 send to Consul's port.
dashboard::Login login_in_token(std::string_view token) {
  if (!token.starts_with(client::login_prefix)) return {.secret = std::string(token)};
  const std::string both = proof::from_base64(token.substr(client::login_prefix.size())).value_or("");
  const std::size_t cut = both.find('\n');
  if (cut == std::string::npos) return {};
  return {both.substr(0, cut), both.substr(cut + 1)};
}

// Verbs that also work with etcd trade the login for a token first. Here the token is the login itself, and
// each call checks it. A model that has tokens of its own gets it bare, which a node of release 0.3 takes
// too.
void add_authenticate(Service& service) {
  service.add<etcdserverpb::AuthenticateRequest>(
      "/etcdserverpb.Auth/Authenticate", Needs::anybody,
      [&service](const http::CallPtr& call, const etcdserverpb::AuthenticateRequest& request) {
        etcdserverpb::AuthenticateResponse response;
        response.set_token(service.subject().asks() == dashboard::Asks::token
                               ? request.password()
                               : std::string(client::login_prefix) +
                                     proof::to_base64(request.name() + '\n' + request.password()));
        reply(*call, response);
      });
}

}  // namespace

void reply(http::Call& call, const google::protobuf::MessageLite& response) {
  call.reply({}, Bytes::adopt(response.SerializeAsString()));
}

Service::Service(const server::Premises& premises) : premises_(premises), leader_(premises, hooks) {}

void Service::open(dashboard::Subject& subject) {
  subject_ = &subject;
  if (!has_etcd_api()) add_authenticate(*this);
  add_calls(*this);
}

void Service::add_raw(const std::string& path, Needs needs, bool streams, Serve serve) {
  auto checked = [this, needs, serve = std::move(serve)](const http::CallPtr& call, http::Message request) {
    check_login(
        call, needs,
        [call, &serve, held = std::make_shared<http::Message>(std::move(request))](http::Status status) {
          if (!call->open()) return;
          status.ok() ? serve(call, std::move(*held)) : call->finish(std::move(status));
        });
  };
  methods_[path] = {.path = path, .server_streams = streams, .call = std::move(checked)};
}

bool Service::claims(std::string_view path) const {
  if (has_etcd_api()) return path.starts_with("/quoratepb.") && methods_.contains(path);
  return path.starts_with("/quoratepb.") || path.starts_with("/etcdserverpb.") ||
         path.starts_with("/v3lockpb.") || path.starts_with("/v3electionpb.");
}

void Service::handle(http::Exchange& exchange) {
  // Only browsers send Origin, and a reverse proxy may turn a page's request into gRPC.
  if (!exchange.header("origin").empty())
    return http::answer_text(exchange, 403, http::plain_text_type, "no web page may call this\n");
  if (exchange.version() != http::Version::http2 || exchange.method() != "POST" ||
      !http::grpc::is_grpc(exchange.header("content-type")))
    return http::answer_text(exchange, 415, http::plain_text_type, "this path takes gRPC over HTTP/2\n");
  const server::Keyspace& config = premises_.config;
  if (subject_ == nullptr) {
    return http::grpc::refuse(exchange,
                              {http::Code::unavailable, "this node is a witness of keyspace '" + config.name +
                                                            "', and serves no clients: ask another member"});
  }
  if (const auto method = methods_.find(exchange.path()); method != methods_.end())
    return http::grpc::serve(exchange, *this, method->second);
  http::grpc::refuse(exchange,
                     {http::Code::unimplemented,
                      fmt::format("this port serves keyspace '{}' with the model {}, and not etcd's API",
                                  config.name, config.model)});
}

// The pool's calls are served only at the port of the keyspace that guards it. Checking that keyspace's login
// here would not be enough, since its port may also demand a certificate, or listen on a private address.
void Service::check_login(const http::CallPtr& call, Needs needs, const Admitted& done) {
  if (needs == Needs::anybody) return done({});
  if (needs >= Needs::pool_manager && !guards_pool())
    return done({http::Code::failed_precondition, where_pool_is_run(*this)});
  const std::string_view token = call->header("token");
  if (has_etcd_api() && !token.starts_with(client::login_prefix)) return hooks.etcd_login(call, needs, done);
  const dashboard::Login login = login_in_token(token);
  subject_->log_in(
      login, [this, call, needs, done, login](dashboard::Subject::Told<dashboard::Viewer> viewer) {
        if (!call->open()) return;
        if (viewer && !subject_->busy()) return done(judge(login, *viewer, needs));
        // The subject checks one password at a time, and its state can not be read during a long command.
        auto pause = std::make_shared<boost::asio::steady_timer>(premises_.io, std::chrono::milliseconds(50));
        pause->async_wait([this, call, needs, done, pause](boost::system::error_code) {
          if (call->open()) check_login(call, needs, done);
        });
      });
}

http::Status Service::judge(const dashboard::Login& login, const dashboard::Viewer& viewer,
                            Needs needs) const {
  using dashboard::Authority;
  if (viewer.rank == dashboard::Viewer::Rank::stranger)
    return login.name.empty() && login.secret.empty() ? hooks.refusals.no_login : hooks.refusals.wrong_login;
  if (needs == Needs::viewer) return {};
  const bool manages = needs == Needs::keyspace_manager || needs == Needs::pool_manager;
  const bool enough = subject_->authority(login, viewer) >= (manages ? Authority::manager : Authority::full);
  return enough ? http::Status() : hooks.refusals.no_right;
}

std::string Service::protocol() const {
  return premises_.log != nullptr && hooks.needs_leader ? premises_.log->protocol_name()
                                                        : premises_.config.protocol;
}

std::string Service::trouble() const {
  if (premises_.log != nullptr && hooks.needs_leader) {
    if (premises_.log->leader().none()) return "no leader";
    if (leader_.cut_off()) return "this node reaches too few members";
  }
  return hooks.obstacle ? hooks.obstacle() : "";
}

// A witness has no state that could be read.
void Service::check(Checked done) const {
  const std::string known = trouble();
  if (!known.empty() || premises_.log == nullptr || !hooks.needs_leader || subject_ == nullptr)
    return done(known);
  premises_.log->read(replicated_log::ReadMode::quorum, [done = std::move(done)](
                                                            const replica::Outcome<Index>& outcome) mutable {
    done(outcome ? "" : fmt::format("a read fails: {}", replica::to_string(outcome.error())));
  });
}

}  // namespace quorate::admin
