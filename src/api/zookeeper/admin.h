// ZooKeeper's AdminServer: the four-letter words as JSON at /commands/NAME, and /metrics.
#pragma once

#include "api/http/access.h"

namespace quorate::api::zookeeper {

class Port;

class AdminPages final : public http::Handler {
 public:
  explicit AdminPages(Port& port, http::Access::Rules rules = {}) : port_(port), access_(std::move(rules)) {}
  void handle(http::Exchange& exchange) override;

 private:
  Port& port_;
  http::Access access_;
};

}  // namespace quorate::api::zookeeper
