#include "etcd/model/first_users.h"

#include <tuple>
#include <utility>

#include "etcd/model/implementation.h"

namespace quorate::models::etcd {

void begin_with_users(EtcdModel& model, std::map<std::string, std::string> hashes) {
  static_cast<Implementation&>(model).first_users = std::move(hashes);
}

// Commands in the log would leave a moment in which anybody could come first. None of these steps can fail in
// a state without users, once root is among them.
void Implementation::plant_first_users(storage::Engine& engine) {
  storage::Transaction txn(engine);
  first_users.try_emplace(std::string(root_name));
  for (const auto& [name, hash] : first_users) {
    etcdserverpb::AuthUserAddRequest add;
    add.set_name(name);
    add.set_hashedpassword(hash);
    add.mutable_options()->set_no_password(hash.empty());
    std::ignore = users_.execute(Op::user_add, add.SerializeAsString(), state_, txn);
    etcdserverpb::AuthUserGrantRoleRequest grant;
    grant.set_user(name);
    grant.set_role(std::string(root_name));
    std::ignore = users_.execute(Op::user_grant_role, grant.SerializeAsString(), state_, txn);
  }
  std::ignore = users_.execute(Op::auth_enable, {}, state_, txn);
  settle(txn);
  visible_ = state_;
}

}  // namespace quorate::models::etcd
