// Runs HTTP, TCP and gRPC checks on the reactor, each at its interval.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "consul/api/checks/definition.h"
#include "consul/api/checks/targets.h"

namespace boost::asio {
class io_context;
}

namespace quorate::api::checks {

class Network;

struct Settings {
  Targets targets = {};
  std::string ca = {};           // file of the CAs that checks trust; empty: the system's
  std::string certificate = {};  // that checks show, with its key; empty: none
  std::string key = {};
  Duration least_interval = 1s;
  Network* network = nullptr;  // a test's; null: the real one
};

class Runner {
 public:
  // Told after each probe that meets the check's thresholds, also if nothing changed. It is never called from
  // within run() or stop(), and may call both.
  using Report = std::function<void(const std::string& id, const Result& result)>;

  Runner(boost::asio::io_context& io, Settings settings, Report report);
  ~Runner();
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // Whether to accept the registration. The error is a sentence for a 400. Dials nothing.
  [[nodiscard]] std::expected<void, std::string> accepts(const Definition& definition);
  // Begins the check, or replaces the one with this id. The same definition again changes nothing. One that
  // accepts() would refuse is reported as critical, with the reason.
  void run(const std::string& id, const Definition& definition);
  void stop(const std::string& id);
  [[nodiscard]] std::size_t size() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::api::checks
