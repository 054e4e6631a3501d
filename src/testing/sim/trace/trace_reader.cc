#include "sim/trace/trace_reader.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "observatory/brief.h"
#include "sim/trace/readable.h"

namespace quorate::sim {
namespace {

namespace json = boost::json;

std::string words(const json::value& value) {
  return value.is_string() ? readable(value.as_string()) : brief(json::serialize(value), readable);
}

std::string text_of(const json::object& line, std::string_view name) {
  const auto* value = line.if_contains(name);
  if (value == nullptr) return {};
  return value->is_string() ? std::string(value->as_string()) : words(*value);
}

// Hosts write to each other, too: what they say begins with its name.
std::string message(const json::object& line) {
  const std::string frame = text_of(line, "frame");
  return (frame.empty() || frame == "protocol" ? "" : frame + " ") + words(line.at("message"));
}

// "client 3 put x = 17 outcome unknown [12, )", without what only the judges need.
std::string operation(const json::object& line) {
  std::string text = text_of(line, "operation");
  const bool asked = line.at("event").as_string() == "invoke";
  text.resize(std::min(text.rfind(" ["), text.size()));
  if (const auto open = text.rfind(" outcome unknown"); asked && open != std::string::npos) text.resize(open);
  return text;
}

std::string said(const json::object& line, std::string_view event) {
  if (event == "send" || event == "deliver") return message(line);
  if (event == "invoke" || event == "return") return operation(line);
  if (event == "failure") return text_of(line, "property") + ": " + text_of(line, "what");
  if (event == "membership") return "members " + text_of(line, "members");
  if (event == "generation") return "goes on under " + text_of(line, "protocol");
  if (event == "refused") return "refuses to start: " + text_of(line, "reason");
  if (event == "down") return text_of(line, "reason");
  return text_of(line, "what");
}

}  // namespace

bool read_trace(std::string_view text, const std::function<void(const TraceLine&)>& tell) try {
  const json::value all = json::parse(text);
  for (const auto& each : all.as_array()) {
    const json::object& fields = each.as_object();
    const std::string_view event = fields.at("event").as_string();
    const auto* node = fields.if_contains("node");
    tell({.at = Moment(fields.at("t").to_number<std::int64_t>()),
          .event = event,
          .node = node == nullptr ? NodeId() : NodeId(node->to_number<std::uint64_t>()),
          .says = said(fields, event),
          .fields = &fields});
  }
  return true;
} catch (const std::exception&) {  // no JSON, or a field is missing or of another kind
  return false;
}

}  // namespace quorate::sim
