// Raises NOSPACE in each keyspace that has a shard on this node's disk, when that is nearly full. A replica
// of the keyspace's first group would do that, but this node may have none.
#pragma once

#include <memory>

#include <boost/asio/steady_timer.hpp>

#include "cluster/pool.h"
#include "runtime/node.h"

namespace quorate::server {

class DiskWatch {
 public:
  DiskWatch(runtime::Node& node, cluster::Pool& pool) : node_(node), pool_(pool), timer_(node.context()) {}

  void look();  // now, and then each second

 private:
  void raise_alarms();

  runtime::Node& node_;
  cluster::Pool& pool_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
