// Connects a keyspace's gateway (src/products/etcd/shard) to etcd's API, to its replica here and to the pool.
// It runs on the keyspace's lane. A keyspace that never had shards and asks for none has no gateway and no
// timer.
#pragma once

#include <memory>

#include "etcd/api/shards.h"
#include "server/service.h"

namespace quorate::server {

class Sharding : public api::etcd::Shards {
 public:
  [[nodiscard]] static std::unique_ptr<Sharding> create(const Served& served);

  virtual void start() = 0;
  virtual void stop() = 0;  // every request that is open ends
  virtual void propose(Bytes command, replica::Done done) = 0;
  // For a read's barrier: `done` is called when no transaction across keyspaces that came before holds keys.
  [[nodiscard]] virtual replica::ReadDone behind_holder(replica::ReadDone done) = 0;
  [[nodiscard]] virtual models::etcd::Statistics statistics() = 0;  // of the whole keyspace
  [[nodiscard]] virtual std::vector<std::pair<std::uint64_t, std::string>> first_keys()
      const = 0;                                     // by shard
  [[nodiscard]] virtual bool untouched() const = 0;  // it never began to have shards
};

}  // namespace quorate::server
