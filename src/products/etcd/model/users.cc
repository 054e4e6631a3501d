#include "etcd/model/users.h"

#include <algorithm>
#include <utility>

#include "api/proto/rpc.pb.h"
#include "core/codec.h"
#include "etcd/model/tables.h"

namespace quorate::models::etcd {

namespace {

constexpr std::size_t most_vouched = 10'000;

std::string row_of_user(std::string_view name) { return std::string(user_prefix).append(name); }
std::string row_of_role(std::string_view name) { return std::string(role_prefix).append(name); }

template <class Request>
bool read(std::string_view encoded, Request& request) {
  return request.ParseFromArray(encoded.data(), static_cast<int>(encoded.size()));
}

bool has_role(const authpb::User& user, std::string_view role) {
  return std::ranges::find(user.roles(), role) != user.roles().end();
}

bool takes_role(authpb::User& user, std::string_view role) {
  auto& roles = *user.mutable_roles();
  const auto at = std::ranges::find(roles, role);
  if (at == roles.end()) return false;
  roles.erase(at);
  return true;
}

// A role that came from etcd may list one range several times.
bool remove_permission(authpb::Role& role, std::string_view key, std::string_view range_end) {
  auto& all = *role.mutable_keypermission();
  const auto rest = std::remove_if(all.begin(), all.end(), [&](const authpb::Permission& each) {
    return each.key() == key && each.range_end() == range_end;
  });
  if (rest == all.end()) return false;
  all.erase(rest, all.end());
  return true;
}

template <class Map>
std::vector<std::string> names_of(const Map& map) {
  std::vector<std::string> names;
  for (const auto& [name, record] : map) names.push_back(name);
  return names;
}

}  // namespace

// The rows that a command writes, and the digest with them.
class Users::Change {
 public:
  Change(State& state, storage::Transaction& txn) : state_(state), txn_(txn) {}
  void put(const std::string& row, std::string value) {
    forget(row);
    state_.live.add(element(row, value));
    txn_.put(table::meta, row, std::move(value));
  }
  void put(const authpb::User& user) { put(row_of_user(user.name()), user.SerializeAsString()); }
  void put(const authpb::Role& role) { put(row_of_role(role.name()), role.SerializeAsString()); }
  void erase(const std::string& row) {
    forget(row);
    txn_.erase(table::meta, row);
  }

 private:
  static std::string element(const std::string& row, const std::string& value) {
    return kind::users + row + value;
  }
  void forget(const std::string& row) {
    std::string former;
    if (txn_.get(table::meta, row, former)) state_.live.remove(element(row, former));
  }

  State& state_;
  storage::Transaction& txn_;
};

void Users::load(const storage::Reader& reader) {
  setting_ = {};
  users_.clear();
  roles_.clear();
  vouched_.clear();
  logins_.clear();
  voided_.assign(1, "");  // whoever was told of logins knows those of another state
  ++changes_;
  std::string row;
  if (reader.get(table::meta, users_row, row))
    setting_ = codec::decode<UsersSetting>(Bytes::adopt(std::move(row))).value_or(UsersSetting{});
  const auto cursor = reader.cursor(table::meta);
  for (cursor->seek(user_prefix); cursor->valid() && cursor->key().starts_with(user_prefix); cursor->next()) {
    authpb::User record;
    if (read(cursor->value(), record)) users_[record.name()].record = record;
  }
  for (cursor->seek(role_prefix); cursor->valid() && cursor->key().starts_with(role_prefix); cursor->next()) {
    authpb::Role record;
    if (read(cursor->value(), record)) roles_[record.name()] = record;
  }
}

void Users::tell(UsersObserver* observer) {
  const auto logins = std::exchange(logins_, {});
  const auto voided = std::exchange(voided_, {});
  const bool changed = std::exchange(told_, changes_) != changes_;
  if (observer == nullptr) return;
  for (const auto& user : voided) observer->logged_out(user);
  for (const auto& login : logins) observer->logged_in(login);
  if (changed) observer->users_changed();
}

const authpb::User* Users::user(std::string_view name) const {
  const auto at = users_.find(name);
  return at == users_.end() ? nullptr : &at->second.record;
}

const authpb::Role* Users::role(std::string_view name) const {
  const auto at = roles_.find(name);
  return at == roles_.end() ? nullptr : &at->second;
}

std::vector<std::string> Users::user_names() const { return names_of(users_); }
std::vector<std::string> Users::role_names() const { return names_of(roles_); }

// ---- What somebody may do

const Users::Rights& Users::rights_of(const User& user) const {
  if (user.rights) return *user.rights;
  auto rights = std::make_unique<Rights>();
  rights->root = has_role(user.record, root_name);
  for (const auto& name : user.record.roles()) {
    const authpb::Role* role = this->role(name);
    if (role == nullptr) continue;
    for (const auto& permission : role->keypermission()) {
      const auto range = KeyRange::of(permission.key(), permission.range_end());
      if (permission.permtype() != authpb::Permission::WRITE) rights->read.add(range);
      if (permission.permtype() != authpb::Permission::READ) rights->write.add(range);
    }
  }
  user.rights = std::move(rights);
  return *user.rights;
}

// In etcd's order, which shows in the errors. That a proof is out of date matters for keys alone.
Error Users::judge(const Caller& caller, Need need, std::string_view key, std::string_view range_end) const {
  if (caller.node) return Error::none;
  if (caller.user.empty()) return Error::user_empty;
  const bool of_keys = need == Need::read || need == Need::write;
  if (of_keys && caller.revision < revision()) return Error::auth_old_revision;
  const auto at = users_.find(caller.user);
  if (at == users_.end()) return need == Need::root ? Error::user_not_found : Error::permission_denied;
  if (need == Need::user) return Error::none;
  const Rights& rights = rights_of(at->second);
  if (rights.root) return Error::none;
  const bool may = of_keys && (need == Need::read ? rights.read : rights.write).contains(key, range_end);
  return may ? Error::none : Error::permission_denied;
}

// Of the keys of one lease, or of all: looks at one for each permitted interval, not at every one.
Error Users::judge_attached(const Caller& caller, Need need, std::string_view lease,
                            const storage::Reader& reader) const {
  if (const Error error = judge(caller, Need::user, {}, {}); error != Error::none) return error;
  const Rights& rights = rights_of(users_.find(caller.user)->second);
  const Cover& permitted = need == Need::read ? rights.read : rights.write;
  const auto at = reader.cursor(table::attached);
  for (at->seek(lease); at->valid() && at->key().starts_with(lease);) {
    const std::string of(at->key().substr(0, sizeof(std::int64_t)));
    const std::string_view key = at->key().substr(of.size());
    if (const Error error = judge(caller, need, key, {}); error != Error::none) return error;
    const Cover::End& end = *permitted.end_behind(key);
    std::string next = of;  // with `end`, or else whatever is behind all that begins so
    while (!end && !next.empty() && next.back() == '\xff') next.pop_back();
    if (next.empty() || (!end && !lease.empty())) break;
    end ? void(next += *end) : void(++next.back());
    at->seek(next);
  }
  return Error::none;
}

Error Users::permits_lease(const Caller& caller, Need need, std::int64_t lease,
                           const storage::Reader& reader) const {
  if (!enabled() || lease == 0) return permits(caller, Need::user);
  if (judge(caller, Need::root, {}, {}) == Error::none) {
    vouched_.erase(lease);
    return Error::none;
  }
  const auto known = vouched_.find(lease);
  const bool vouched = known != vouched_.end() && known->second.user == caller.user &&
                       known->second.revision == revision() && caller.revision == revision();
  if (need == Need::write && vouched) return Error::none;
  const Error error = judge_attached(caller, need, lease_key(lease), reader);
  if (error != Error::none || need != Need::write || !remembers_) return error;
  if (vouched_.size() >= most_vouched) vouched_.clear();
  vouched_[lease] = {std::string(caller.user), revision()};
  return Error::none;
}

Error Users::permits_all_leases(const Caller& caller, const storage::Reader& reader) const {
  if (!enabled() || judge(caller, Need::root, {}, {}) == Error::none) return Error::none;
  return judge_attached(caller, Need::read, {}, reader);
}

// ---- Commands

Error Users::execute(Op op, std::string_view request, State& state, storage::Transaction& txn) {
  if (op == Op::login) return log_in(request);
  Change change(state, txn);
  const UsersSetting before = setting_;
  const Error error = [&] {
    switch (op) {
      case Op::auth_enable: return enable();
      case Op::auth_disable: return disable();
      case Op::user_add: return add_user(request, change);
      case Op::user_delete: return delete_user(request, change);
      case Op::user_change_password: return change_password(request, change);
      case Op::user_grant_role: return grant_role(request, change);
      case Op::user_revoke_role: return revoke_role(request, change);
      case Op::role_add: return add_role(request, change);
      case Op::role_delete: return delete_role(request, change);
      case Op::role_grant_permission: return grant_permission(request, change);
      case Op::role_revoke_permission: return revoke_permission(request, change);
      default: return Error::malformed;
    }
  }();
  if (setting_ == before) return error;
  change.put(std::string(users_row), codec::encode(setting_).str());
  ++changes_;
  for (auto& [name, user] : users_) user.rights.reset();
  return error;
}

Error Users::enable() {
  if (enabled()) return Error::none;
  const authpb::User* first = user(root_name);
  if (first == nullptr) return Error::root_user_missing;
  if (!has_role(*first, root_name)) return Error::root_role_missing;
  setting_.enabled = true;
  return Error::none;
}

Error Users::disable() {
  if (!enabled()) return Error::none;
  setting_.enabled = false;
  ++setting_.revision;
  voided_.emplace_back();
  return Error::none;
}

Error Users::add_user(std::string_view request, Change& change) {
  etcdserverpb::AuthUserAddRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  if (wanted.name().empty()) return Error::user_empty;
  if (users_.contains(wanted.name())) return Error::user_exists;
  authpb::User record;
  record.set_name(wanted.name());
  record.mutable_options()->set_no_password(wanted.options().no_password());
  if (!wanted.options().no_password()) record.set_password(wanted.hashedpassword());
  change.put(record);
  users_[wanted.name()].record = std::move(record);
  ++setting_.revision;
  return Error::none;
}

Error Users::delete_user(std::string_view request, Change& change) {
  etcdserverpb::AuthUserDeleteRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  if (enabled() && wanted.name() == root_name) return Error::invalid_auth_management;
  if (users_.erase(wanted.name()) == 0) return Error::user_not_found;
  change.erase(row_of_user(wanted.name()));
  voided_.push_back(wanted.name());
  ++setting_.revision;
  return Error::none;
}

Error Users::change_password(std::string_view request, Change& change) {
  etcdserverpb::AuthUserChangePasswordRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  const auto at = users_.find(wanted.name());
  if (at == users_.end()) return Error::user_not_found;
  authpb::User& record = at->second.record;
  if (!record.options().no_password()) record.set_password(wanted.hashedpassword());
  change.put(record);
  voided_.push_back(wanted.name());
  ++setting_.revision;
  return Error::none;
}

Error Users::grant_role(std::string_view request, Change& change) {
  etcdserverpb::AuthUserGrantRoleRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  const auto at = users_.find(wanted.user());
  if (at == users_.end()) return Error::user_not_found;
  if (wanted.role() != root_name && !roles_.contains(wanted.role())) return Error::role_not_found;
  authpb::User& record = at->second.record;
  if (has_role(record, wanted.role())) return Error::none;
  record.add_roles(wanted.role());
  std::ranges::sort(*record.mutable_roles());
  change.put(record);
  ++setting_.revision;
  return Error::none;
}

Error Users::revoke_role(std::string_view request, Change& change) {
  etcdserverpb::AuthUserRevokeRoleRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  if (enabled() && wanted.name() == root_name && wanted.role() == root_name)
    return Error::invalid_auth_management;
  const auto at = users_.find(wanted.name());
  if (at == users_.end()) return Error::user_not_found;
  if (!takes_role(at->second.record, wanted.role())) return Error::role_not_granted;
  change.put(at->second.record);
  ++setting_.revision;
  return Error::none;
}

Error Users::add_role(std::string_view request, Change& change) {
  etcdserverpb::AuthRoleAddRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  if (wanted.name().empty()) return Error::role_empty;
  if (roles_.contains(wanted.name())) return Error::role_exists;
  authpb::Role record;
  record.set_name(wanted.name());
  change.put(record);
  roles_[wanted.name()] = std::move(record);
  ++setting_.revision;
  return Error::none;
}

Error Users::delete_role(std::string_view request, Change& change) {
  etcdserverpb::AuthRoleDeleteRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  if (enabled() && wanted.role() == root_name) return Error::invalid_auth_management;
  if (roles_.erase(wanted.role()) == 0) return Error::role_not_found;
  change.erase(row_of_role(wanted.role()));
  for (auto& [name, user] : users_) {
    if (takes_role(user.record, wanted.role())) change.put(user.record);
  }
  ++setting_.revision;
  return Error::none;
}

Error Users::grant_permission(std::string_view request, Change& change) {
  etcdserverpb::AuthRoleGrantPermissionRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  if (!wanted.has_perm()) return Error::permission_not_given;
  const auto range = KeyRange::of(wanted.perm().key(), wanted.perm().range_end());
  if (range.begin.empty() || !range.contains(range.begin)) return Error::invalid_auth_management;
  const auto at = roles_.find(wanted.name());
  if (at == roles_.end()) return Error::role_not_found;
  auto& permissions = *at->second.mutable_keypermission();
  remove_permission(at->second, wanted.perm().key(), wanted.perm().range_end());
  *permissions.Add() = wanted.perm();
  std::ranges::stable_sort(permissions, {}, [](const authpb::Permission& each) { return each.key(); });
  change.put(at->second);
  ++setting_.revision;
  return Error::none;
}

Error Users::revoke_permission(std::string_view request, Change& change) {
  etcdserverpb::AuthRoleRevokePermissionRequest wanted;
  if (!read(request, wanted)) return Error::malformed;
  const auto at = roles_.find(wanted.role());
  if (at == roles_.end()) return Error::role_not_found;
  if (!remove_permission(at->second, wanted.key(), wanted.range_end())) return Error::permission_not_granted;
  change.put(at->second);
  ++setting_.revision;
  return Error::none;
}

// Changes nothing of the state. Where users are others by now, the password may be, too.
Error Users::log_in(std::string_view request) {
  auto login = codec::decode<Login>(Bytes::copy(request));
  if (!login) return Error::malformed;
  if (!enabled()) return Error::auth_not_enabled;
  const authpb::User* record = user(login->user);
  if (record == nullptr || record->options().no_password()) return Error::authentication_failed;
  if (login->revision != revision()) return Error::auth_old_revision;
  logins_.push_back(std::move(*login));
  return Error::none;
}

}  // namespace quorate::models::etcd
