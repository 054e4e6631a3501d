#include "zookeeper/config/zoo_properties.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "config/section.h"
#include "zookeeper/config/properties.h"

namespace quorate::server {
namespace {

bool begins_with_any(std::string_view key, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [key](std::string_view prefix) { return key.starts_with(prefix); });
}

// Those of QuorumPeerConfig. ZooKeeper reads no Java property of such a name.
bool only_in_file(std::string_view key) {
  constexpr std::string_view keys[] = {"clientPort",
                                       "clientPortAddress",
                                       "clientPortListenBacklog",
                                       "connectToLearnerMasterLimit",
                                       "dataDir",
                                       "dataLogDir",
                                       "dynamicConfigFile",
                                       "electionAlg",
                                       "initLimit",
                                       "maxClientCnxns",
                                       "maxSessionTimeout",
                                       "minSessionTimeout",
                                       "observerMasterPort",
                                       "oraclePath",
                                       "peerType",
                                       "portUnification",
                                       "quorumListenOnAllIPs",
                                       "reconfigEnabled",
                                       "secureClientPort",
                                       "secureClientPortAddress",
                                       "sslQuorum",
                                       "sslQuorumReloadCertFiles",
                                       "standaloneEnabled",
                                       "syncEnabled",
                                       "syncLimit",
                                       "tickTime"};
  return std::ranges::count(keys, key) != 0 ||
         begins_with_any(key,
                         {"server.", "group.", "weight.", "autopurge.", "metricsProvider.", "quorum.auth."});
}

// Java's Integer.parseInt, or with `any_base` its Integer.decode.
std::optional<std::int32_t> java_integer(std::string_view text, bool any_base) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (any_base && begins_with_any(text, {"0x", "0X", "#"})) {
    base = 16;
    text.remove_prefix(text.starts_with('#') ? 1 : 2);
  } else if (any_base && text.starts_with('0')) {
    base = 8;
  }
  std::uint32_t magnitude = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), magnitude, base);
  const std::int64_t value = negative ? -std::int64_t{magnitude} : std::int64_t{magnitude};
  if (error != std::errc() || end != text.end() || !std::in_range<std::int32_t>(value)) return std::nullopt;
  return static_cast<std::int32_t>(value);
}

}  // namespace

std::string lower_case(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::tolower(c); });
  return text;
}

bool ZooProperties::is_known(const std::string& key) {
  return only_in_file(key) || begins_with_any(key, {"4lw.", "admin.", "authProvider.", "ssl."});
}

ZooProperties::ZooProperties(const std::string& text, std::string file) : file_(std::move(file)) {
  constexpr const char* no_autocreate = "ZOO_DATADIR_AUTOCREATE_DISABLE";
  if (const char* set = std::getenv(no_autocreate); set != nullptr && *set != '\0') {
    places_["datadir.autocreate"] = no_autocreate;
    values_["datadir.autocreate"] = "false";
  }
  for (const char* variable : {"SERVER_JVMFLAGS", "JVMFLAGS"}) add_java_flags(variable);  // as zkServer.sh
  add_file(text, file_);
  const std::string name = take("dynamicConfigFile");
  if (name.empty()) return;
  std::ifstream dynamic(name);
  std::ostringstream lines;
  if (!dynamic || !(lines << dynamic.rdbuf())) fail("dynamicConfigFile", name + " can not be read");
  add_file(lines.str(), name);
  values_.erase("version");
}

void ZooProperties::add_file(const std::string& text, const std::string& name) {
  for (auto& [key, property] : parse_properties(text)) {
    // These lack "zookeeper." in front, so ZooKeeper reads them from the flags alone.
    const bool of_java =
        key == "jute.maxbuffer" || key == "readonlymode.enabled" || key == "java.security.auth.login.config";
    if (of_java && has(key)) continue;
    places_[key] = fmt::format("{}:{}", name, property.line);
    values_[key] = std::move(property.value);
  }
}

// The shell splits the variable at blanks, and leaves quotes as they are.
void ZooProperties::add_java_flags(const char* variable) {
  constexpr std::string_view ours = "zookeeper.";
  const char* flags = std::getenv(variable);
  std::istringstream words(flags == nullptr ? "" : flags);
  for (std::string word; words >> word;) {
    if (begins_with_any(word, {"@", "-XX:VMOptionsFile="}))
      throw Wrong{fmt::format("{}: {} is not read; put its -D options into the variable", variable, word)};
    if (!word.starts_with("-D")) continue;
    const std::size_t equals = std::min(word.find('='), word.size());
    std::string key = word.substr(2, equals - 2);
    if (key.starts_with(ours)) {
      key.erase(0, ours.size());
    } else if (!begins_with_any(key, {"jute.", "readonlymode.", "znode.", "java.security.auth.", "jdk.tls.",
                                      "com.sun.net.ssl."})) {
      continue;
    }
    if (key == "server.principal" || key == "server.realm") continue;  // of Java's client
    if (only_in_file(key)) {
      warnings_.push_back(fmt::format("{}: {}: ZooKeeper reads it from zoo.cfg alone", variable, key));
      continue;
    }
    places_[key] = variable;
    values_[key] = word.substr(std::min(equals + 1, word.size()));
  }
}

std::vector<std::string> ZooProperties::left(const std::string& prefix) const {
  std::vector<std::string> keys;
  for (const auto& [key, value] : values_) {
    if (key.starts_with(prefix)) keys.push_back(key);
  }
  return keys;
}

std::string ZooProperties::take(const std::string& key) {
  auto found = values_.extract(key);
  return found ? std::move(found.mapped()) : std::string();
}

std::string ZooProperties::peek(const std::string& key) const {
  return has(key) ? values_.at(key) : std::string();
}

std::string ZooProperties::host(const std::string& key) {
  const std::string text = take(key);
  return text.starts_with('[') && text.ends_with(']') ? text.substr(1, text.size() - 2) : text;
}

std::int32_t ZooProperties::number(const std::string& key, std::int32_t fallback, std::int32_t low,
                                   std::int32_t high) {
  const std::string text = take(key);
  if (text.empty()) return fallback;
  const auto value = java_integer(text, !only_in_file(key));
  if (!value && !only_in_file(key)) {
    warn(key, fmt::format("\"{}\" is no number for ZooKeeper, so {} counts", text, fallback));
    return fallback;
  }
  if (!value || *value < low || *value > high)
    fail(key, fmt::format("\"{}\" must be a whole number from {} to {}", text, low, high));
  return *value;
}

bool ZooProperties::flag(const std::string& key, bool fallback) {
  const std::string text = lower_case(take(key));
  if (text.empty()) return fallback;
  if (text == "false" || text == "no") return false;
  if (text == "true" || (text == "yes" && only_in_file(key))) return true;
  if (only_in_file(key)) fail(key, "\"" + text + "\" must be true or false");
  warn(key, "\"" + text + "\" is false for ZooKeeper, and here; only true switches it on");
  return false;
}

bool ZooProperties::demands(const std::string& key) {
  const std::string text = lower_case(take(key));
  return !text.empty() && text != "false" && text != "no";
}

std::string ZooProperties::told(const std::string& key, const std::string& why) const {
  const auto place = places_.find(key);
  return (place == places_.end() ? file_ : place->second) + ": " + key + ": " + why;
}

void ZooProperties::fail(const std::string& key, const std::string& why) const {
  throw Wrong{told(key, why)};
}

void ZooProperties::warn(const std::string& key, const std::string& why) {
  warnings_.push_back(told(key, why));
}

}  // namespace quorate::server
