#include "etcd/workload/etcd_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "api/proto/rpc.pb.h"
#include "core/codec.h"
#include "crypto/sha256.h"
#include "etcd/model/signed_batch.h"
#include "etcd/model/users.h"
#include "sim/workloads/parse.h"

namespace quorate::sim {

namespace {

namespace etcd = models::etcd;
namespace pb = etcdserverpb;

// In any branch, taken or not.
bool txn_has(const pb::TxnRequest& txn, pb::RequestOp::RequestCase kind) {
  const auto has = [kind](const pb::RequestOp& op) {
    return op.request_case() == kind || (op.has_request_txn() && txn_has(op.request_txn(), kind));
  };
  return std::ranges::any_of(txn.success(), has) || std::ranges::any_of(txn.failure(), has);
}

bool takes_listed_key(etcd::Op op, std::string_view request, bool in_batch) {
  if (op == etcd::Op::txn) {
    const auto txn = parse<pb::TxnRequest>(request);
    return txn_has(txn, pb::RequestOp::kRequestPut) || txn_has(txn, pb::RequestOp::kRequestDeleteRange);
  }
  if (op == etcd::Op::alarm) {
    const auto action = parse<pb::AlarmRequest>(request).action();
    return action == pb::AlarmRequest::DEACTIVATE || (action == pb::AlarmRequest::ACTIVATE && in_batch);
  }
  return op < etcd::Op::login && op != etcd::Op::tick && op != etcd::Op::publish;
}

}  // namespace

// Goes through the rights that a command takes. The first one that the caller lacks gives the error.
class EtcdRules::Rights {
 public:
  Rights(const EtcdRules& rules, const etcd::Caller& caller, const Attached& attached)
      : rules_(rules), caller_(caller), attached_(attached) {}

  Error to(Op op, std::string_view request) {
    if (!rules_.enabled || caller_.node) return Error::none;
    switch (op) {
      case Op::put: put(parse<pb::PutRequest>(request)); break;
      case Op::delete_range: range(etcd::Need::write, parse<pb::DeleteRangeRequest>(request)); break;
      case Op::txn: txn(parse<pb::TxnRequest>(request)); break;
      case Op::lease_grant: need(etcd::Need::user); break;
      case Op::lease_revoke: lease(etcd::Need::write, parse<pb::LeaseRevokeRequest>(request).id()); break;
      case Op::lease_keep_alive:
        lease(etcd::Need::write, parse<pb::LeaseKeepAliveRequest>(request).id());
        break;
      case Op::lease_time_to_live: {
        const auto asked = parse<pb::LeaseTimeToLiveRequest>(request);
        lease(etcd::Need::read, asked.keys() ? asked.id() : 0);
        break;
      }
      case Op::lease_leases: lease(etcd::Need::read, std::nullopt); break;
      case Op::alarm:
        need(parse<pb::AlarmRequest>(request).action() == pb::AlarmRequest::GET ? etcd::Need::user
                                                                                : etcd::Need::root);
        break;
      case Op::tick:
      case Op::publish:
      case Op::login:
      case Op::signed_batch: break;
      default: need(etcd::Need::root);
    }
    return error_;
  }

 private:
  [[nodiscard]] bool root() const {
    const auto user = rules_.users_.find(caller_.user);
    return user != rules_.users_.end() && user->second.contains("root");
  }

  // Where a permission ends that has the key. None: no permission has it.
  [[nodiscard]] std::optional<std::string> permitted_until(etcd::Need what, const std::string& key) const {
    const int other = what == etcd::Need::read ? authpb::Permission::WRITE : authpb::Permission::READ;
    for (const auto& [role, permissions] : rules_.roles_) {
      if (!rules_.users_.find(caller_.user)->second.contains(role)) continue;
      for (const auto& [keys, type] : permissions) {
        std::string end = keys.second.empty() ? keys.first + '\0' : keys.second;
        if (type != other && keys.first <= key && key < end) return end;
      }
    }
    return std::nullopt;
  }

  void need(etcd::Need what, const std::string& key = {}, const std::string& end = {}) {
    if (error_ != Error::none) return;
    const bool of_keys = what == etcd::Need::read || what == etcd::Need::write;
    if (caller_.user.empty()) {
      error_ = Error::user_empty;
    } else if (of_keys && caller_.revision < rules_.revision) {
      error_ = Error::auth_old_revision;
    } else if (!rules_.users_.contains(caller_.user)) {
      error_ = what == etcd::Need::root ? Error::user_not_found : Error::permission_denied;
    } else if (what != etcd::Need::user && !root()) {
      auto until = of_keys ? permitted_until(what, key) : std::nullopt;
      while (until && *until < end) until = permitted_until(what, *until);
      if (!until) error_ = Error::permission_denied;
    }
  }

  template <class Request>
  void range(etcd::Need what, const Request& request) {
    need(what, request.key(), request.range_end());
  }

  void lease(etcd::Need what, std::optional<std::int64_t> id) {
    if (root()) return;
    need(etcd::Need::user);
    for (const std::string& key : attached_(id)) need(what, key);
  }

  void put(const pb::PutRequest& request) {
    need(etcd::Need::write, request.key());
    lease(etcd::Need::write, request.lease());
  }

  void txn(const pb::TxnRequest& request) {
    need(etcd::Need::user);
    for (const auto& compare : request.compare()) range(etcd::Need::read, compare);
    for (const auto* branch : {&request.success(), &request.failure()}) {
      for (const auto& op : *branch) {
        if (op.has_request_range()) range(etcd::Need::read, op.request_range());
        if (op.has_request_delete_range()) range(etcd::Need::write, op.request_delete_range());
        if (op.has_request_put()) put(op.request_put());
        if (op.has_request_txn()) txn(op.request_txn());
      }
    }
  }

  const EtcdRules& rules_;
  const etcd::Caller& caller_;
  const Attached& attached_;
  Error error_ = Error::none;
};

bool EtcdRules::raised(int type) const {
  return std::ranges::any_of(alarms, [type](const auto& each) { return each.first == type; });
}

EtcdRules::Error EtcdRules::refusal(Op op, std::string_view request, const Asker& asker,
                                    const Attached& attached) const {
  if (!restricts()) return Error::none;
  const bool listed = writers.empty() || writers.contains(asker.signer);
  if (!listed && takes_listed_key(op, request, !asker.signer.empty())) return Error::writer_not_listed;
  if (raised(pb::CORRUPT) && op <= Op::tick && op != Op::lease_keep_alive) return Error::corrupt;
  if (raised(pb::NOSPACE) && (op == Op::put || op == Op::lease_grant)) return Error::no_space;
  if (const Error error = Rights(*this, asker.caller, attached).to(op, request); error != Error::none)
    return error;
  if (raised(pb::NOSPACE) && op == Op::txn &&
      txn_has(parse<pb::TxnRequest>(request), pb::RequestOp::kRequestPut))
    return Error::no_space;
  return !listed && op == Op::set_writers ? Error::writer_not_listed : Error::none;
}

EtcdRules::Error EtcdRules::execute(Op op, std::string_view request, const Asker& asker, std::string& told) {
  switch (op) {
    case Op::alarm: told = alarm(request); break;
    case Op::user_add:
    case Op::user_delete:
    case Op::user_change_password:
    case Op::user_grant_role:
    case Op::user_revoke_role: return change_user(op, request);
    case Op::role_add:
    case Op::role_delete:
    case Op::role_grant_permission:
    case Op::role_revoke_permission: return change_role(op, request);
    case Op::auth_enable:
      if (!users_.contains("root")) return Error::root_user_missing;
      if (!users_.at("root").contains("root")) return Error::root_role_missing;
      enabled = true;
      break;
    case Op::auth_disable:
      if (std::exchange(enabled, false)) ++revision;
      break;
    case Op::login: {
      const auto login = codec::decode<etcd::Login>(Bytes::copy(request)).value();
      if (!enabled) return Error::auth_not_enabled;
      if (!users_.contains(login.user)) return Error::authentication_failed;
      return login.revision == revision ? Error::none : Error::auth_old_revision;
    }
    case Op::list_writers: told = codec::encode(etcd::Writers{{writers.begin(), writers.end()}}).str(); break;
    case Op::set_writers: {
      const auto wanted = codec::decode<etcd::Writers>(Bytes::copy(request)).value();
      writers = std::set<std::string>(wanted.keys.begin(), wanted.keys.end());
      realm = crypto::sha256(realm + asker.batch);
      break;
    }
    default: break;
  }
  return Error::none;
}

std::string EtcdRules::alarm(std::string_view request) {
  const auto asked = parse<pb::AlarmRequest>(request);
  const std::pair<int, std::uint64_t> named(asked.alarm(), asked.memberid());
  if (asked.action() == pb::AlarmRequest::ACTIVATE) alarms.insert(named);
  std::string told;
  for (const auto& each : alarms) {
    if (asked.action() == pb::AlarmRequest::GET ? each.first == named.first : each == named)
      told += fmt::format("{} of {},", each.first, each.second);
  }
  if (asked.action() == pb::AlarmRequest::DEACTIVATE) alarms.erase(named);
  return told;
}

// All of these requests have the user in their first field. Those that name a role have it in the second.
EtcdRules::Error EtcdRules::change_user(Op op, std::string_view request) {
  const auto asked = parse<pb::AuthUserGrantRoleRequest>(request);
  const bool unseats = op == Op::user_delete || (op == Op::user_revoke_role && asked.role() == "root");
  if (enabled && unseats && asked.user() == "root") return Error::invalid_auth_management;
  if (op == Op::user_add && !users_.try_emplace(asked.user()).second) return Error::user_exists;
  const auto user = users_.find(asked.user());
  if (user == users_.end()) return Error::user_not_found;
  if (op == Op::user_grant_role) {
    if (asked.role() != "root" && !roles_.contains(asked.role())) return Error::role_not_found;
    if (!user->second.insert(asked.role()).second) return Error::none;
  }
  if (op == Op::user_revoke_role && user->second.erase(asked.role()) == 0) return Error::role_not_granted;
  if (op == Op::user_delete) users_.erase(user);
  ++revision;
  return Error::none;
}

// All of these requests have the role in their first field.
EtcdRules::Error EtcdRules::change_role(Op op, std::string_view request) {
  const std::string name = parse<pb::AuthRoleAddRequest>(request).name();
  if (enabled && op == Op::role_delete && name == "root") return Error::invalid_auth_management;
  if (op == Op::role_add && !roles_.try_emplace(name).second) return Error::role_exists;
  const auto role = roles_.find(name);
  if (role == roles_.end()) return Error::role_not_found;
  if (op == Op::role_grant_permission) {
    const auto asked = parse<pb::AuthRoleGrantPermissionRequest>(request);
    role->second[Range(asked.perm().key(), asked.perm().range_end())] = asked.perm().permtype();
  } else if (op == Op::role_revoke_permission) {
    const auto asked = parse<pb::AuthRoleRevokePermissionRequest>(request);
    if (role->second.erase(Range(asked.key(), asked.range_end())) == 0) return Error::permission_not_granted;
  } else if (op == Op::role_delete) {
    roles_.erase(role);
    for (auto& [user, its] : users_) its.erase(name);
  }
  ++revision;
  return Error::none;
}

}  // namespace quorate::sim
