#include "consul/service/consul_verdicts.h"

#include <utility>

namespace quorate::server {

using models::consul::Liveness;

std::optional<Liveness> ConsulVerdicts::verdict(const models::consul::Host& host, const NodeStates& nodes,
                                                const Membership& members, const Missing& before) {
  const NodeId id = host.node.agent;
  // A server that was removed from the keyspace may go on as a client agent.
  if (keyspace_.removed(id) && host.service(models::consul::server_service) != nullptr) return Liveness::left;
  // One that is neither in the pool nor a member came with a snapshot. A new node may take its name and its
  // services. Or it has just joined, and the news is on its way.
  const auto known = nodes.find(id);
  const NodeState state = known != nodes.end()          ? known->second
                          : members.find(id) != nullptr ? NodeState::unknown
                                                        : NodeState::dead;
  if (state == NodeState::unknown) return std::nullopt;
  if (state != NodeState::dead) return state == NodeState::alive ? Liveness::alive : Liveness::left;
  // The pulse may give a node up after a pause of a second. That is too little to take its locks away.
  constexpr Duration time_to_return = 4s;
  const auto now = std::chrono::steady_clock::now();
  const auto since = missing_[id] = before.contains(id) ? before.at(id) : now;
  return now - since > time_to_return ? std::optional(Liveness::failed) : std::nullopt;
}

// A verdict that does not reach the log is found anew if it still holds.
void ConsulVerdicts::judge(const NodeStates& nodes) {
  const Missing before = std::exchange(missing_, {});
  if (keyspace_.leader() != keyspace_.self() || round_.use_count() > 1) return;
  const auto status = keyspace_.status();
  if (status.membership_index > status.applied) return;  // a change that may still be undone
  const models::consul::Catalog& catalog = model_.catalog();
  const std::uint64_t index = model_.index({models::consul::Topic::Kind::nodes});
  if (std::exchange(agents_index_, index) != index) {
    agents_.clear();
    for (const auto& [name, host] : catalog.hosts()) {
      if (!host.node.agent.none()) agents_.push_back(name);
    }
  }
  for (const std::string& name : agents_) {
    const models::consul::Host* host = catalog.host(name);
    const auto found = host != nullptr ? verdict(*host, nodes, status.membership, before) : std::nullopt;
    if (!found) continue;
    const models::consul::Check* check = host->check(models::consul::serf_health);
    const bool alive = check != nullptr && check->status == models::consul::Status::passing;
    if (*found != Liveness::left && alive == (*found == Liveness::alive)) continue;
    keyspace_.propose(models::consul::encode({models::consul::NodeHealth{name, *found, host->node.agent}}),
                      [round = round_](const replica::Outcome<Bytes>&) {});
  }
}

}  // namespace quorate::server
