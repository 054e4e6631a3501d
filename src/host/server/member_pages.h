// What `listen_metrics` serves for a model that has no pages of its own: /metrics, /health and /log/.
#pragma once

#include <functional>
#include <string>

#include "http/access.h"
#include "server/listeners.h"

namespace quorate::server {

class MemberPages final : public http::Handler {
 public:
  // `served` outlives it. It takes the keyspace's on_leader_changed(). `of_model` adds the model's metrics.
  MemberPages(const Served& served, std::function<void(std::string&)> of_model);
  ~MemberPages() override { served_.keyspace.on_leader_changed(nullptr); }

  [[nodiscard]] std::expected<void, std::string> listen(Listeners& listeners);
  void handle(http::Exchange& exchange) override;

 private:
  [[nodiscard]] std::string metrics() const;

  const Served& served_;
  std::function<void(std::string&)> of_model_;
  http::Access access_;
  std::uint64_t leader_changes_ = 0;
};

}  // namespace quorate::server
