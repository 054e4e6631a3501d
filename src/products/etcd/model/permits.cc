#include "etcd/model/permits.h"

namespace quorate::models::etcd {

using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

Error permits(const Users& users, const Caller& caller, const etcdserverpb::RangeRequest& request) {
  return users.permits(caller, Need::read, request.key(), request.range_end());
}

Error permits(const Users& users, const Caller& caller, const etcdserverpb::DeleteRangeRequest& request) {
  const Error error = users.permits(caller, Need::write, request.key(), request.range_end());
  if (error != Error::none || !request.prev_kv()) return error;
  return users.permits(caller, Need::read, request.key(), request.range_end());
}

// The lease may have keys of others: with it, the new one would end theirs.
Error permits(const Users& users, const Caller& caller, const Put& put, const storage::Reader& reader) {
  if (const Error error = users.permits(caller, Need::write, put.key); error != Error::none) return error;
  if (put.lease != 0) {
    const Error error = users.permits_lease(caller, Need::write, put.lease, reader);
    if (error != Error::none) return error;
  }
  return put.prev_kv ? users.permits(caller, Need::read, put.key) : Error::none;
}

namespace {

Error permits_op(const Users& users, const Caller& caller, const RequestOp& op,
                 const storage::Reader& reader) {
  switch (op.request_case()) {
    case RequestOp::kRequestRange: return permits(users, caller, op.request_range());
    case RequestOp::kRequestPut: return permits(users, caller, Put::of(op.request_put()), reader);
    case RequestOp::kRequestDeleteRange: return permits(users, caller, op.request_delete_range());
    case RequestOp::kRequestTxn: return permits(users, caller, op.request_txn(), reader);
    case RequestOp::REQUEST_NOT_SET: break;
  }
  return Error::none;
}

}  // namespace

// All of it, taken or not: which branch is taken tells something, too.
Error permits(const Users& users, const Caller& caller, const TxnRequest& request,
              const storage::Reader& reader) {
  if (!users.enabled()) return Error::none;
  if (const Error error = users.permits(caller, Need::user); error != Error::none) return error;
  for (const auto& compare : request.compare()) {
    const Error error = users.permits(caller, Need::read, compare.key(), compare.range_end());
    if (error != Error::none) return error;
  }
  for (const auto* branch : {&request.success(), &request.failure()}) {
    for (const auto& op : *branch) {
      if (const Error error = permits_op(users, caller, op, reader); error != Error::none) return error;
    }
  }
  return Error::none;
}

Error permits(const Users& users, const Caller& caller, const etcdserverpb::AlarmRequest& request) {
  return users.permits(caller, request.action() == etcdserverpb::AlarmRequest::GET ? Need::user : Need::root);
}

Error permits(const Users& users, const Caller& caller, const etcdserverpb::LeaseTimeToLiveRequest& request,
              const storage::Reader& reader) {
  if (request.keys()) return users.permits_lease(caller, Need::read, request.id(), reader);
  return users.permits(caller, Need::user);
}

Error permits(const Users& users, const Caller& caller, const storage::Reader& reader) {
  return users.permits_all_leases(caller, reader);
}

}  // namespace quorate::models::etcd
