// The admin service of one keyspace: gRPC calls for operators, on every client port, whatever the port
// speaks otherwise (docs/adr/0033-one-admin-service.md). This is the one place that checks their login.
// It runs on the keyspace's lane.
//
//   service.add<pb::Request>("/quoratepb.Some/Call", Needs::keyspace_operator,
//                            [](const http::CallPtr& call, const pb::Request& request) {
//                              reply(*call, pb::Response());
//                            });
//
// The service outlives the connections of its port. So a completion may use it while call->open() holds.
#pragma once

#include <map>
#include <string>

#include <google/protobuf/message_lite.h>

#include "admin/hooks.h"
#include "admin/leader_watch.h"
#include "admin/probes.h"
#include "dashboard/subject.h"
#include "http/rpc.h"
#include "server/service.h"

namespace quorate::admin {

// Ends a call with its one answer.
void reply(http::Call& call, const google::protobuf::MessageLite& response);

class Service final : public http::Handler, private http::CallHost {
 public:
  using Serve = std::function<void(const http::CallPtr& call, http::Message request)>;

  explicit Service(const server::Premises& premises);  // which outlive it

  // For the service of a model, before its ports open.
  Hooks hooks;
  // The subject knows the model's logins. A keyspace without one, as at a witness, refuses every call.
  void open(dashboard::Subject& subject);
  void stop() { leader_.stop(); }

  template <class Request, class Handle>
  void add(const std::string& path, Needs needs, Handle handle) {
    add_raw(path, needs, false, parsing<Request>(std::move(handle)));
  }
  // `handle` attaches an http::CallStream, and sends while the call has room.
  template <class Request, class Handle>
  void add_stream(const std::string& path, Needs needs, Handle handle) {
    add_raw(path, needs, true, parsing<Request>(std::move(handle)));
  }
  void add_raw(const std::string& path, Needs needs, bool streams, Serve serve);

  // For the calls.
  [[nodiscard]] const server::Premises& premises() const { return premises_; }
  [[nodiscard]] dashboard::Subject& subject() const { return *subject_; }
  [[nodiscard]] const LeaderWatch& leader() const { return leader_; }
  [[nodiscard]] bool has_etcd_api() const { return hooks.etcd_login != nullptr; }
  [[nodiscard]] bool guards_pool() const { return premises_.admin != nullptr; }
  [[nodiscard]] std::string protocol() const;
  // Why no client is served here, as far as that is known without asking another node. Empty: no reason.
  [[nodiscard]] std::string trouble() const;
  void check(Checked done) const;  // trouble(), and then a linearizable read

  // For the listeners.
  [[nodiscard]] bool claims(std::string_view path) const;
  void handle(http::Exchange& exchange) override;

 private:
  using Admitted = std::function<void(http::Status)>;

  template <class Request, class Handle>
  static Serve parsing(Handle handle) {
    return [handle = std::move(handle)](const http::CallPtr& call, const http::Message& message) {
      Request request;
      if (!request.ParseFromArray(message.view().data(), static_cast<int>(message.size())))
        return call->finish({http::Code::invalid_argument, "the request can not be read"});
      handle(call, request);
    };
  }

  void check_login(const http::CallPtr& call, Needs needs, const Admitted& done);
  [[nodiscard]] http::Status judge(const dashboard::Login& login, const dashboard::Viewer& viewer,
                                   Needs needs) const;

  http::Status admit(const http::Call& /*call*/) override { return {}; }
  void started(const http::Method& /*method*/) override {}
  void handled(const http::Method& /*method*/, http::Code /*code*/, http::Clock::duration) override {}

  const server::Premises& premises_;
  dashboard::Subject* subject_ = nullptr;
  LeaderWatch leader_;
  std::map<std::string, http::Method, std::less<>> methods_;
};

}  // namespace quorate::admin
