// What the service of a model tells the admin service about itself. A model on a replicated log needs none of
// it. Every hook runs on the keyspace's lane.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "core/replicated_log.h"
#include "http/rpc.h"

namespace quorate::admin {

// Who may make a call. An operator is also a manager. The two differ only where a model says so:
// see dashboard::Authority.
enum class Needs : std::uint8_t {
  anybody,
  viewer,             // any login of the keyspace
  keyspace_manager,   // may change the keyspace's members and protocol
  keyspace_operator,  // may also read all of its data
  pool_manager,       // these two at the port of the keyspace that guards the pool
  pool_operator,
};

using Changed = std::function<void(std::expected<void, std::string>)>;

struct Hooks {
  // Health.
  std::function<std::string()> obstacle{};  // why this node serves no client, if the model has a reason
  bool needs_leader = true;                 // false: clients are served without the leader of its log
  std::function<void(std::string& out)> metrics{};  // adds those of the model
  std::function<void()> leader_changed{};           // called from within the replica
  std::function<void()> cut_off{};                  // see LeaderWatch

  // Changes. Each of the first two returns why the change is refused, or an empty text.
  std::function<std::string()> refuses_members{};
  // Asked before the pool or a protocol is changed. The arguments are empty for a change of the pool.
  std::function<std::string(const std::string& keyspace, const std::string& protocol)> refuses_change{};
  std::function<void(NodeId member, Changed done)> remove_member{};  // in place of a change of the log

  // Logins.
  struct Refusals {
    http::Status no_login{http::Code::unauthenticated, "this keyspace needs a login: --user NAME:SECRET"};
    http::Status wrong_login{http::Code::unauthenticated, "this keyspace refuses the login"};
    http::Status no_right{http::Code::permission_denied, "this needs the login of an operator"};
  } refusals{};
  // Set where the port has etcd's API. That API then serves its own routes for members and health, and this
  // hook judges calls that bring one of its tokens or a client certificate.
  std::function<void(const http::CallPtr& call, Needs needs, std::function<void(http::Status)> done)>
      etcd_login{};
};

}  // namespace quorate::admin
