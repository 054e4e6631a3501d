// Runs the checks that the catalog has for this node, and puts what they find into the log.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "consul/api/checks/runner.h"
#include "consul/service/consul_config.h"
#include "consul/service/consul_own.h"

namespace quorate::server {

class ConsulChecks {
 public:
  // The targets of `config` must be valid: see consul_objection().
  ConsulChecks(boost::asio::io_context& io, OwnEntry& entry, const std::string& node, const Consul& config);

  [[nodiscard]] std::expected<void, std::string> accepts(const models::consul::Definition& definition);
  void follow(const std::string& id);  // the catalog may have changed it
  void follow_all();
  [[nodiscard]] std::size_t size() const { return running_.size(); }

 private:
  struct Running {
    models::consul::Definition definition;
    std::optional<std::chrono::steady_clock::time_point> told{};  // when the log last got its result
    bool telling = false;
  };
  [[nodiscard]] const models::consul::Check* check(const std::string& id) const;
  void report(const std::string& id, const api::checks::Result& result);

  OwnEntry& entry_;
  std::string node_;  // in lower case
  api::checks::Runner runner_;
  std::map<std::string, Running> running_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
