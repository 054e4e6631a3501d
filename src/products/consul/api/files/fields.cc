#include "consul/api/files/fields.h"

#include <algorithm>
#include <cctype>
#include <span>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace quorate::api::files {
namespace {

namespace json = boost::json;

enum class Type { text, duration, number, flag, texts, labels, headers, weights, addresses, checks, other };

struct Field {
  std::string_view name;
  Type type;
  std::string_view alias = {};  // folded
};
using Fields = std::span<const Field>;

// Connect, scripts and the like are passed on. The API refuses them, and says what to do.
constexpr Field kService[] = {{"ID", Type::text},
                              {"Name", Type::text},
                              {"Tags", Type::texts},
                              {"Address", Type::text},
                              {"Port", Type::number},
                              {"SocketPath", Type::text},
                              {"TaggedAddresses", Type::addresses},
                              {"Meta", Type::labels},
                              {"Weights", Type::weights},
                              {"EnableTagOverride", Type::flag},
                              {"Checks", Type::checks, "check"},
                              {"Token", Type::text},
                              {"Kind", Type::text},
                              {"Connect", Type::other},
                              {"Proxy", Type::other},
                              {"Locality", Type::other},
                              {"Namespace", Type::text},
                              {"Partition", Type::text}};
constexpr Field kCheck[] = {{"ID", Type::text, "checkid"},
                            {"Name", Type::text},
                            {"Notes", Type::text},
                            {"ServiceID", Type::text},
                            {"Token", Type::text},
                            {"Status", Type::text},
                            {"HTTP", Type::text},
                            {"Header", Type::headers},
                            {"Method", Type::text},
                            {"Body", Type::text},
                            {"DisableRedirects", Type::flag},
                            {"OutputMaxSize", Type::number},
                            {"TCP", Type::text},
                            {"TCPUseTLS", Type::flag},
                            {"GRPC", Type::text},
                            {"GRPCUseTLS", Type::flag},
                            {"TLSServerName", Type::text},
                            {"TLSSkipVerify", Type::flag},
                            {"Interval", Type::duration},
                            {"Timeout", Type::duration},
                            {"TTL", Type::duration},
                            {"DeregisterCriticalServiceAfter", Type::duration},
                            {"SuccessBeforePassing", Type::number},
                            {"FailuresBeforeWarning", Type::number},
                            {"FailuresBeforeCritical", Type::number},
                            {"Args", Type::texts, "scriptargs"},
                            {"Shell", Type::text},
                            {"DockerContainerID", Type::text},
                            {"AliasNode", Type::text},
                            {"AliasService", Type::text},
                            {"UDP", Type::text},
                            {"H2PING", Type::text},
                            {"H2PingUseTLS", Type::flag},
                            {"OSService", Type::text}};
constexpr Field kWeights[] = {{"Passing", Type::number}, {"Warning", Type::number}};
constexpr Field kAddress[] = {{"Address", Type::text}, {"Port", Type::number}};

void require(bool holds, const std::string& where, const char* what) {
  if (!holds) throw BadField{where + " must be " + what};
}

// HCL lets a map be written in several blocks.
json::object merged(const json::value& value, const std::string& where) {
  json::object all;
  for (const auto* block : blocks(value, where)) {
    for (const auto& [key, member] : *block) {
      if (!all.emplace(key, member).second) throw BadField{where + " has " + shown(key) + " twice"};
    }
  }
  return all;
}

json::object translate(const json::object& block, Fields fields, const std::string& where);
json::value convert(const json::value& value, Type type, const std::string& where);

template <class Convert>
json::object map_of(const json::value& value, const std::string& where, Convert convert_one) {
  json::object map = merged(value, where);
  for (auto& member : map) member.value() = convert_one(member.value(), where + "." + shown(member.key()));
  return map;
}

json::array checks_of(const json::value& value, const std::string& where) {
  json::array checks;
  for (const auto* block : blocks(value, where)) {
    if (block->empty()) continue;
    json::object check = check_body(*block, where);
    if (check.contains("ID")) {
      json::value id = check["ID"];
      check.erase("ID");
      check["CheckID"] = std::move(id);
    }
    checks.push_back(std::move(check));
  }
  return checks;
}

json::value convert(const json::value& value, Type type, const std::string& where) {
  const auto is_text = [](const json::value& each) { return each.is_string(); };
  const auto as = [](Type inner) {
    return [inner](const json::value& each, const std::string& at) { return convert(each, inner, at); };
  };
  switch (type) {
    case Type::text: require(value.is_string(), where, "one text in quotes"); return value;
    case Type::duration:
      require(value.is_string(), where, R"(one duration in quotes, such as "10s")");
      return value;
    case Type::number: require(value.is_int64(), where, "one whole number, without quotes"); return value;
    case Type::flag: require(value.is_bool(), where, "true or false, without quotes"); return value;
    case Type::texts:
      require(value.is_array() && std::ranges::all_of(value.get_array(), is_text), where,
              R"(a list of texts, such as ["a", "b"])");
      return value;
    case Type::labels: return map_of(value, where, as(Type::text));
    case Type::headers: return map_of(value, where, as(Type::texts));
    case Type::weights: return translate(merged(value, where), kWeights, where);
    case Type::addresses:
      return map_of(value, where, [](const json::value& each, const std::string& at) {
        return translate(merged(each, at), kAddress, at);
      });
    case Type::checks: return checks_of(value, where);
    case Type::other: break;
  }
  return merged(value, where);
}

json::object translate(const json::object& block, Fields fields, const std::string& where) {
  json::object body;
  for (const auto& [key, value] : block) {
    const std::string name = folded(key);
    const auto field = std::ranges::find_if(fields, [&](const Field& each) {
      return folded(each.name) == name || (!name.empty() && each.alias == name);
    });
    if (field == fields.end()) throw BadField{where + " has the unknown field " + shown(key)};
    if (value.is_null()) continue;
    json::value converted = convert(value, field->type, where + "." + shown(key));
    json::value& place = body[field->name];
    if (place.is_null()) {
      place = std::move(converted);
      continue;
    }
    if (field->type != Type::checks) throw BadField{where + " has " + shown(key) + " twice"};
    // Checks are numbered in their order, and Consul counts `check` behind `checks`.
    auto& all = place.get_array();
    const auto& more = converted.get_array();
    all.insert(name == "check" ? all.end() : all.begin(), more.begin(), more.end());
  }
  return body;
}

}  // namespace

std::string shown(std::string_view text) {
  const bool plain = !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
  return plain ? std::string(text) : json::serialize(json::string(text));
}

std::string folded(std::string_view key) {
  std::string name;
  for (const char c : key) {
    if (c != '_') name += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  return name;
}

std::vector<const json::object*> blocks(const json::value& value, const std::string& where) {
  if (value.is_object()) return {&value.get_object()};
  if (value.is_null()) return {};
  require(value.is_array(), where, "a block in { }");
  std::vector<const json::object*> all;
  for (const auto& each : value.get_array()) {
    require(each.is_object(), where, "a block in { }, or a list of blocks");
    all.push_back(&each.get_object());
  }
  return all;
}

json::object service_body(const json::object& block, const std::string& where) {
  return translate(block, kService, where);
}

json::object check_body(const json::object& block, const std::string& where) {
  return translate(block, kCheck, where);
}

}  // namespace quorate::api::files
