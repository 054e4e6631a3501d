#include "server/pool/vigil.h"

#include <algorithm>

namespace quorate::server {

// A node that is only suspect keeps its last state.
void Vigil::look() {
  timer_.expires_after(std::chrono::milliseconds(500));
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (!cancelled && !alive.expired()) look();
  });
  if (!pool_.founded()) found();
  NodeStates nodes;
  for (const auto& [id, row] : pool_.atlas().nodes()) {
    nodes[id] = row.duty == cluster::Duty::removed ? NodeState::removed
                : pool_.pulse().dead(id)           ? NodeState::dead
                : pool_.pulse().heard_alive(id)    ? NodeState::alive
                                                   : NodeState::unknown;
  }
  tell_(nodes);
}

// That needs every member up, so it is tried until it works.
void Vigil::found() {
  const auto keyspaces = node_.keyspaces();
  if (founding_ || keyspaces.empty() || std::ranges::any_of(keyspaces, &runtime::Keyspace::byzantine)) return;
  const auto status = keyspaces.front()->status();
  if (!status.is_leader || status.membership.members.size() < 2) return;
  founding_ = true;
  pool_.refresh([this, alive = std::weak_ptr(alive_)](const auto& /*outcome*/) {
    if (!alive.expired()) founding_ = false;
  });
}

}  // namespace quorate::server
