#include "consul/model/authorizer.h"

#include <algorithm>

namespace quorate::models::consul {

std::shared_ptr<const Authorizer> Authorizer::everything() {
  static const auto all = [] {
    auto made = std::make_shared<Authorizer>(true);
    made->add({.resource = Resource::acl, .access = Access::write});
    return made;
  }();
  return all;
}

void Authorizer::add(const Rule& rule) {
  OfResource& rules = rules_[rule.resource];
  Access& access =
      (rule.prefix ? rules.prefixes : rules.exact).try_emplace(rule.name, rule.access).first->second;
  access = std::max(access, rule.access);
}

Access Authorizer::access(Resource resource, std::string_view name, bool exact_too) const {
  if (const auto of = rules_.find(resource); of != rules_.end()) {
    const auto& [exact, prefixes] = of->second;
    if (const auto rule = exact.find(name); exact_too && rule != exact.end()) return rule->second;
    // The last rule that is not behind the name is its longest prefix, or tells how long that can be.
    for (auto rule = prefixes.upper_bound(name); rule != prefixes.begin();
         rule = prefixes.upper_bound(name)) {
      --rule;
      if (name.starts_with(rule->first)) return rule->second;
      name = std::string_view(name.begin(), std::ranges::mismatch(name, rule->first).in1);
    }
  }
  // No default gives the right to ACLs.
  return default_allow_ && resource != Resource::acl ? Access::write : Access::deny;
}

bool Authorizer::reads(Resource resource, std::string_view name) const {
  return access(resource, name) < Access::deny;
}

bool Authorizer::writes(Resource resource, std::string_view name) const {
  return access(resource, name) == Access::write;
}

bool Authorizer::writes_all_keys(std::string_view prefix) const {
  if (access(Resource::key, prefix, false) != Access::write) return false;
  const auto of = rules_.find(Resource::key);
  if (of == rules_.end()) return true;
  for (const Rules* rules : {&of->second.exact, &of->second.prefixes}) {
    for (auto rule = rules->lower_bound(prefix); rule != rules->end() && rule->first.starts_with(prefix);
         ++rule) {
      if (rule->second != Access::write) return false;
    }
  }
  return true;
}

}  // namespace quorate::models::consul
