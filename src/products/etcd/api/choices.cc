#include "etcd/api/choices.h"

#include "api/proto/rpc.pb.h"

namespace quorate::api::etcd {

namespace {

Status unknown_choice(const char* field, int value) {
  return {Code::invalid_argument, "quorate: " + std::to_string(value) + " is not a known " + field};
}

}  // namespace

Status check_choices(models::etcd::Op op, std::string_view request) {
  const auto size = static_cast<int>(request.size());
  if (op == models::etcd::Op::role_grant_permission) {
    etcdserverpb::AuthRoleGrantPermissionRequest grant;
    if (grant.ParseFromArray(request.data(), size) &&
        !authpb::Permission::Type_IsValid(grant.perm().permtype()))
      return unknown_choice("permType", grant.perm().permtype());
  }
  if (op == models::etcd::Op::alarm) {
    etcdserverpb::AlarmRequest alarm;
    if (!alarm.ParseFromArray(request.data(), size)) return {};
    if (!etcdserverpb::AlarmRequest::AlarmAction_IsValid(alarm.action()))
      return unknown_choice("action", alarm.action());
    if (alarm.action() == etcdserverpb::AlarmRequest::ACTIVATE &&
        !etcdserverpb::AlarmType_IsValid(alarm.alarm()))
      return unknown_choice("alarm", alarm.alarm());
  }
  return {};
}

}  // namespace quorate::api::etcd
