// The groups of one keyspace's shards, as keyspaces of the pool. All of this runs on the home lane.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "cluster/pool.h"
#include "server/replicas.h"

namespace quoratepb {
class ShardMove;
}

namespace quorate::server {

struct ShardGroups {
  // What was asked for; of a change, the reason against it or nothing. It may be called within a keyspace.
  using Tell = replica::Done;

  void permit(Tell tell) const;
  void create(std::uint64_t shard, Tell tell) const;
  void keep(const std::map<std::uint64_t, std::uint64_t>& kept, std::uint64_t below,
            bool gateways) const;  // see shard::Host
  void move(const quoratepb::ShardMove& move, Tell tell, int tries = 5) const;
  void send(std::uint64_t shard, cluster::Asked::Kind kind, Bytes request, Tell tell) const;
  void send_abroad(cluster::Serial other, Bytes command, Tell tell) const;
  void places(Tell tell) const;  // a ShardListResponse with leaders and replicas
  // Of other keyspaces with etcd's model, encoded; 0 for any other name.
  void serials(const std::vector<std::string>& names, Tell tell) const;

  [[nodiscard]] const cluster::KeyspaceRow* own() const;
  [[nodiscard]] const cluster::KeyspaceRow* row_of(std::uint64_t shard) const;

  cluster::Pool* pool = nullptr;
  std::string keyspace;
  std::uint32_t replicas = 0;
  Duration patience{};                     // of one try
  mutable cluster::Serial own_serial = 0;  // once it was seen: a later keyspace of that name is another
};

// A replica of such a group.
[[nodiscard]] std::expected<runtime::KeyspaceConfig, std::string> shard_seat_config(cluster::Spec spec,
                                                                                    const Config& config,
                                                                                    const Shares& shares);
[[nodiscard]] std::unique_ptr<models::Model> make_shardable_etcd(std::size_t most_answer_bytes);

}  // namespace quorate::server
