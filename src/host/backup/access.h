// What connects the admin service of one served keyspace with the backups of its node.
#pragma once

#include <functional>

#include "config/config.h"
#include "node/lane.h"

namespace quorate::server {
class BareService;
}

namespace quorate::backup {

class Downloads;
class Restorer;

struct Access {
  // These two belong to the home lane, where the keyspace that guards the pool runs.
  Downloads* downloads = nullptr;
  Restorer* restorer = nullptr;  // null at a node that can be in no pool

  const server::Keyspace* config = nullptr;
  node::Lane* lane = nullptr;
  server::BareService* service = nullptr;
  std::function<bool()>
      has_login{};  // runs on `lane`; null while the keyspace has no admin service, as at a witness
};

}  // namespace quorate::backup
