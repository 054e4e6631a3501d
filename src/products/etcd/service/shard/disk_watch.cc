#include "etcd/service/shard/disk_watch.h"

#include <set>

#include "cluster/shard_groups.h"
#include "etcd/model/alarms.h"
#include "etcd/model/caller.h"

namespace quorate::server {

void DiskWatch::look() {
  timer_.expires_after(1s);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](const boost::system::error_code& cancelled) {
    if (!cancelled && !alive.expired()) look();
  });
  if (node_.low_on_space()) raise_alarms();
}

void DiskWatch::raise_alarms() {
  std::set<cluster::Serial> keyspaces;
  for (const auto& [serial, row] : pool_.atlas().keyspaces()) {
    const auto group = pool_.replica(serial) != nullptr ? cluster::ShardGroup::of(row.spec) : std::nullopt;
    if (group && pool_.replica(group->keyspace) == nullptr) keyspaces.insert(group->keyspace);
  }
  const Bytes alarm =
      models::etcd::on_behalf({.node = true}, models::etcd::raise_alarm(etcdserverpb::NOSPACE, node_.id()));
  for (const cluster::Serial keyspace : keyspaces)
    pool_.route({keyspace, cluster::Asked::Kind::command, alarm, 1s}, [](const auto&, NodeId) {});
}

}  // namespace quorate::server
