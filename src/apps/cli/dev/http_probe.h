// A probe of a node that speaks HTTP/1.1.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cli/dev/dev_probe.h"
#include "consul/api/checks/fetch.h"

namespace quorate::cli {

class HttpProbe : public DevProbe {
 public:
  // With a body it is a POST.
  HttpProbe(const DevPlan& plan, const DevNode& node, const std::string& target, std::string body = {});
  [[nodiscard]] std::optional<Sighting> ask() final;

 private:
  [[nodiscard]] virtual std::optional<Sighting> read(const std::string& answer) const = 0;  // it may throw

  api::checks::HttpRequest request_;
  std::shared_ptr<tls::Context> tls_;
};

}  // namespace quorate::cli
