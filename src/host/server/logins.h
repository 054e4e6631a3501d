// How the clients of one data model log in, as far as the pool must know: where its own calls need a login,
// it gives one to each keyspace that it creates.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "config/config.h"
#include "models/model.h"

namespace quorate::server {

using PasswordHashes =
    std::map<std::string, std::string>;  // by user; an empty hash: the user has no password

struct CurrentLogin {
  bool demanded = false;
  PasswordHashes administrators{};  // whom a new keyspace of the same model may take over
};

struct NewLogin {
  std::vector<std::string> settings{};  // KEY=VALUE
  PasswordHashes first_users{};         // see Keyspace::first_users
  std::string how{};                    // a sentence for the operator; empty: the login needs nothing more
  bool has_password = true;             // it uses the password that was offered
};

struct Logins {
  // `state` is the model of a replica of the keyspace.
  CurrentLogin (*current)(const Keyspace& config, const models::Model& state);
  // What makes a new keyspace refuse strangers. It changes nothing that the operator's own settings decide.
  NewLogin (*protect)(const Keyspace& asked, const std::string& password, const CurrentLogin& of_pool);
  // Called for each new object of the model, before it is opened. Null where a login is no part of the state.
  void (*prepare)(models::Model& model, const PasswordHashes& first_users) = nullptr;
};

}  // namespace quorate::server
