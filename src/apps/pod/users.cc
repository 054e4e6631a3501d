#include "pod/users.h"

#include <algorithm>

#include "client/etcd.h"
#include "command/command.h"
#include "command/text/text.h"
#include "pod/own_node.h"

namespace quorate::cli::pod {
namespace {

namespace rpc = client::rpc;
namespace etcd = etcdserverpb;

authpb::Permission permission_of(const Permission& told) {
  authpb::Permission made;
  made.set_permtype(told.access == "read"    ? authpb::Permission::READ
                    : told.access == "write" ? authpb::Permission::WRITE
                                             : authpb::Permission::READWRITE);
  made.set_key(told.prefix.empty() ? std::string(1, '\0') : told.prefix);
  made.set_range_end(prefix_end(told.prefix));
  return made;
}

bool same_keys(const authpb::Permission& a, const authpb::Permission& b) {
  return a.key() == b.key() && a.range_end() == b.range_end();
}

// Every change voids tokens, so none is made that is not needed.
void put_role(client::Client& cluster, const UserSpec& wanted) {
  if (std::ranges::count(must(cluster, rpc::role_list, {}).roles(), wanted.name) == 0) {
    etcd::AuthRoleAddRequest add;
    add.set_name(wanted.name);
    must(cluster, rpc::role_add, add);
  }
  etcd::AuthRoleGetRequest look;
  look.set_role(wanted.name);
  const auto has = must(cluster, rpc::role_get, look);
  for (const auto& held : has.perm()) {
    const auto is_it = [&](const Permission& each) { return same_keys(permission_of(each), held); };
    if (std::ranges::any_of(wanted.permissions, is_it)) continue;
    etcd::AuthRoleRevokePermissionRequest revoke;
    revoke.set_role(wanted.name);
    revoke.set_key(held.key());
    revoke.set_range_end(held.range_end());
    must(cluster, rpc::role_revoke_permission, revoke);
  }
  for (const Permission& each : wanted.permissions) {
    etcd::AuthRoleGrantPermissionRequest grant;
    grant.set_name(wanted.name);
    *grant.mutable_perm() = permission_of(each);
    const auto is_it = [&](const authpb::Permission& held) {
      return same_keys(held, grant.perm()) && held.permtype() == grant.perm().permtype();
    };
    if (std::ranges::none_of(has.perm(), is_it)) must(cluster, rpc::role_grant_permission, grant);
  }
}

template <class Request>
Request with_password(const std::string& name, const std::string& password) {
  Request request;
  request.set_name(name);
  request.set_password(password);
  return request;
}

void put_user(client::Client& cluster, const std::string& name, const std::string& password) {
  if (password.empty()) throw Failure{kError, "the users' Secret has no password under the key " + name};
  if (std::ranges::count(must(cluster, rpc::user_list, {}).users(), name) == 0) {
    must(cluster, rpc::user_add, with_password<etcd::AuthUserAddRequest>(name, password));
  } else if (!cluster.call(rpc::authenticate, with_password<etcd::AuthenticateRequest>(name, password))) {
    must(cluster, rpc::user_change_password,
         with_password<etcd::AuthUserChangePasswordRequest>(name, password));
  }
}

void grant_own_role(client::Client& cluster, const std::string& name) {
  etcd::AuthUserGetRequest look;
  look.set_name(name);
  if (std::ranges::count(must(cluster, rpc::user_get, look).roles(), name) != 0) return;
  etcd::AuthUserGrantRoleRequest grant;
  grant.set_user(name);
  grant.set_role(name);
  must(cluster, rpc::user_grant_role, grant);
}

}  // namespace

Passwords passwords_of(const Spec& spec) {
  Passwords all{{"root", spec.secret("root")}};
  for (const UserSpec& each : spec.users) all[each.name] = spec.secret(each.name);
  return all;
}

// Root comes last: with its password, the token of this client ends.
void put_users(client::Client& cluster, const Spec& spec, const Passwords& passwords) {
  const bool enabled = must(cluster, rpc::auth_status, {}).enabled();
  try {
    for (const UserSpec& each : spec.users) {
      put_role(cluster, each);
      put_user(cluster, each.name, passwords.at(each.name));
      grant_own_role(cluster, each.name);
    }
    put_user(cluster, "root", passwords.at("root"));
    if (enabled) return;
    grant_own_role(cluster, "root");
    must(cluster, rpc::auth_enable, {});
  } catch (const Failure& failure) {  // not as locked_out: the pod would be ready, and open to all
    throw Failure{kError, "the users can not be set: " + failure.text};
  }
}

}  // namespace quorate::cli::pod
