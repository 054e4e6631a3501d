#include "server/consul/consul_verdicts.h"

#include <utility>

namespace quorate::server {

using models::consul::Liveness;

std::optional<Liveness> ConsulVerdicts::verdict(const models::consul::Host& host, const NodeStates& nodes,
                                                const Membership& members, const Strangers& before) {
  const NodeId id = host.node.agent;
  // A server that was removed from the keyspace may go on as a client agent.
  if (keyspace_.removed(id) && host.service(models::consul::server_service) != nullptr) return Liveness::left;
  if (const auto known = nodes.find(id); known != nodes.end()) {
    if (known->second == NodeState::unknown) return std::nullopt;
    return known->second == NodeState::alive  ? Liveness::alive
           : known->second == NodeState::dead ? Liveness::failed
                                              : Liveness::left;
  }
  if (members.find(id) != nullptr) return std::nullopt;
  // It came with a snapshot, and a new node may take its name and its services. Or it has just joined the
  // pool, and the news is on its way.
  constexpr Duration time_to_be_known = 5s;
  const auto now = std::chrono::steady_clock::now();
  const auto since = strangers_[id] = before.contains(id) ? before.at(id) : now;
  return now - since > time_to_be_known ? std::optional(Liveness::failed) : std::nullopt;
}

// A verdict that does not reach the log is found anew if it still holds.
void ConsulVerdicts::judge(const NodeStates& nodes) {
  const Strangers before = std::exchange(strangers_, {});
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
