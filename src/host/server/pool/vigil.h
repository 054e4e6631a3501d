// Tells services how the nodes are, by the pool's pulse. A model that lists nodes needs that, so for such a
// keyspace the cluster founds its pool unasked.
#pragma once

#include <functional>
#include <memory>

#include <boost/asio/steady_timer.hpp>

#include "cluster/pool.h"
#include "runtime/node.h"
#include "server/service.h"

namespace quorate::server {

class Vigil {
 public:
  using Tell = std::function<void(const NodeStates& nodes)>;
  Vigil(runtime::Node& node, cluster::Pool& pool, Tell tell)
      : node_(node), pool_(pool), tell_(std::move(tell)), timer_(node.context()) {}

  void look();  // now, and then twice a second

 private:
  void found();

  runtime::Node& node_;
  cluster::Pool& pool_;
  Tell tell_;
  boost::asio::steady_timer timer_;
  bool founding_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
