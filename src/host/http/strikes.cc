#include "http/strikes.h"

#include <utility>

namespace quorate::http {

bool Strikes::due(const Limit& limit, Instant now) {
  Record& its = records_[&limit];
  ++its.untold;
  if (now < its.quiet_until) return false;
  its.quiet_until = now + std::chrono::minutes(1);
  return true;
}

std::string Strikes::line(const Limit& limit, std::string_view client, bool with_setting) {
  std::string text = client.empty() ? "a client" : "client " + std::string(client);
  text.append(": ").append(limit.what);
  if (with_setting && !limit.setting.empty()) text.append("; the setting is ").append(limit.setting);
  if (const auto times = std::exchange(records_[&limit].untold, 0); times > 1)
    text.append(" (" + std::to_string(times) + " times since the last such line, to any client)");
  return text;
}

}  // namespace quorate::http
