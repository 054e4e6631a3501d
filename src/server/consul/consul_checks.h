// Runs the checks that the catalog has for this node, and puts what they find into the log.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "api/consul/backend.h"
#include "api/consul/checks/runner.h"

namespace quorate::server {

class ConsulChecks {
 public:
  ConsulChecks(boost::asio::io_context& io, api::consul::Backend& backend, std::string node,
               api::checks::Settings settings);

  [[nodiscard]] std::expected<void, std::string> accepts(const models::consul::Definition& definition);
  void start();
  [[nodiscard]] std::size_t size() const { return running_.size(); }

 private:
  struct Running {
    models::consul::Definition definition;
    std::optional<std::chrono::steady_clock::time_point> told{};  // when the log last got its result
    bool telling = false;
  };
  [[nodiscard]] const models::consul::Check* check(const std::string& id) const;
  void follow(const std::string& id);
  void follow_all();
  void report(const std::string& id, const api::checks::Result& result);

  api::consul::Backend& backend_;
  std::string node_;  // in lower case
  api::checks::Runner runner_;
  std::map<std::string, Running> running_;
  models::consul::Watches::Handle watch_;
};

}  // namespace quorate::server
