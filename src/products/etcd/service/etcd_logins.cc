#include "etcd/service/etcd_logins.h"

#include <algorithm>

#include "etcd/api/password.h"
#include "etcd/model/first_users.h"
#include "etcd/model/users.h"

namespace quorate::server {
namespace {

CurrentLogin current_etcd_login(const Keyspace& /*config*/, const models::Model& state) {
  const models::etcd::Users& users = static_cast<const models::etcd::EtcdModel&>(state).users();
  CurrentLogin login{users.enabled()};
  for (const std::string& name : users.user_names()) {
    const authpb::User& user = *users.user(name);
    if (std::ranges::count(user.roles(), models::etcd::root_name) != 0)
      login.administrators[name] = user.password();
  }
  return login;
}

NewLogin protect_etcd(const Keyspace& asked, const std::string& password, const CurrentLogin& of_pool) {
  NewLogin login{.first_users = of_pool.administrators,
                 .how =
                     "The users who have the role root in the pool's keyspace have it here too, with the "
                     "passwords that they have now.",
                 .has_password = false};
  const auto can_log_in = [&](const auto& user) {
    return asked.users_by_certificate || !user.second.empty();
  };
  if (std::ranges::any_of(login.first_users, can_log_in)) return login;
  // The password is random and long, so the cheapest hash is safe. It is computed on the reactor. If that
  // fails, root has no password, and nobody gets in.
  login.first_users[std::string(models::etcd::root_name)] =
      api::etcd::hash_password(password, api::etcd::least_password_cost).value_or("");
  login.how = "Clients log in as the user root. Its password is shown only now.";
  login.has_password = true;
  return login;
}

void prepare_etcd(models::Model& model, const PasswordHashes& first_users) {
  models::etcd::begin_with_users(static_cast<models::etcd::EtcdModel&>(model), first_users);
}

}  // namespace

const Logins etcd_logins{&current_etcd_login, &protect_etcd, &prepare_etcd};

}  // namespace quorate::server
