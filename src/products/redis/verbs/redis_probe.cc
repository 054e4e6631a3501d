#include "redis/verbs/redis_probe.h"

#include <cstdlib>
#include <utility>

#include "redis/verbs/redis_session.h"

namespace quorate::cli {
namespace {

class RedisProbe final : public DevProbe {
 public:
  explicit RedisProbe(client::Endpoint endpoint) : endpoint_(std::move(endpoint)) {}

  std::optional<Sighting> ask() override {
    RedisSession session(std::chrono::milliseconds(400));
    if (!session.open(endpoint_)) return std::nullopt;
    const std::string info = session.call({"INFO", "quorate"}).value_or(std::nullopt).value_or("");
    if (info.empty()) return std::nullopt;
    const auto number = [&info](const std::string& name) -> std::uint64_t {
      const std::size_t at = info.find('\n' + name + ':');
      return at == std::string::npos ? 0 : std::strtoull(&info[at + name.size() + 2], nullptr, 10);
    };
    return Sighting{number("leader"), number("term"), number("revision"), number("applied")};
  }

 private:
  client::Endpoint endpoint_;
};

}  // namespace

std::unique_ptr<DevProbe> make_redis_probe(client::Endpoint endpoint) {
  return std::make_unique<RedisProbe>(std::move(endpoint));
}

}  // namespace quorate::cli
