#include "etcd/shard/rights.h"

#include <algorithm>

#include "etcd/shard/shard_model.h"

namespace quorate::shard {

Error Rights::judge(const Who& who, const Bytes& command) const {
  const etcd::Users& users = reach_.host.model().users();
  const auto alarms = reach_.host.model().alarms();
  if (!users.enabled() && alarms.empty()) return Error::none;
  const auto raised = [&](int type) { return std::ranges::count(alarms, type, &etcd::Alarm::type) != 0; };
  if (raised(etcdserverpb::CORRUPT)) return Error::corrupt;
  const auto op = static_cast<etcd::Op>(command.view().front());
  const std::string_view request = command.view().substr(1);
  if (op == etcd::Op::put) {
    if (raised(etcdserverpb::NOSPACE)) return Error::no_space;
    return permits(users, who.caller(), *etcd::Put::parse(request), reach_.root.rows());
  }
  if (op == etcd::Op::delete_range) {
    etcdserverpb::DeleteRangeRequest range;
    return parse(request, range) ? permits(users, who.caller(), range) : Error::malformed;
  }
  etcdserverpb::TxnRequest txn;
  if (!parse(request, txn)) return Error::malformed;
  if (const Error error = permits(users, who.caller(), txn, reach_.root.rows()); error != Error::none)
    return error;
  return raised(etcdserverpb::NOSPACE) && etcd::has_puts(txn) ? Error::no_space : Error::none;
}

bool Rights::restricts(const Who& who) const {
  return reach_.host.model().users().permits(who.caller(), etcd::Need::root) != Error::none;
}

Future<Result> Rights::judge_leases(Who who, etcd::Need need, std::vector<LeaseId> leases) {
  const Host::Answer fresh = co_await reach_.host.refresh();
  if (!fresh) co_return no_sequencer();
  for (const LeaseId lease : leases) {
    const auto span = reach_.root.span_of(lease);
    if (!span || reach_.host.model().users().permits(who.caller(), need, span->begin,
                                                     span->end.empty() ? std::string(1, '\0') : span->end) ==
                     Error::none)
      continue;
    const auto keys = co_await reads_.lease_keys(lease);
    if (!keys) co_return keys.error();
    for (const std::string& key : *keys) {
      const Error error = reach_.host.model().users().permits(who.caller(), need, key);
      if (error != Error::none) co_return Result{error, reach_.root.revision(), {}};
    }
  }
  co_return Result();
}

}  // namespace quorate::shard
