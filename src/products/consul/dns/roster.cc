#include "consul/dns/roster.h"

#include <algorithm>
#include <unordered_set>

#include "consul/model/prepared.h"

namespace quorate::api::dns {
namespace {

namespace catalog = models::consul;

std::optional<Target> target_of(const catalog::Instance& instance, const Zone& zone,
                                const catalog::Names& ignored) {
  const catalog::Service& service = instance.service;
  Target target{address_bytes(instance.address()), "", nullptr};
  std::optional<Name> name;
  if (target.address.empty()) {
    name = name_of(instance.address());
  } else {
    if (service.address.empty()) name = zone.name(instance.node().name, "node");
    if (!name) name = zone.name_of_address(target.address);
  }
  if (!name) return std::nullopt;
  const bool passes = instance.status(ignored) == catalog::Status::passing;
  append16(target.srv, 1);
  append16(target.srv, std::min(passes ? service.weights.passing : service.weights.warning, 0xffffU));
  append16(target.srv, service.port);
  target.srv += *name;
  return target;
}

}  // namespace

std::uint32_t ttl_seconds(Duration ttl) {
  return static_cast<std::uint32_t>(std::clamp<Duration::rep>(ttl / 1s, 0, INT32_MAX));  // RFC 2181 §8
}

// RFC 1464
std::vector<std::string> texts_of(const catalog::Node& node) {
  std::vector<std::string> texts;
  for (const auto& [key, value] : node.meta)
    texts.push_back(txt_data(catalog::lower(key).starts_with("rfc1035-") ? value : key + "=" + value));
  return texts;
}

std::uint32_t Pool::draw(std::size_t i, Rng& rng) {
  const std::size_t end = i < near ? near : targets.size();
  std::swap(targets[i], targets[i + rng.below(end - i)]);
  return targets[i];
}

std::shared_ptr<Roster> Rosters::roster_of(const std::vector<const catalog::Instance*>& instances,
                                           std::string_view near, const catalog::Names& ignored) const {
  auto roster = std::make_shared<Roster>();
  std::unordered_set<std::string> addresses;
  std::unordered_set<std::string> places;
  std::unordered_map<const catalog::Node*, std::shared_ptr<const Labelled>> nodes;
  for (const auto* instance : instances) {
    auto target = target_of(*instance, zone_, ignored);
    if (!target || !places.insert(target->srv.substr(4)).second) continue;
    const catalog::Node& node = instance->node();
    auto& labelled = nodes[&node];
    if (!labelled && !node.meta.empty()) {
      if (auto name = zone_.name(node.name, "node"))
        labelled = std::make_shared<Labelled>(Labelled{std::move(*name), texts_of(node)});
    }
    target->labelled = labelled;
    const auto enter = [&](Pool& pool) {
      pool.targets.push_back(static_cast<std::uint32_t>(roster->targets.size()));
      if (catalog::same_name(node.name, near)) ++pool.near;
    };
    enter(roster->srv);
    if (target->address.empty()) {
      enter(roster->aliases);
    } else if (addresses.insert(target->address).second) {
      enter(roster->addresses);
      enter(target->address.size() == 4 ? roster->v4 : roster->v6);
    }
    roster->targets.push_back(std::move(*target));
  }
  return roster->targets.empty() ? nullptr : roster;
}

// The name itself, or else the longest prefix.
Duration Rosters::ttl_of(const std::string& service) const {
  std::pair<std::size_t, Duration> best{};
  for (const auto& [written, ttl] : settings_.service_ttl) {
    const std::string pattern = catalog::lower(written);
    if (pattern == service) return ttl;
    if (pattern.ends_with('*') &&
        service.starts_with(std::string_view(pattern).substr(0, pattern.size() - 1)))
      best = std::max(best, {pattern.size(), ttl});
  }
  return best.second;
}

Rosters::Kept Rosters::make(const Meaning& meaning, const catalog::Authorizer& rights,
                            std::string_view agent) const {
  Kept made{{catalog::Topic::Kind::health, meaning.subject}, 0, nullptr};
  std::optional<Duration> ttl;
  if (meaning.kind == Meaning::Kind::service) {
    auto instances = model_.catalog().instances(meaning.subject);
    const auto worst = settings_.only_passing ? catalog::Status::passing : catalog::Status::warning;
    std::erase_if(instances, [&](const catalog::Instance* each) {
      return each->status() > worst || (!meaning.tag.empty() && !each->service.has_tag(meaning.tag)) ||
             !rights.sees(each->node(), each->service);
    });
    made.roster = roster_of(instances, "", {});
  } else {
    const catalog::Asker asker{agent, settings_.datacenter, settings_.caller};
    if (const auto query = catalog::resolve(model_, meaning.subject, asker)) {
      made.topic.name = catalog::lower(query->service);
      auto instances = catalog::execute(model_, *query, asker);
      const std::string_view near = query->near == "_agent" ? agent : query->near;
      std::ranges::partition(instances,
                             [&](const auto* each) { return catalog::same_name(each->node().name, near); });
      made.roster = roster_of(instances, near, query->ignore_check_ids);
      if (!query->dns_ttl_text.empty()) ttl = query->dns_ttl;
    }
  }
  if (made.roster) made.roster->ttl = ttl_seconds(ttl ? *ttl : ttl_of(made.topic.name));
  made.index = index_of(meaning, made.topic);
  return made;
}

// Indexes never fall, so their sum rises when one of them does.
std::uint64_t Rosters::index_of(const Meaning& meaning, const catalog::Topic& topic) const {
  return model_.index(topic) + (settings_.caller ? model_.index({catalog::Topic::Kind::acl}) : 0) +
         (meaning.kind == Meaning::Kind::query ? model_.index({catalog::Topic::Kind::queries}) : 0);
}

std::shared_ptr<Roster> Rosters::find(const Meaning& meaning, const catalog::Authorizer& rights,
                                      std::string_view agent) {
  if (meaning.kind == Meaning::Kind::service && model_.catalog().offer(meaning.subject) == nullptr)
    return nullptr;
  // Clients choose the names, so what is kept needs a bound.
  if (weight_ > 4 * model_.catalog().instance_count() + 4096) {
    kept_.clear();
    weight_ = 0;
  }
  std::string key{static_cast<char>(meaning.kind), static_cast<char>(meaning.tag.size())};
  key.append(meaning.tag);
  if (meaning.kind == Meaning::Kind::query) key.append(agent).push_back('\0');  // it may put that node first
  const auto [place, fresh] = kept_.try_emplace(key.append(meaning.subject));
  Kept& kept = place->second;
  if (!fresh && kept.index == index_of(meaning, kept.topic)) return kept.roster;
  const auto weight = [&] { return 1 + (kept.roster ? kept.roster->targets.size() : 0); };
  if (!fresh) weight_ -= weight();
  kept = make(meaning, rights, agent);
  weight_ += weight();
  return kept.roster;
}

}  // namespace quorate::api::dns
