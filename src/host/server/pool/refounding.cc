#include "server/pool/refounding.h"

#include "cluster/pool.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

cluster::KeyspaceRow seat_at_first_members(const RefoundedKeyspace& keyspace, cluster::Delta& charter,
                                           const runtime::Identity& identity) {
  cluster::KeyspaceRow row{.serial = ++charter.head.last_serial,
                           .spec = keyspace.row.spec,
                           .from_file = keyspace.row.from_file,
                           .pinned = keyspace.row.pinned,
                           .runs = keyspace.row.spec.protocol,
                           .version = cluster::charter_version};
  for (const cluster::NodeRow& node : charter.nodes) {
    if (keyspace.configured) {
      const bool votes = !identity.observers.contains(node.id);
      row.seats.push_back({node.id, votes ? cluster::Stage::voting : cluster::Stage::joining});
      continue;
    }
    const NodeId seat = cluster::Atlas::seat_id(++charter.head.last_seat, node.number);
    row.founders.push_back(seat);
    row.seats.push_back({seat, cluster::Stage::voting});
    keyspace.how->seats.members.push_back({seat, Role::voter, {}});
    if (node.id == identity.node) keyspace.how->seat = seat;
  }
  return row;
}

}  // namespace

cluster::Delta refound_pool(const cluster::Head& like, std::span<const RefoundedKeyspace> keyspaces,
                            runtime::RestoreConfig& first, const std::string& policy) {
  replicated_log::Settings timing;
  timing.heartbeat = like.heartbeat;
  timing.election_timeout = like.election_timeout;
  cluster::Delta charter =
      cluster::charter_of(first.identity.cluster, first_membership(first.identity), timing);
  charter.head.adapts = like.adapts;
  charter.head.token = like.token;
  charter.keyspaces.front().spec.settings = policy;
  for (const RefoundedKeyspace& keyspace : keyspaces)
    charter.keyspaces.push_back(seat_at_first_members(keyspace, charter, first.identity));
  auto& records = first.groups[runtime::keyspace_id(cluster::Pool::group)];
  cluster::Atlas().store(charter, [&](const std::string& key, Bytes value) {
    records.emplace_back(PutRecord{key, std::move(value)});
  });
  return charter;
}

void refound_pool(const Config& config, const std::vector<cluster::Spec>& specs,
                  std::span<runtime::RestoreConfig> keyspaces) {
  if (specs.empty()) return;
  std::vector<RefoundedKeyspace> pooled;
  auto how = keyspaces.last(specs.size()).begin();
  for (const cluster::Spec& spec : specs) {
    pooled.push_back({.row = {.spec = spec}, .how = &*how++});
    if (const auto keyspace = keyspace_of(spec, config))
      pooled.back().row.spec.needs_states = keyspace->verifiable;
  }
  const Keyspace& timed = config.keyspaces.front();
  refound_pool(
      {.heartbeat = timed.heartbeat, .election_timeout = timed.election_timeout, .adapts = timed.far.adapts},
      pooled, keyspaces.front());
}

}  // namespace quorate::server
