// ZooKeeper's AdminServer: the four-letter words as JSON at /commands/NAME, and /metrics.
#pragma once

#include "http/access.h"

namespace quorate::api::zookeeper {

class Port;

class AdminPages final : public http::Handler {
 public:
  enum class Serves { all, metrics };

  explicit AdminPages(Port& port, http::Access::Rules rules = {}, Serves serves = Serves::all)
      : port_(port), access_(std::move(rules)), serves_(serves) {}
  void handle(http::Exchange& exchange) override;

 private:
  Port& port_;
  http::Access access_;
  Serves serves_;
};

}  // namespace quorate::api::zookeeper
