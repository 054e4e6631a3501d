#include "zookeeper/config/zoo_tuning.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>

#include "config/setting.h"

namespace quorate::server {
namespace {

// ZooKeeper falls back on its default for these.
std::int32_t positive(ZooProperties& properties, const std::string& key, std::int32_t usual) {
  const std::int32_t told = properties.number(key, usual);
  return told > 0 ? told : usual;
}

double fraction(ZooProperties& properties, const std::string& key, double usual) {
  std::string text = properties.take(key);
  if (text.empty()) return usual;
  if (text.size() > 1 && std::string_view("dDfF").contains(text.back()))
    text.pop_back();  // as Java writes them
  char* end = nullptr;
  const double value = std::strtod(text.c_str(), &end);
  if (end != text.data() + text.size() || !std::isfinite(value) || value < 0 || value > 1)
    properties.fail(key, "must be a number from 0 to 1");
  return value;
}

api::zookeeper::ThrottleTuning read_throttle(ZooProperties& properties) {
  const std::string prefix = "connection_throttle_";
  api::zookeeper::ThrottleTuning throttle;
  if (properties.flag(prefix + "weight_enabled")) {
    const auto least = positive(properties, prefix + "local_session_weight", 1);
    throttle.new_session_weight = std::max(least, positive(properties, prefix + "global_session_weight", 3));
    throttle.renewed_session_weight =
        std::max(least, positive(properties, prefix + "renew_session_weight", 2));
  }
  throttle.tokens = throttle.new_session_weight * properties.number(prefix + "tokens", 0, 0);
  throttle.fill_count = throttle.new_session_weight * properties.number(prefix + "fill_count", 1, 0);
  throttle.fill_time = std::chrono::milliseconds(properties.number(prefix + "fill_time", 1, 1));
  if (const auto freeze = properties.number(prefix + "freeze_time", -1); freeze != -1)
    throttle.freeze_time = std::chrono::milliseconds(freeze);
  throttle.drop_increase = fraction(properties, prefix + "drop_increase", throttle.drop_increase);
  throttle.drop_decrease = fraction(properties, prefix + "drop_decrease", throttle.drop_decrease);
  throttle.decrease_ratio = fraction(properties, prefix + "decrease_ratio", throttle.decrease_ratio);
  return throttle;
}

// Without these keys the node bounds the bytes that wait, which is what ZooKeeper's default is for.
std::size_t most_outstanding(ZooProperties& properties, std::size_t voters) {
  std::size_t most = SIZE_MAX;
  if (const std::string key = "globalOutstandingLimit"; properties.has(key)) {
    const std::size_t followers = std::max<std::size_t>(voters, 2) - 1;  // ZooKeeper shares it among them
    most = static_cast<std::size_t>(std::max(0, properties.number(key, 1000))) / followers;
  }
  const auto in_process = positive(properties, "request_throttle_max_requests", 0);
  return in_process == 0 ? most : std::min(most, static_cast<std::size_t>(in_process));
}

std::optional<std::vector<std::string>> ensemble_names(ZooProperties& properties) {
  std::optional<std::vector<std::string>> names;
  for (const std::string& key : properties.left("authProvider.")) {
    if (properties.peek(key) != "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider") continue;
    properties.take(key);
    if (!names) names = split(properties.take("ensembleAuthName"), ',');
  }
  return names;
}

// It stays among the keys without effect.
int only_reported(ZooProperties& properties, const std::string& key) {
  return static_cast<int>(std::strtol(properties.peek(key).c_str(), nullptr, 10));
}

}  // namespace

void read_zoo_tuning(ZooProperties& properties, std::size_t voters, api::zookeeper::Tuning& tuning) {
  tuning.outstanding = most_outstanding(properties, voters);
  if (const auto large = positive(properties, "largeRequestThreshold", 0); large != 0)
    tuning.large_request = static_cast<std::size_t>(large);
  tuning.large_bytes = static_cast<std::size_t>(
      positive(properties, "largeRequestMaxBytes", static_cast<std::int32_t>(tuning.large_bytes)));
  tuning.throttle = read_throttle(properties);
  tuning.listen_backlog = properties.number("clientPortListenBacklog", -1);
  tuning.sessionless_timeout =
      std::chrono::milliseconds(positive(properties, "nio.sessionlessCnxnTimeout", 10'000));
  tuning.ensemble_names = ensemble_names(properties);
  tuning.init_limit = only_reported(properties, "initLimit");
  tuning.sync_limit = only_reported(properties, "syncLimit");
}

}  // namespace quorate::server
