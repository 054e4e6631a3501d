#include "cli/dev/http_probe.h"

#include <fmt/format.h>

namespace quorate::cli {

HttpProbe::HttpProbe(const DevPlan& plan, const DevNode& node, const std::string& target, std::string body) {
  const auto url = fmt::format("http{}://127.0.0.1:{}{}", plan.tls ? "s" : "", node.client, target);
  request_.url = api::checks::parse_url(url).value();
  if (!body.empty()) request_.method = "POST";
  request_.body = std::move(body);
  if (!plan.tls) return;
  tls::Settings settings;
  settings.ca = plan.certificate();
  tls_ = tls::Context::open(tls::Side::client, std::move(settings)).value_or(nullptr);
}

std::optional<Sighting> HttpProbe::ask() try {
  const auto answer = api::checks::fetch(request_, {tls_, 200ms, 400ms, 1U << 20U});
  return answer ? read(answer->body) : std::nullopt;
} catch (const std::exception&) {  // something else listens there
  return std::nullopt;
}

}  // namespace quorate::cli
