// etcdserverpb.Auth: users and roles, and logging in. What passwords cost is paid on threads of their own.
#pragma once

#include "etcd/api/core.h"
#include "etcd/api/router.h"

namespace quorate::api::etcd {

class AuthService {
 public:
  explicit AuthService(Core& core) : core_(core), passwords_(core.io(), core.settings().elsewhere) {}
  void add_to(Router& router);

 private:
  struct Attempt {
    std::string user;
    std::string password;
  };

  void add_changes(Router& router);
  void add_reads(Router& router);
  template <class Request, class Response>
  void change(Router& router, std::string_view name, models::etcd::Op op);
  void status(const CallPtr& call);
  void authenticate(CallPtr call, const Message& message);
  void check(const CallPtr& call, Attempt attempt);
  void give_token(const CallPtr& call, Attempt attempt, std::uint64_t revision);
  void answer_token(http::Call& call, const std::string& token);
  void add_user(const CallPtr& call, const Message& message);
  void change_password(const CallPtr& call, const Message& message);
  template <class Request>
  void propose_hashed(const CallPtr& call, models::etcd::Op op, Request request);
  void get_user(const CallPtr& call, const std::string& name);
  void get_role(const CallPtr& call, const std::string& name);
  [[nodiscard]] bool all_able(http::Call& call) const;

  Core& core_;
  Aside passwords_;
};

}  // namespace quorate::api::etcd
