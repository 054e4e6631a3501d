// What a node writes into the catalog by itself: that it is there, what its service files define, and, while
// it leads, how the other nodes are.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "api/consul/routes.h"
#include "server/service.h"

namespace quorate::server {

[[nodiscard]] models::consul::Node node_in_catalog(const Served& served);

class ConsulPresence {
 public:
  ConsulPresence(const Served& served, const api::consul::Agent& agent);

  [[nodiscard]] std::expected<void, std::string> read_files();
  void start(std::function<void()> ready);  // which is called once the node and its files are in the catalog
  void stop() { alive_.reset(); }
  void node_is(NodeId node, bool alive) { alive_nodes_[node] = alive; }

 private:
  struct Task {
    models::consul::Operation operation;
    std::string what;  // for a warning
  };
  [[nodiscard]] Task joining() const;
  void find_tasks();
  void forget_old_files(const models::consul::Host& host);
  void judge_nodes();
  void work();
  void rest();

  const Served served_;
  const api::consul::Agent& agent_;
  boost::asio::steady_timer timer_;
  std::vector<Task> files_;
  std::deque<Task> tasks_;
  std::map<NodeId, bool> alive_nodes_;  // that the catalog may not have yet
  std::function<void()> ready_;
  bool files_compared_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::server
