// What a request takes: each of its parts, those of both branches of a transaction and of nested ones, is
// judged by Users, whichever way the request comes. `reader` is where the keys of leases are read.
#pragma once

#include "api/proto/rpc.pb.h"
#include "etcd/model/users.h"
#include "etcd/model/write.h"

namespace quorate::models::etcd {

inline Error permits(const Users& users, const Caller& caller, Need need) {
  return users.permits(caller, need);
}
Error permits(const Users& users, const Caller& caller, const etcdserverpb::RangeRequest& request);
Error permits(const Users& users, const Caller& caller, const etcdserverpb::DeleteRangeRequest& request);
Error permits(const Users& users, const Caller& caller, const Put& put, const storage::Reader& reader);
Error permits(const Users& users, const Caller& caller, const etcdserverpb::TxnRequest& request,
              const storage::Reader& reader);
Error permits(const Users& users, const Caller& caller, const etcdserverpb::AlarmRequest& request);
// Whose keys are told.
Error permits(const Users& users, const Caller& caller, const etcdserverpb::LeaseTimeToLiveRequest& request,
              const storage::Reader& reader);
// The list of all leases, as in etcd for who may read all that they have.
Error permits(const Users& users, const Caller& caller, const storage::Reader& reader);

}  // namespace quorate::models::etcd
