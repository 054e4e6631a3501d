#include "consul/model/prepared.h"

#include <algorithm>
#include <charconv>

#include "consul/model/pattern.h"

namespace quorate::models::consul {
namespace {

class Filling {
 public:
  Filling(const Query& query, std::string_view name) : prefix_(query.name), name_(name) {
    if (query.regexp.empty()) return;
    const Pattern pattern(query.regexp);
    if (!pattern.error().empty()) error = "Bad Regexp: " + pattern.error();
    groups_ = pattern.search(name).value_or(Names());
  }

  void fill(Query& query) {
    fill(query.service);
    fill(query.near);
    for (Names* names : {&query.tags, &query.ignore_check_ids}) {
      for (std::string& name : *names) fill(name);
    }
    for (Meta* meta : {&query.node_meta, &query.service_meta}) {
      for (auto& [key, value] : *meta) fill(value);
    }
    if (query.remove_empty_tags) std::erase(query.tags, "");
  }

  std::string error;

 private:
  void fill(std::string& text) {
    for (std::size_t at = 0; (at = text.find("${", at)) != std::string::npos;) {
      const std::size_t end = text.find('}', at);
      if (end == std::string::npos) return void(error = "Bad format '" + text + "': a '}' is missing");
      std::string variable = text.substr(at + 2, end - at - 2);
      std::erase(variable, ' ');
      const std::string value = value_of(variable);
      text.replace(at, end + 1 - at, value);
      at += value.size();
    }
  }

  std::string value_of(std::string_view variable) {
    if (variable == "name.full") return name_;
    if (variable == "name.prefix") return prefix_;
    if (variable == "name.suffix") return name_.substr(std::min(prefix_.size(), name_.size()));
    if (variable == "agent.segment") return {};
    if (constexpr std::string_view match = "match("; variable.starts_with(match)) {
      std::size_t group = 0;
      const auto [end, wrong] = std::from_chars(variable.begin() + match.size(), variable.end(), group);
      if (wrong == std::errc() && std::string_view(end, variable.end()) == ")")
        return group < groups_.size() ? groups_[group] : "";
    }
    error = "Bad format '${" + std::string(variable) +
            "}': known are name.full, name.prefix, name.suffix, match(N) and agent.segment";
    return {};
  }

  std::string prefix_;
  std::string name_;
  Names groups_;
};

bool selects(const Query& query, const Instance& instance) {
  const Status worst = query.only_passing ? Status::passing : Status::warning;
  const auto fits = [&instance](std::string_view tag) {
    return tag.starts_with('!') ? !instance.service.has_tag(tag.substr(1)) : instance.service.has_tag(tag);
  };
  return instance.status(query.ignore_check_ids) <= worst && std::ranges::all_of(query.tags, fits) &&
         holds(instance.node().meta, query.node_meta) && holds(instance.service.meta, query.service_meta);
}

}  // namespace

std::optional<Query> resolve(const ConsulModel& model, std::string_view name, const Asker&) {
  const Directory& directory = model.directory();
  const std::string wanted = lower(name);
  if (const Query* query = find(directory.queries, wanted))  // a template needs a name to be filled in
    return query->is_template ? std::nullopt : std::optional(*query);
  for (std::size_t length = wanted.size() + 1; length-- != 0;) {
    const std::string* id = find(directory.query_names, std::string_view(wanted).substr(0, length));
    if (id == nullptr) continue;
    Query query = directory.queries.at(*id);
    if (query.is_template) Filling(query, name).fill(query);
    if (query.is_template || length == wanted.size()) return query;
  }
  return std::nullopt;
}

std::vector<const Instance*> execute(const ConsulModel& model, const Query& query, const Asker& asker) {
  std::optional<Caller> caller = asker.caller;
  if (caller && !query.token.empty()) caller->secret = query.token;
  const auto may = model.authorizer(caller);
  if (!may) return {};
  auto instances = model.catalog().instances(query.service);
  std::erase_if(instances, [&](const Instance* each) {
    return !selects(query, *each) || !may->sees(each->node(), each->service);
  });
  return instances;
}

void put_first(std::vector<const Instance*>& instances, std::string_view near, const Asker& asker) {
  if (near == "_agent") near = asker.node;
  std::ranges::stable_partition(instances,
                                [near](const Instance* each) { return same_name(each->node().name, near); });
}

std::string template_error(const Query& query) {
  Query copy = query;
  Filling filling(query, query.name);
  filling.fill(copy);
  return filling.error;
}

}  // namespace quorate::models::consul
