#include "cli/dev/consul_probe.h"

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "api/consul/checks/fetch.h"

namespace quorate::cli {
namespace {

class ConsulProbe final : public DevProbe {
 public:
  ConsulProbe(const DevPlan& plan, const DevNode& node) : node_(node.id) {
    const auto url = fmt::format("http{}://127.0.0.1:{}/v1/agent/self", plan.tls ? "s" : "", node.client);
    request_.url = api::checks::parse_url(url).value();
    if (!plan.tls) return;
    tls::Settings settings;
    settings.ca = plan.certificate();
    tls_ = tls::Context::open(tls::Side::client, std::move(settings)).value_or(nullptr);
  }

  // A node counts as up once it is in the catalog.
  std::optional<Sighting> ask() override try {
    const auto answer = api::checks::fetch(request_, {tls_, 200ms, 400ms, 1U << 20U});
    if (!answer) return std::nullopt;
    const auto self = boost::json::parse(answer->body);
    const auto stat = [&self](const char* part, const char* name) {
      return std::string(self.at("Stats").at(part).at(name).as_string());
    };
    if (stat("catalog", "joined") != "true") return std::nullopt;
    return Sighting{stat("consul", "leader") == "true" ? node_ : 0, std::stoull(stat("log", "term")),
                    std::stoull(stat("catalog", "index")), std::stoull(stat("log", "applied_index"))};
  } catch (const std::exception&) {  // something else listens there
    return std::nullopt;
  }

 private:
  std::uint64_t node_;
  api::checks::HttpRequest request_;
  std::shared_ptr<tls::Context> tls_;
};

}  // namespace

std::unique_ptr<DevProbe> make_consul_probe(const DevPlan& plan, const DevNode& node) {
  return std::make_unique<ConsulProbe>(plan, node);
}

}  // namespace quorate::cli
