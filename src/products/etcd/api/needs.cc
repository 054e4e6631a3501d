#include "etcd/api/needs.h"

namespace quorate::api::etcd {

namespace {

struct Rule {
  std::string_view method;  // or, with a / at its end, all of a service
  Needs needs;
};

constexpr Rule rules[] = {
    {"/etcdserverpb.KV/Range", Needs::user},
    {"/etcdserverpb.KV/RangeStream", Needs::user},
    {"/etcdserverpb.KV/Put", Needs::user},
    {"/etcdserverpb.KV/DeleteRange", Needs::user},
    {"/etcdserverpb.KV/Txn", Needs::user},
    {"/etcdserverpb.Lease/", Needs::user},
    {"/etcdserverpb.Watch/Watch", Needs::nothing},  // each watcher is judged, and told, by itself
    {"/etcdserverpb.Cluster/MemberList", Needs::user},
    {"/etcdserverpb.Maintenance/Status", Needs::nothing},  // as /metrics and /debug/vars tell it
    {"/etcdserverpb.Maintenance/Alarm", Needs::user},      // to see them
    {"/etcdserverpb.Auth/Authenticate", Needs::nothing},
    {"/etcdserverpb.Auth/AuthStatus", Needs::nothing},
    {"/etcdserverpb.Auth/UserGet", Needs::user},  // of oneself
    {"/etcdserverpb.Auth/RoleGet", Needs::user},  // of one's own
    {"/v3lockpb.Lock/", Needs::user},
    {"/v3electionpb.Election/", Needs::user},
    {"/quoratepb.Log/Put", Needs::user},
    {"/quoratepb.Shards/Hold", Needs::user},
    {"/quoratepb.Shards/Conclude", Needs::user},
    {"/quoratepb.Signed/Identify", Needs::user},
    {"/quoratepb.Signed/Submit", Needs::nothing},  // it checks the user that the batch names
    {"/grpc.health.v1.Health/", Needs::nothing},
};

}  // namespace

Needs needs_of(std::string_view method) {
  for (const auto& rule : rules) {
    if (rule.method.back() == '/' ? method.starts_with(rule.method) : method == rule.method)
      return rule.needs;
  }
  return Needs::root;
}

}  // namespace quorate::api::etcd
