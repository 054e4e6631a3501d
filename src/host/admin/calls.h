// The calls that the admin service of every keyspace has.
#pragma once

#include <string>

namespace quorate::admin {

class Service;

void add_calls(Service& service);

void add_status_calls(Service& service);  // quoratepb.Admin, and etcd's Status and MemberList
void add_member_calls(Service& service);  // the changes of etcdserverpb.Cluster, and MoveLeader
void add_pool_calls(Service& service);    // quoratepb.Pool and quoratepb.Keyspaces

struct PoolGuard {
  std::string keyspace{};  // empty: no keyspace guards a pool
  std::string url{};       // at this node; empty: it does not serve that keyspace
};
[[nodiscard]] PoolGuard pool_guard(const Service& service);
[[nodiscard]] std::string where_pool_is_run(const Service& service);  // for a refusal at another port

}  // namespace quorate::admin
