// A keyspace whose users are in force from its first moment.
#pragma once

#include <map>
#include <string>

#include "etcd/model/etcd_model.h"

namespace quorate::models::etcd {

// Call it before open(), and alike at every replica. A state that never had users then gets these, each with
// the role root and its password's hash, which is empty for a user without a password.
void begin_with_users(EtcdModel& model, std::map<std::string, std::string> hashes);

}  // namespace quorate::models::etcd
