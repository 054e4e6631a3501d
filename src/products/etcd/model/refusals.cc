#include "etcd/model/refusals.h"

#include <algorithm>

#include "etcd/model/permits.h"
#include "etcd/model/signers.h"

namespace quorate::models::etcd {
namespace {

// A request that can not be read is left to the model.
template <class Request, class Judge>
Error judged_as(std::string_view bytes, Judge judge) {
  Request request;
  return request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ? judge(request) : Error::none;
}

Error lacking_right(const Users& users, const Caller& caller, Op op, std::string_view request,
                    const storage::Reader& state) {
  const auto of_lease = [&](const auto& lease) {
    return users.permits_lease(caller, Need::write, lease.id(), state);
  };
  const auto of_request = [&](const auto& parsed) { return permits(users, caller, parsed); };
  switch (op) {
    case Op::put: {
      const auto put = Put::parse(request);
      return put ? permits(users, caller, *put, state) : Error::none;
    }
    case Op::txn:
      return judged_as<etcdserverpb::TxnRequest>(request, [&](const auto& txn) {
        const Error invalid = validate(txn);
        return invalid != Error::none ? invalid : permits(users, caller, txn, state);
      });
    case Op::delete_range: return judged_as<etcdserverpb::DeleteRangeRequest>(request, of_request);
    case Op::alarm: return judged_as<etcdserverpb::AlarmRequest>(request, of_request);
    case Op::lease_revoke: return judged_as<etcdserverpb::LeaseRevokeRequest>(request, of_lease);
    case Op::lease_keep_alive: return judged_as<etcdserverpb::LeaseKeepAliveRequest>(request, of_lease);
    default: return Error::none;  // the API admits only root to the others
  }
}

}  // namespace

// The reasons are tried in the model's order, so that the client gets the error that it would get from there.
Error foreseen_refusal(EtcdModel& model, std::string_view command, const storage::Reader& state) {
  Caller caller;
  if (!take_caller(command, caller) || command.empty()) return Error::none;
  const auto op = static_cast<Op>(command.front());
  const std::string_view request = command.substr(1);
  const auto txn_that = [&](bool (*has)(const etcdserverpb::TxnRequest&), Error error) {
    return op != Op::txn ? Error::none : judged_as<etcdserverpb::TxnRequest>(request, [&](const auto& txn) {
      return has(txn) ? error : Error::none;
    });
  };
  const bool writes_keys = op == Op::put || op == Op::delete_range;
  if (const Signers* signers = model.signers(); signers != nullptr && signers->restricted())
    return writes_keys ? Error::writer_not_listed : txn_that(&has_writes, Error::writer_not_listed);
  const std::vector<Alarm> alarms = model.alarms();
  const auto raised = [&](int type) { return std::ranges::count(alarms, type, &Alarm::type) != 0; };
  if (raised(etcdserverpb::CORRUPT)) return writes_keys || op == Op::txn ? Error::corrupt : Error::none;
  const bool full = raised(etcdserverpb::NOSPACE);
  if (full && (op == Op::put || op == Op::lease_grant)) return Error::no_space;
  if (const Users& users = model.users(); users.permits(caller, Need::root) != Error::none) {
    const Error error = users.without_trace([&] { return lacking_right(users, caller, op, request, state); });
    if (error != Error::none) return error;
  }
  return full ? txn_that(&has_puts, Error::no_space) : Error::none;
}

}  // namespace quorate::models::etcd
