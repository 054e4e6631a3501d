#include "consul/verbs/consul_probe.h"

#include <boost/json/parse.hpp>

#include "cli/dev/http_probe.h"

namespace quorate::cli {
namespace {

class ConsulProbe final : public HttpProbe {
 public:
  ConsulProbe(const DevPlan& plan, const DevNode& node)
      : HttpProbe(plan, node, "/v1/agent/self"), node_(node.id) {}

  // A node counts as up once it is in the catalog.
  std::optional<Sighting> read(const std::string& answer) const override {
    const auto self = boost::json::parse(answer);
    const auto stat = [&self](const char* part, const char* name) {
      return std::string(self.at("Stats").at(part).at(name).as_string());
    };
    if (stat("catalog", "joined") != "true") return std::nullopt;
    return Sighting{stat("consul", "leader") == "true" ? node_ : 0, std::stoull(stat("log", "term")),
                    std::stoull(stat("catalog", "index")), std::stoull(stat("log", "applied_index"))};
  }

 private:
  std::uint64_t node_;
};

}  // namespace

std::unique_ptr<DevProbe> make_consul_probe(const DevPlan& plan, const DevNode& node) {
  return std::make_unique<ConsulProbe>(plan, node);
}

}  // namespace quorate::cli
