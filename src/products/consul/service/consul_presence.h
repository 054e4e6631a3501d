// What an agent writes into the catalog by itself: that it is there, and what its service files define.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "consul/api/backend.h"
#include "consul/service/consul_own.h"
#include "server/service.h"

namespace quorate::server {

// How a node enters the catalog. One that holds a replica is a `server`.
[[nodiscard]] models::consul::Join join_of(const runtime::Node& node, const Config& node_config,
                                           const Keyspace& config, bool server);

class ConsulPresence {
 public:
  // `config` must outlive it.
  ConsulPresence(boost::asio::io_context& io, OwnEntry& entry, const Keyspace& config,
                 models::consul::Join join)
      : entry_(entry), config_(config), join_(std::move(join)), timer_(io) {}

  // After an error it registers no file, and leaves in the catalog what earlier files have defined.
  [[nodiscard]] std::expected<void, std::string> read_files(const api::consul::Accepts& accepts);
  void start(std::function<void()> ready);  // which is called once the node and its files are in the catalog
  void stop() { alive_.reset(); }

 private:
  struct Task {
    models::consul::Operation operation;
    std::string what;  // for a warning
  };
  void add_join();
  void find_tasks();
  void forget_old_files(const models::consul::Host& host);
  void work();
  void rest();

  OwnEntry& entry_;
  const Keyspace& config_;
  models::consul::Join join_;
  std::chrono::steady_clock::time_point joined_at_;
  boost::asio::steady_timer timer_;
  std::optional<std::vector<Task>> files_;  // until the catalog has been compared with them
  std::deque<Task> tasks_;
  std::function<void()> ready_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::server
