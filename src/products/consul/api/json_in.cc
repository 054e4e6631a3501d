#include "consul/api/json_in.h"

#include <algorithm>

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "consul/api/text.h"

namespace quorate::api::consul {
namespace {

namespace json = boost::json;

const json::value no_value;

// Each field of a request is compared with dozens of names, which is too often for std::tolower.
bool is_field(std::string_view written, std::string_view name) {
  const auto folded = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  if (written.size() < name.size()) return false;
  std::size_t matched = 0;
  for (const char c : written) {
    if (c == '_') continue;
    if (matched == name.size() || folded(c) != folded(name[matched++])) return false;
  }
  return matched == name.size();
}

bool is_blank(const json::value& value) {
  if (const auto* object = value.if_object())
    return std::ranges::all_of(*object, [](const auto& member) { return is_blank(member.value()); });
  if (const auto* list = value.if_array()) return list->empty();
  if (const auto* text = value.if_string()) return text->empty();
  if (const auto* flag = value.if_bool()) return !*flag;
  return value.is_null() || (value.is_int64() && value.get_int64() == 0);
}

}  // namespace

json::value parse_body(std::string_view body) {
  if (body.starts_with("\xef\xbb\xbf")) body.remove_prefix(3);
  if (body.find_first_not_of(" \t\r\n") == body.npos) fail(400, "Request decode failed: the body is empty");
  json::parse_options options;
  options.allow_invalid_utf8 = true;
  json::error_code error;
  json::value value =
      json::parse(body, error, json::make_shared_resource<json::monotonic_resource>(2048), options);
  if (error) fail(400, "Request decode failed: the body is no JSON: " + error.message());
  return value;
}

Fields::Fields(const json::value& object, std::string name)
    : object_(object.if_object()), name_(std::move(name)) {
  if (object_ == nullptr && !object.is_null())
    fail(400, fmt::format("Request decode failed: {} must be an object", name_.empty() ? "the body" : name_));
  if (!name_.empty()) name_ += '.';
}

void Fields::wrong(std::string_view name, std::string_view expected) const {
  fail(400, fmt::format("Request decode failed: {}{} must be {}", name_, name, expected));
}

bool Fields::blank() const {
  return object_ == nullptr ||
         std::ranges::all_of(*object_, [](const auto& each) { return is_blank(each.value()); });
}

const json::value* Fields::find(std::string_view name) {
  if (object_ == nullptr) return nullptr;
  const json::value* last = nullptr;
  for (const auto& member : *object_) {
    if (!is_field(member.key(), name)) continue;
    asked_.push_back(&member.value());
    if (!member.value().is_null()) last = &member.value();
  }
  return last;
}

std::string Fields::text(std::string_view name) {
  const json::value* value = find(name);
  if (value != nullptr && !value->is_string()) wrong(name, "a string");
  return value == nullptr ? "" : std::string(value->get_string());
}

bool Fields::flag(std::string_view name) {
  const json::value* value = find(name);
  if (value != nullptr && !value->is_bool()) wrong(name, "true or false");
  return value != nullptr && value->get_bool();
}

std::uint64_t Fields::number(std::string_view name, std::uint64_t most) {
  const json::value* value = find(name);
  if (value == nullptr) return 0;
  json::error_code error;
  const auto number = value->to_number<std::uint64_t>(error);
  if (error || number > most) wrong(name, fmt::format("a whole number from 0 to {}", most));
  return number;
}

Duration Fields::duration(std::string_view name) {
  const json::value* value = find(name);
  if (value == nullptr || is_blank(*value)) return {};
  if (value->is_number()) return Duration(number(name, INT64_MAX / 4));
  const auto length = value->is_string() ? duration_in(value->get_string()) : std::nullopt;
  if (!length) wrong(name, "a duration, such as \"10s\"");
  return *length;
}

model::Names Fields::texts_in(const json::value& list, std::string_view name) const {
  model::Names texts;
  if (list.is_null()) return texts;
  if (!list.is_array()) wrong(name, "a list of strings");
  for (const json::value& each : list.get_array()) {
    if (!each.is_string() && !each.is_null()) wrong(name, "a list of strings");
    texts.emplace_back(each.is_null() ? std::string_view() : std::string_view(each.get_string()));
  }
  return texts;
}

model::Names Fields::texts(std::string_view name) {
  const json::value* value = find(name);
  return texts_in(value == nullptr ? no_value : *value, name);
}

std::vector<std::pair<std::string, const json::value*>> Fields::members(std::string_view name) {
  std::vector<std::pair<std::string, const json::value*>> all;
  if (const Fields inner = object(name); inner.object_ != nullptr) {
    for (const auto& member : *inner.object_) all.emplace_back(member.key(), &member.value());
  }
  return all;
}

model::Meta Fields::meta(std::string_view name) {
  model::Meta meta;
  for (const auto& [key, value] : members(name)) {
    if (!value->is_string() && !value->is_null()) wrong(name, "an object of strings");
    meta[key] = value->is_null() ? std::string_view() : std::string_view(value->get_string());
  }
  return meta;
}

Fields Fields::object(std::string_view name) {
  const json::value* value = find(name);
  return {value == nullptr ? no_value : *value, name_ + std::string(name)};
}

std::vector<Fields> Fields::objects(std::string_view name) {
  std::vector<Fields> all;
  const json::value* value = find(name);
  if (value == nullptr) return all;
  if (!value->is_array()) wrong(name, "a list");
  for (const json::value& each : value->get_array()) all.emplace_back(each, name_ + std::string(name));
  return all;
}

void Fields::pass_over(std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) (void)find(name);
}

void Fields::refuse(std::initializer_list<std::string_view> names, std::string_view why) {
  for (const std::string_view name : names) {
    if (const json::value* value = find(name); value != nullptr && !is_blank(*value))
      fail(400, fmt::format("The field {}{} is refused: {}", name_, name, why));
  }
}

void Fields::refuse_tenants() {
  for (const std::string_view name : {"Namespace", "Partition"}) {
    if (text(name) != "default") refuse({name}, "Quorate has no namespaces and no partitions");
  }
}

void Fields::finish() const {
  if (object_ == nullptr) return;
  for (const auto& member : *object_) {
    if (std::ranges::count(asked_, &member.value()) == 0 && !is_blank(member.value()))
      fail(400,
           fmt::format("Request decode failed: json: unknown field \"{}\"", std::string_view(member.key())));
  }
}

}  // namespace quorate::api::consul
