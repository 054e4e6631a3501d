#include "sim/workloads/etcd_administration.h"

#include <string>

#include "api/proto/rpc.pb.h"
#include "core/codec.h"
#include "models/etcd/etcd_model.h"
#include "models/etcd/users.h"

namespace quorate::sim {

namespace {

namespace etcd = models::etcd;
namespace pb = etcdserverpb;

template <class Request, class Fill>
std::string filled(const Fill& fill) {
  Request request;
  fill(request);
  return request.SerializeAsString();
}

std::string draw_administration(etcd::Op op, Rng& rng) {
  const std::string user = "u" + std::to_string(rng.below(2));
  const std::string role = "r" + std::to_string(rng.below(2));
  const std::string word = std::to_string(rng.below(2));
  const NodeId member(rng.between(1, 3));
  switch (op) {
    case etcd::Op::user_add:
      return filled<pb::AuthUserAddRequest>([&](auto& r) { r.set_name(user), r.set_hashedpassword(word); });
    case etcd::Op::user_delete: return filled<pb::AuthUserDeleteRequest>([&](auto& r) { r.set_name(user); });
    case etcd::Op::user_change_password:
      return filled<pb::AuthUserChangePasswordRequest>(
          [&](auto& r) { r.set_name(user), r.set_hashedpassword(word); });
    case etcd::Op::user_grant_role:
      return filled<pb::AuthUserGrantRoleRequest>([&](auto& r) { r.set_user(user), r.set_role(role); });
    case etcd::Op::user_revoke_role:
      return filled<pb::AuthUserRevokeRoleRequest>([&](auto& r) { r.set_name(user), r.set_role(role); });
    case etcd::Op::role_add: return filled<pb::AuthRoleAddRequest>([&](auto& r) { r.set_name(role); });
    case etcd::Op::role_delete: return filled<pb::AuthRoleDeleteRequest>([&](auto& r) { r.set_role(role); });
    case etcd::Op::role_grant_permission:
      return filled<pb::AuthRoleGrantPermissionRequest>(
          [&](auto& r) { r.set_name(role), r.mutable_perm()->set_key(word); });
    case etcd::Op::role_revoke_permission:
      return filled<pb::AuthRoleRevokePermissionRequest>([&](auto& r) { r.set_role(role), r.set_key(word); });
    case etcd::Op::login: return codec::encode(etcd::Login{user, Bytes::copy(word), 0, 1}).str();
    case etcd::Op::alarm:
      return filled<pb::AlarmRequest>([&](auto& r) {
        r.set_action(word == "0" ? pb::AlarmRequest::GET : pb::AlarmRequest::DEACTIVATE);
        r.set_memberid(member.value);
        r.set_alarm(pb::NOSPACE);
      });
    case etcd::Op::publish: {
      NodeInfo info;
      info.name = user;
      return codec::encode(etcd::Publish{member, info}).str();
    }
    default: return {};
  }
}

}  // namespace

Bytes draw_etcd_administration(Rng& rng) {
  auto op = static_cast<etcd::Op>(rng.between(static_cast<std::uint64_t>(etcd::Op::publish),
                                              static_cast<std::uint64_t>(etcd::Op::login)));
  if (op == etcd::Op::on_behalf) op = rng.chance(0.5) ? etcd::Op::user_add : etcd::Op::role_add;
  Bytes command = etcd::command(op, draw_administration(op, rng));
  return rng.chance(0.3) ? etcd::on_behalf({.user = "u0", .revision = 1}, std::move(command)) : command;
}

}  // namespace quorate::sim
