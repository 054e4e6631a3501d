#include "consul/api/rules.h"

#include <algorithm>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "consul/api/files/hcl.h"
#include "consul/api/request.h"

namespace quorate::api::consul {
namespace {

struct RuleKind {
  std::string_view word;
  bool named;
  std::optional<model::Resource> resource;
};
constexpr RuleKind rule_kinds[] = {
    {"acl", false, model::Resource::acl},
    {"operator", false, model::Resource::operator_},
    {"keyring", false, {}},
    {"mesh", false, {}},
    {"peering", false, {}},
    {"agent", true, model::Resource::agent},
    {"key", true, model::Resource::key},
    {"node", true, model::Resource::node},
    {"query", true, model::Resource::query},
    {"service", true, model::Resource::service},
    {"session", true, model::Resource::session},
    {"event", true, {}},
};

[[noreturn]] void bad_rules(const std::string& why) { fail(500, "Failed to parse ACL rules: " + why); }

model::Access access_in(const boost::json::value& value, std::string_view word) {
  const std::string_view text = value.is_string() ? std::string_view(value.get_string()) : "";
  if (text == "read") return model::Access::read;
  if (text == "write") return model::Access::write;
  if (text == "deny") return model::Access::deny;
  if (text == "list" && word == "key") return model::Access::list;
  bad_rules(fmt::format(R"(Invalid {} policy: it must be "read", "write" or "deny")", word));
}

// The members of a block, or of each in a list of blocks.
template <class Visit>
void each_member(const boost::json::value& value, std::string_view word, const Visit& visit) {
  if (const auto* list = value.if_array()) {
    for (const auto& each : *list) each_member(each, word, visit);
    return;
  }
  if (!value.is_object())
    bad_rules(fmt::format(R"({0} must be a block, as in {0} "name" {{ policy = "read" }})", word));
  for (const auto& member : value.get_object()) visit(std::string_view(member.key()), member.value());
}

void add_rules(std::string_view key, const boost::json::value& value, std::vector<model::Rule>& rules) {
  constexpr std::string_view suffix = "_prefix";
  const bool prefix = key.ends_with(suffix);
  const std::string_view word = key.substr(0, key.size() - (prefix ? suffix.size() : 0));
  const RuleKind* kind = std::ranges::find(rule_kinds, word, &RuleKind::word);
  if (kind == std::end(rule_kinds) || (prefix && !kind->named))
    bad_rules(fmt::format("there are no rules for \"{}\"", key));
  const auto add = [&](std::string_view name, const boost::json::value& policy) {
    const model::Access access = access_in(policy, word);
    if (kind->resource) rules.push_back({*kind->resource, std::string(name), prefix, access});
  };
  if (!kind->named) return add("", value);
  each_member(value, key, [&](std::string_view name, const boost::json::value& block) {
    bool has_policy = false;
    each_member(block, key, [&](std::string_view field, const boost::json::value& policy) {
      if (field == "intentions" && word == "service") return void(access_in(policy, field));
      if (field != "policy")
        bad_rules(fmt::format(R"({} "{}" has the unknown field "{}")", key, name, field));
      has_policy = true;
      add(name, policy);
    });
    if (!has_policy) bad_rules(fmt::format(R"({} "{}" has no policy)", key, name));
  });
}

}  // namespace

std::vector<model::Rule> parse_rules(std::string_view text) {
  boost::json::value all;
  if (const auto first = text.find_first_not_of(" \t\r\n"); first != text.npos && text[first] == '{') {
    boost::json::error_code error;
    all = boost::json::parse(text, error);
    if (error) bad_rules("they are no JSON: " + error.message());
  } else {
    auto parsed = files::parse_hcl(text);
    if (!parsed) bad_rules("line " + parsed.error());
    all = std::move(*parsed);
  }
  std::vector<model::Rule> rules;
  for (const auto& member : all.get_object()) add_rules(member.key(), member.value(), rules);
  return rules;
}

}  // namespace quorate::api::consul
