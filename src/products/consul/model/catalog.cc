#include "consul/model/catalog.h"

#include <algorithm>

namespace quorate::models::consul {
namespace {

using Kind = Topic::Kind;

template <class Map>
auto* pointer_to(Map& map, std::string_view key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

template <class T>
T* indexed(const std::unordered_map<std::string_view, T*>& index, std::string_view name) {
  const auto found = index.find(name);
  return found == index.end() ? nullptr : found->second;
}

// The values of a map whose keys begin with `first`.
template <class Map>
auto all_with(const Map& map, const std::string& first) {
  typename Map::key_type from;
  std::get<0>(from) = first;
  std::vector<typename Map::mapped_type> all;
  for (auto at = map.lower_bound(from); at != map.end() && std::get<0>(at->first) == first; ++at)
    all.push_back(at->second);
  return all;
}

void note_service(const Service& service, Catalog::Changed& changed) {
  changed.push_back({Kind::service, lower(service.name)});
  changed.push_back({Kind::health, lower(service.name)});
}

std::vector<const Check*>* list_of(Host& host, const Check& check) {
  if (check.service_id.empty()) return &host.node_checks;
  Instance* instance = pointer_to(host.services, check.service_id);
  return instance == nullptr ? nullptr : &instance->checks;
}

}  // namespace

const Node& Instance::node() const { return host->node; }

const std::string& Instance::address() const {
  return service.address.empty() ? host->node.address : service.address;
}

Status Instance::status(const Names& ignored) const {
  Status worst = Status::passing;
  for (const auto* list : {&host->node_checks, &checks}) {
    for (const Check* check : *list) {
      if (check->status > worst && std::ranges::count(ignored, check->id) == 0) worst = check->status;
    }
  }
  return worst;
}

const Instance* Host::service(std::string_view id) const { return pointer_to(services, id); }
const Check* Host::check(std::string_view id) const { return pointer_to(checks, id); }

const Host* Catalog::host(std::string_view name) const { return indexed(hosts_by_name_, lower(name)); }
const Offer* Catalog::offer(std::string_view service) const {
  return indexed(offers_by_name_, lower(service));
}

const Host* Catalog::host_with_id(std::string_view id) const {
  const auto all = all_with(by_id_, lower(id));
  return all.empty() ? nullptr : all.front();
}

std::vector<const Instance*> Catalog::instances(std::string_view service) const {
  std::vector<const Instance*> all;
  if (const Offer* found = offer(service)) {
    all.reserve(found->instances.size());
    for (const auto& [key, instance] : found->instances) all.push_back(instance);
  }
  return all;
}

std::vector<const Host*> Catalog::hosts_at(std::string_view address) const {
  return all_with(by_address_, lower(address));
}

std::vector<const Instance*> Catalog::instances_at(std::string_view address) const {
  return all_with(instances_by_address_, lower(address));
}

void Catalog::set_node(std::string_view node, std::optional<Node> record, Changed& changed) {
  const auto at = hosts_.try_emplace(std::string(node)).first;
  auto& [key, host] = *at;
  changed.insert(changed.end(), {{Kind::nodes}, {Kind::catalog}, {Kind::node, key}});
  for (const auto& [id, instance] : host.services) note_service(instance.service, changed);
  if (!host.checks.empty()) changed.push_back({Kind::checks});  // they are selected by their node's metadata
  by_id_.erase({lower(host.node.id), key});
  by_address_.erase({lower(host.node.address), key});
  if (!record) {
    if (!host.services.empty()) return;
    hosts_by_name_.erase(key);
    return void(hosts_.erase(at));
  }
  hosts_by_name_.emplace(key, &host);
  host.node = std::move(*record);
  if (!host.node.id.empty()) by_id_[{lower(host.node.id), key}] = &host;
  by_address_[{lower(host.node.address), key}] = &host;
}

Offer& Catalog::offer_for(const Service& service) {
  std::string name = lower(service.name);
  if (Offer* there = indexed(offers_by_name_, name)) return *there;
  auto& [key, offer] = *offers_.try_emplace(std::move(name)).first;
  offers_by_name_.emplace(key, &offer);
  return offer;
}

// The list of services changes only with the first and the last instance that has a name or a tag.
void Catalog::count(Offer& offer, const Service& service, int step, Changed& changed) {
  const auto crosses = [&](std::size_t& count) {
    step > 0 ? ++count : --count;
    if (count == (step > 0 ? 1U : 0U)) changed.push_back({Kind::services});
    return count == 0;
  };
  Offer::Spelling& spelling = offer.spellings[service.name];
  for (const std::string& tag : service.tags) {
    if (crosses(spelling.tags[tag])) spelling.tags.erase(tag);
  }
  if (crosses(spelling.instances)) offer.spellings.erase(service.name);
  note_service(service, changed);
  if (!offer.spellings.empty()) return;
  offers_by_name_.erase(lower(service.name));
  offers_.erase(lower(service.name));
}

void Catalog::set_service(std::string_view node, std::string_view id, std::optional<Service> record,
                          Changed& changed) {
  const auto on = hosts_by_name_.find(node);
  if (on == hosts_by_name_.end()) return;
  const std::string_view host_key = on->first;
  Host& host = *on->second;
  changed.push_back({Kind::catalog});
  changed.push_back({Kind::node, std::string(host_key)});
  const auto [at, fresh] = host.services.try_emplace(std::string(id));
  auto& [key, instance] = *at;
  Service& service = instance.service;
  if (!instance.checks.empty()) changed.push_back({Kind::checks});  // they show its name and its tags
  if (!fresh && record && record->name == service.name && record->tags == service.tags &&
      record->address == service.address) {  // it stays where it is in every index
    service = std::move(*record);
    return note_service(service, changed);
  }
  Offer* offer = record ? &offer_for(*record) : nullptr;
  if (record) count(*offer, *record, +1, changed);  // first, so that what stays never counts as gone
  if (!fresh) {
    --instance_count_;
    Offer& before = offer_for(service);
    before.instances.erase({host_key, key});
    instances_by_address_.erase({lower(service.address), host_key, key});
    count(before, service, -1, changed);
  }
  if (!record) return void(host.services.erase(at));
  ++instance_count_;
  instance.host = &host;
  service = std::move(*record);
  offer->instances[{host_key, key}] = &instance;
  if (!service.address.empty()) instances_by_address_[{lower(service.address), host_key, key}] = &instance;
}

void Catalog::note(std::string_view node, const Host& host, const Check& check, Changed& changed) {
  changed.push_back({Kind::checks});
  changed.push_back({Kind::node, std::string(node)});
  changed.push_back({Kind::check, std::string(node) + '\0' + check.id});
  if (check.service_id.empty()) {
    for (const auto& [id, each] : host.services) changed.push_back({Kind::health, lower(each.service.name)});
  } else if (const Instance* instance = host.service(check.service_id)) {
    changed.push_back({Kind::health, lower(instance->service.name)});
  }
}

void Catalog::set_check(std::string_view node, std::string_view id, std::optional<Check> record,
                        Changed& changed) {
  Host* host = indexed(hosts_by_name_, node);
  if (host == nullptr) return;
  const auto [at, fresh] = host->checks.try_emplace(std::string(id));
  Check& check = at->second;
  if (!fresh && record && record->index == check.index && record->service_id == check.service_id) {
    check = std::move(*record);  // only its held output differs, or this command has told of it already
    return;
  }
  if (!fresh) {
    note(node, *host, check, changed);
    if (auto* list = list_of(*host, check)) std::erase(*list, &check);
  }
  if (!record) return void(host->checks.erase(at));
  check = std::move(*record);
  note(node, *host, check, changed);
  if (auto* list = list_of(*host, check))
    list->insert(std::ranges::lower_bound(*list, check.id, {}, &Check::id), &check);
}

void Catalog::clear() {
  instances_by_address_.clear();
  by_address_.clear();
  by_id_.clear();
  offers_by_name_.clear();
  hosts_by_name_.clear();
  offers_.clear();
  hosts_.clear();
  instance_count_ = 0;
}

}  // namespace quorate::models::consul
