#include "server/pool/refounding.h"

#include "cluster/pool.h"
#include "server/pool/setup.h"

namespace quorate::server {

void refound_pool(const Config& config, const std::vector<cluster::Spec>& specs,
                  std::span<runtime::RestoreConfig> keyspaces) {
  if (specs.empty()) return;
  const runtime::Identity& identity = keyspaces.front().identity;
  replicated_log::Settings timing;
  timing.heartbeat = config.keyspaces.front().heartbeat;
  timing.election_timeout = config.keyspaces.front().election_timeout;
  cluster::Delta charter = cluster::charter_of(identity.cluster, first_membership(identity), timing);
  charter.head.adapts = config.keyspaces.front().far.adapts;
  auto how = keyspaces.last(specs.size()).begin();
  for (const cluster::Spec& spec : specs) {
    cluster::KeyspaceRow row{.serial = ++charter.head.last_serial,
                             .spec = spec,
                             .runs = spec.protocol,
                             .version = cluster::charter_version};
    if (const auto keyspace = keyspace_of(spec, config)) row.spec.needs_states = keyspace->verifiable;
    for (const cluster::NodeRow& node : charter.nodes) {
      const NodeId seat = cluster::Atlas::seat_id(++charter.head.last_seat, node.number);
      row.founders.push_back(seat);
      row.seats.push_back({seat, cluster::Stage::voting});
      how->seats.members.push_back({seat, Role::voter, {}});
      if (node.id == identity.node) how->seat = seat;
    }
    charter.keyspaces.push_back(std::move(row));
    ++how;
  }
  auto& records = keyspaces.front().groups[runtime::keyspace_id(cluster::Pool::group)];
  cluster::Atlas().store(charter, [&](const std::string& key, Bytes value) {
    records.emplace_back(PutRecord{key, std::move(value)});
  });
}

}  // namespace quorate::server
