#include "etcd/api/auth.h"

#include <algorithm>

#include "core/codec.h"
#include "etcd/api/choices.h"
#include "etcd/api/downgrade.h"
#include "etcd/api/password.h"

namespace quorate::api::etcd {

namespace pb = etcdserverpb;
using models::etcd::Error;
using models::etcd::Op;

namespace {

std::string path_of(std::string_view name) { return "/etcdserverpb.Auth/" + std::string(name); }

}  // namespace

void AuthService::add_to(Router& router) {
  router.unary<pb::AuthenticateRequest, pb::AuthenticateResponse>(
      path_of("Authenticate"), [this](CallPtr call, const Message& m) { authenticate(std::move(call), m); });
  add_changes(router);
  add_reads(router);
}

void AuthService::add_changes(Router& router) {
  change<pb::AuthEnableRequest, pb::AuthEnableResponse>(router, "AuthEnable", Op::auth_enable);
  change<pb::AuthDisableRequest, pb::AuthDisableResponse>(router, "AuthDisable", Op::auth_disable);
  change<pb::AuthUserDeleteRequest, pb::AuthUserDeleteResponse>(router, "UserDelete", Op::user_delete);
  change<pb::AuthUserGrantRoleRequest, pb::AuthUserGrantRoleResponse>(router, "UserGrantRole",
                                                                      Op::user_grant_role);
  change<pb::AuthUserRevokeRoleRequest, pb::AuthUserRevokeRoleResponse>(router, "UserRevokeRole",
                                                                        Op::user_revoke_role);
  change<pb::AuthRoleAddRequest, pb::AuthRoleAddResponse>(router, "RoleAdd", Op::role_add);
  change<pb::AuthRoleDeleteRequest, pb::AuthRoleDeleteResponse>(router, "RoleDelete", Op::role_delete);
  change<pb::AuthRoleGrantPermissionRequest, pb::AuthRoleGrantPermissionResponse>(
      router, "RoleGrantPermission", Op::role_grant_permission);
  change<pb::AuthRoleRevokePermissionRequest, pb::AuthRoleRevokePermissionResponse>(
      router, "RoleRevokePermission", Op::role_revoke_permission);
  router.unary<pb::AuthUserAddRequest, pb::AuthUserAddResponse>(
      path_of("UserAdd"), [this](const CallPtr& call, const Message& m) { add_user(call, m); });
  router.unary<pb::AuthUserChangePasswordRequest, pb::AuthUserChangePasswordResponse>(
      path_of("UserChangePassword"),
      [this](const CallPtr& call, const Message& m) { change_password(call, m); });
}

template <class Request, class Response>
void AuthService::change(Router& router, std::string_view name, Op op) {
  router.unary<Request, Response>(path_of(name), [this, op](CallPtr call, Message message) {
    Request request;
    if (!parse(*call, message, request) || (op == Op::role_add && !all_able(*call))) return;
    if (Status bad = check_choices(op, message.view()); !bad.ok()) return call->finish(std::move(bad));
    core_.propose(std::move(call), op, std::move(message));
  });
}

void AuthService::add_reads(Router& router) {
  router.unary<pb::AuthStatusRequest, pb::AuthStatusResponse>(
      path_of("AuthStatus"), [this](CallPtr call, const Message&) {
        core_.linearizable(std::move(call), [this](const CallPtr& ready) { status(ready); });
      });
  router.unary<pb::AuthUserGetRequest, pb::AuthUserGetResponse>(
      path_of("UserGet"), [this](CallPtr call, const Message& message) {
        pb::AuthUserGetRequest request;
        if (!parse(*call, message, request)) return;
        core_.linearizable(std::move(call),
                           [this, name = request.name()](const CallPtr& ready) { get_user(ready, name); });
      });
  router.unary<pb::AuthRoleGetRequest, pb::AuthRoleGetResponse>(
      path_of("RoleGet"), [this](CallPtr call, const Message& message) {
        pb::AuthRoleGetRequest request;
        if (!parse(*call, message, request)) return;
        core_.linearizable(std::move(call),
                           [this, name = request.role()](const CallPtr& ready) { get_role(ready, name); });
      });
  router.unary<pb::AuthUserListRequest, pb::AuthUserListResponse>(
      path_of("UserList"), [this](CallPtr call, const Message&) {
        core_.linearizable(std::move(call), [this](const CallPtr& ready) {
          pb::AuthUserListResponse response;
          core_.fill(*response.mutable_header());
          for (auto& name : core_.callers.users().user_names()) response.add_users(std::move(name));
          Core::reply(*ready, response);
        });
      });
  router.unary<pb::AuthRoleListRequest, pb::AuthRoleListResponse>(
      path_of("RoleList"), [this](CallPtr call, const Message&) {
        core_.linearizable(std::move(call), [this](const CallPtr& ready) {
          pb::AuthRoleListResponse response;
          core_.fill(*response.mutable_header());
          for (auto& name : core_.callers.users().role_names()) response.add_roles(std::move(name));
          Core::reply(*ready, response);
        });
      });
}

void AuthService::status(const CallPtr& call) {
  pb::AuthStatusResponse response;
  core_.fill(*response.mutable_header());
  response.set_enabled(core_.callers.users().enabled());
  response.set_authrevision(core_.callers.users().revision());
  Core::reply(*call, response);
}

// Of oneself anybody may know, and of the roles that one has.
void AuthService::get_user(const CallPtr& call, const std::string& name) {
  const auto& users = core_.callers.users();
  const auto who = core_.callers.of(*call);
  if (!who) return call->finish(who.error());
  const Error refused = users.permits(*who, models::etcd::Need::root);
  if (refused != Error::none && who->user != name) return call->finish(status_of(refused));
  const auto* user = users.user(name);
  if (user == nullptr) return call->finish(fault::user_not_found);
  pb::AuthUserGetResponse response;
  core_.fill(*response.mutable_header());
  *response.mutable_roles() = user->roles();
  Core::reply(*call, response);
}

void AuthService::get_role(const CallPtr& call, const std::string& name) {
  const auto& users = core_.callers.users();
  const auto who = core_.callers.of(*call);
  if (!who) return call->finish(who.error());
  const Error refused = users.permits(*who, models::etcd::Need::root);
  const auto* user = users.user(who->user);
  const bool own = user != nullptr && std::ranges::find(user->roles(), name) != user->roles().end();
  if (refused != Error::none && !own) return call->finish(status_of(refused));
  const auto* role = users.role(name);
  if (role == nullptr) return call->finish(fault::role_not_found);
  pb::AuthRoleGetResponse response;
  core_.fill(*response.mutable_header());
  if (name == models::etcd::root_name) {  // which needs no permissions
    auto& everything = *response.add_perm();
    everything.set_permtype(authpb::Permission::READWRITE);
    everything.set_range_end(std::string(1, '\0'));
  } else {
    *response.mutable_perm() = role->keypermission();
  }
  Core::reply(*call, response);
}

// ---- Logging in

void AuthService::authenticate(CallPtr call, const Message& message) {
  pb::AuthenticateRequest request;
  if (!parse(*call, message, request)) return;
  core_.linearizable(std::move(call), [this, attempt = Attempt{request.name(), request.password()}](
                                          const CallPtr& ready) { check(ready, attempt); });
}

void AuthService::check(const CallPtr& call, Attempt attempt) {
  const auto& users = core_.callers.users();
  if (!users.enabled()) return call->finish(fault::auth_not_enabled);
  const auto* user = users.user(attempt.user);
  const bool has_password = user != nullptr && !user->options().no_password();
  auto compare = [password = attempt.password, hash = has_password ? user->password() : std::string(),
                  cost = core_.settings().users.password_cost] {
    if (hash.empty()) waste_time(cost);
    return is_password(password, hash);
  };
  auto compared = [this, call, attempt = std::move(attempt), revision = users.revision()](bool right) {
    if (!call->open()) return;
    if (!right) return call->finish(fault::authentication_failed);
    give_token(call, attempt, revision);
  };
  passwords_.run(std::move(compare), std::move(compared), [call] { return call->open(); });
}

// Users may be others by now, and the password with them: then it is compared again.
void AuthService::give_token(const CallPtr& call, Attempt attempt, std::uint64_t revision) {
  if (const auto& jwt = core_.callers.jwt()) {
    if (core_.callers.users().revision() != revision) return check(call, std::move(attempt));
    const auto now = std::chrono::milliseconds(Tokens::wall_clock());
    const auto expires = std::chrono::duration_cast<std::chrono::seconds>(now) + jwt->ttl();
    const auto token = jwt->sign({attempt.user, revision, expires.count()});
    if (!token) return call->finish({Code::unknown, "auth: token signing attempted with verify-only key"});
    return answer_token(*call, *token);
  }
  const std::string token = Tokens::make();
  if (token.empty()) return call->finish({Code::internal, "quorate: the random number generator failed"});
  const models::etcd::Login login{attempt.user, Tokens::hash(token), Tokens::wall_clock(), revision};
  core_.backend().propose(
      models::etcd::command(Op::login, codec::encode(login).view()),
      [this, call, token, attempt = std::move(attempt)](const replica::Outcome<Bytes>& outcome) {
        if (!call->open()) return;
        const auto result = decode(outcome);
        if (!result) return call->finish(result.error());
        if (result->error == Error::auth_old_revision) return check(call, attempt);
        if (result->error != Error::none) return call->finish(status_of(result->error));
        answer_token(*call, token);
      });
}

void AuthService::answer_token(http::Call& call, const std::string& token) {
  pb::AuthenticateResponse response;
  core_.fill(*response.mutable_header());
  response.set_token(token);
  Core::reply(call, response);
}

// ---- Passwords on their way into the log, which has their hashes only

// Once there are users, a release that does not know them is no member any more (node/fit.cc).
bool AuthService::all_able(http::Call& call) const {
  if (!core_.callers.users().untouched()) return true;
  if (refused_by_downgrade(core_, call)) return false;
  const auto able = core_.backend().all_able("users");
  if (!able) call.finish({Code::failed_precondition, "quorate: " + able.error()});
  return able.has_value();
}

template <class Request>
void AuthService::propose_hashed(const CallPtr& call, Op op, Request request) {
  auto hash = [purpose = op == Op::user_add ? PasswordFor::new_user : PasswordFor::change,
               password = std::exchange(*request.mutable_password(), {}), hashed = request.hashedpassword(),
               cost = core_.settings().users.password_cost] {
    return hash_to_keep(purpose, password, hashed, cost);
  };
  auto go_on = [this, call, op, request](std::expected<std::string, Status> kept) mutable {
    if (!kept) return call->finish(kept.error());
    request.set_hashedpassword(std::move(*kept));
    if (call->open()) core_.propose(call, op, Message::copy(request.SerializeAsString()));
  };
  passwords_.run(std::move(hash), std::move(go_on), [call] { return call->open(); });
}

void AuthService::add_user(const CallPtr& call, const Message& message) {
  pb::AuthUserAddRequest request;
  if (!parse(*call, message, request) || !all_able(*call)) return;
  if (!request.options().no_password()) return propose_hashed(call, Op::user_add, std::move(request));
  request.clear_password();
  request.clear_hashedpassword();
  core_.propose(call, Op::user_add, Message::copy(request.SerializeAsString()));
}

void AuthService::change_password(const CallPtr& call, const Message& message) {
  pb::AuthUserChangePasswordRequest request;
  if (parse(*call, message, request)) propose_hashed(call, Op::user_change_password, std::move(request));
}

}  // namespace quorate::api::etcd
