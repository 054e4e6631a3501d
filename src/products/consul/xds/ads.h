// Envoy's aggregated discovery service, state of the world, from this node's copy of the catalog.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "consul/model/authorizer.h"
#include "http/exchange.h"

namespace boost::asio {
class io_context;
}
namespace quorate::models::consul {
class ConsulModel;
}

namespace quorate::api::xds {

struct Settings {
  std::string domain = "consul";
  // Who calls with this token, which may be empty. Unset, or nothing: ACLs are off.
  std::function<std::optional<models::consul::Caller>(std::string_view token)> caller = {};
};

class Ads final : public http::Handler {
 public:
  // `model` must outlive it, and it must outlive the listeners whose exchanges it gets.
  Ads(boost::asio::io_context& io, models::consul::ConsulModel& model, Settings settings);
  ~Ads() override;

  void handle(http::Exchange& exchange) override;  // one whose path begins with "/envoy."
  void shutdown();                                 // ends all streams: their clients go to another node
  [[nodiscard]] std::size_t streams() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace quorate::api::xds
