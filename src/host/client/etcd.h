// etcd's remote procedures, for client::Client::call and open.
#pragma once

#include "api/proto/rpc.pb.h"
#include "client/client.h"

namespace quorate::client::rpc {

namespace pb = ::etcdserverpb;
template <class Request, class Response>
using R = Rpc<Request, Response>;

inline constexpr R<pb::RangeRequest, pb::RangeResponse> range{"/etcdserverpb.KV/Range", true};
inline constexpr R<pb::PutRequest, pb::PutResponse> put{"/etcdserverpb.KV/Put"};
inline constexpr R<pb::DeleteRangeRequest, pb::DeleteRangeResponse> delete_range{
    "/etcdserverpb.KV/DeleteRange"};
inline constexpr R<pb::TxnRequest, pb::TxnResponse> txn{"/etcdserverpb.KV/Txn"};
inline constexpr R<pb::CompactionRequest, pb::CompactionResponse> compact{"/etcdserverpb.KV/Compact"};

inline constexpr R<pb::WatchRequest, pb::WatchResponse> watch{"/etcdserverpb.Watch/Watch"};

inline constexpr R<pb::LeaseGrantRequest, pb::LeaseGrantResponse> lease_grant{
    "/etcdserverpb.Lease/LeaseGrant"};
inline constexpr R<pb::LeaseRevokeRequest, pb::LeaseRevokeResponse> lease_revoke{
    "/etcdserverpb.Lease/LeaseRevoke"};
inline constexpr R<pb::LeaseKeepAliveRequest, pb::LeaseKeepAliveResponse> lease_keep_alive{
    "/etcdserverpb.Lease/LeaseKeepAlive"};
inline constexpr R<pb::LeaseTimeToLiveRequest, pb::LeaseTimeToLiveResponse> lease_time_to_live{
    "/etcdserverpb.Lease/LeaseTimeToLive", true};
inline constexpr R<pb::LeaseLeasesRequest, pb::LeaseLeasesResponse> lease_leases{
    "/etcdserverpb.Lease/LeaseLeases", true};

inline constexpr R<pb::MemberAddRequest, pb::MemberAddResponse> member_add{"/etcdserverpb.Cluster/MemberAdd"};
inline constexpr R<pb::MemberRemoveRequest, pb::MemberRemoveResponse> member_remove{
    "/etcdserverpb.Cluster/MemberRemove"};
inline constexpr R<pb::MemberUpdateRequest, pb::MemberUpdateResponse> member_update{
    "/etcdserverpb.Cluster/MemberUpdate"};
inline constexpr R<pb::MemberPromoteRequest, pb::MemberPromoteResponse> member_promote{
    "/etcdserverpb.Cluster/MemberPromote"};
inline constexpr R<pb::MemberListRequest, pb::MemberListResponse> member_list{
    "/etcdserverpb.Cluster/MemberList", true};

inline constexpr R<pb::AuthenticateRequest, pb::AuthenticateResponse> authenticate{
    "/etcdserverpb.Auth/Authenticate", true};
inline constexpr R<pb::AuthStatusRequest, pb::AuthStatusResponse> auth_status{"/etcdserverpb.Auth/AuthStatus",
                                                                              true};
inline constexpr R<pb::AuthEnableRequest, pb::AuthEnableResponse> auth_enable{"/etcdserverpb.Auth/AuthEnable",
                                                                              true};
inline constexpr R<pb::AuthDisableRequest, pb::AuthDisableResponse> auth_disable{
    "/etcdserverpb.Auth/AuthDisable", true};
inline constexpr R<pb::AuthUserAddRequest, pb::AuthUserAddResponse> user_add{"/etcdserverpb.Auth/UserAdd"};
inline constexpr R<pb::AuthUserGetRequest, pb::AuthUserGetResponse> user_get{"/etcdserverpb.Auth/UserGet",
                                                                             true};
inline constexpr R<pb::AuthUserListRequest, pb::AuthUserListResponse> user_list{"/etcdserverpb.Auth/UserList",
                                                                                true};
inline constexpr R<pb::AuthUserDeleteRequest, pb::AuthUserDeleteResponse> user_delete{
    "/etcdserverpb.Auth/UserDelete"};
inline constexpr R<pb::AuthUserChangePasswordRequest, pb::AuthUserChangePasswordResponse>
    user_change_password{"/etcdserverpb.Auth/UserChangePassword", true};
inline constexpr R<pb::AuthUserGrantRoleRequest, pb::AuthUserGrantRoleResponse> user_grant_role{
    "/etcdserverpb.Auth/UserGrantRole", true};
inline constexpr R<pb::AuthUserRevokeRoleRequest, pb::AuthUserRevokeRoleResponse> user_revoke_role{
    "/etcdserverpb.Auth/UserRevokeRole"};
inline constexpr R<pb::AuthRoleAddRequest, pb::AuthRoleAddResponse> role_add{"/etcdserverpb.Auth/RoleAdd"};
inline constexpr R<pb::AuthRoleGetRequest, pb::AuthRoleGetResponse> role_get{"/etcdserverpb.Auth/RoleGet",
                                                                             true};
inline constexpr R<pb::AuthRoleListRequest, pb::AuthRoleListResponse> role_list{"/etcdserverpb.Auth/RoleList",
                                                                                true};
inline constexpr R<pb::AuthRoleDeleteRequest, pb::AuthRoleDeleteResponse> role_delete{
    "/etcdserverpb.Auth/RoleDelete"};
inline constexpr R<pb::AuthRoleGrantPermissionRequest, pb::AuthRoleGrantPermissionResponse>
    role_grant_permission{"/etcdserverpb.Auth/RoleGrantPermission", true};
inline constexpr R<pb::AuthRoleRevokePermissionRequest, pb::AuthRoleRevokePermissionResponse>
    role_revoke_permission{"/etcdserverpb.Auth/RoleRevokePermission"};

inline constexpr R<pb::StatusRequest, pb::StatusResponse> status{"/etcdserverpb.Maintenance/Status", true};
inline constexpr R<pb::HashKVRequest, pb::HashKVResponse> hash_kv{"/etcdserverpb.Maintenance/HashKV", true};
inline constexpr R<pb::AlarmRequest, pb::AlarmResponse> alarm{"/etcdserverpb.Maintenance/Alarm", true};
inline constexpr R<pb::DefragmentRequest, pb::DefragmentResponse> defragment{
    "/etcdserverpb.Maintenance/Defragment", true};
inline constexpr R<pb::SnapshotRequest, pb::SnapshotResponse> snapshot{"/etcdserverpb.Maintenance/Snapshot"};
inline constexpr R<pb::MoveLeaderRequest, pb::MoveLeaderResponse> move_leader{
    "/etcdserverpb.Maintenance/MoveLeader"};

}  // namespace quorate::client::rpc
