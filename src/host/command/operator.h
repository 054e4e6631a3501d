// How an operator's verb finds a node that answers, and learns which model it serves (admin/service.h).
#pragma once

#include <memory>
#include <string>

#include "api/proto/admin.pb.h"
#include "command/command.h"

namespace quorate::cli {

struct Reached {
  // False for etcd itself and for releases before 0.4. `about` then has only the model "etcd", which is a
  // guess: the calls of other models fail there.
  bool has_admin = false;
  quoratepb::Description about{};
  std::unique_ptr<client::Client> client{};  // with the login of --user; it begins at the node that answered

  [[nodiscard]] bool has_etcd_api() const { return about.model() == "etcd"; }
};

// Asks the endpoints in turn, and passes over those that hang. Later connections of `command` begin at the
// one that answered. Throws Failure if none does.
[[nodiscard]] Reached reach(const Command& command);
// The same, at the port of the keyspace that guards the pool, if the endpoints name one that does not.
[[nodiscard]] Reached reach_pool(const Command& command);

}  // namespace quorate::cli
