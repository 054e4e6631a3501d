#include "consul/xds/assignment.h"

#include <algorithm>
#include <set>

#include <boost/asio/ip/address.hpp>

#include "consul/xds/messages.h"

namespace quorate::api::xds {
namespace {

namespace catalog = models::consul;

std::string_view last_label(std::string_view name) { return name.substr(name.rfind('.') + 1); }

// Envoy and gRPC refuse all endpoints if one has a host name or the weight 0, or is there twice. Critical
// instances are left out and not marked, since Envoy calls unhealthy ones when few are healthy.
std::vector<Endpoint> endpoints_of(const catalog::Catalog& all, std::string_view name,
                                   const catalog::Authorizer& rights) {
  const bool tagged = name.contains('.') && all.offer(name) == nullptr;
  std::vector<Endpoint> endpoints;
  std::set<std::pair<boost::asio::ip::address, std::uint16_t>> seen;
  for (const auto* instance : all.instances(tagged ? last_label(name) : name)) {
    const catalog::Service& service = instance->service;
    const auto status = instance->status();
    const auto weight =
        status == catalog::Status::passing ? service.weights.passing : service.weights.warning;
    if (status == catalog::Status::critical || weight == 0 || service.port == 0) continue;
    if (tagged && !service.has_tag(name.substr(0, name.rfind('.')))) continue;
    if (!rights.sees(instance->node(), service) || instance->address().contains('%')) continue;
    boost::system::error_code host_name;
    auto address = boost::asio::ip::make_address(instance->address(), host_name);
    if (address.is_v6() && address.to_v6().is_v4_mapped())
      address = make_address_v4(boost::asio::ip::v4_mapped, address.to_v6());
    if (!host_name && seen.emplace(address, service.port).second)
      endpoints.push_back({address.to_string(), service.port, std::min(weight, 0xffffU)});
  }
  return endpoints;
}

}  // namespace

Assignment::Assignment(catalog::ConsulModel& model, std::string name, Caller caller)
    : model_(model), name_(std::move(name)), caller_(std::move(caller)) {
  const auto watch = [this](catalog::Topic topic) {
    watches_.push_back(model_.watch(std::move(topic), [this](const catalog::Topic&) {
      stale_ = true;
      for (const auto& [reader, tell] : readers) tell();
    }));
  };
  watch({catalog::Topic::Kind::health, catalog::lower(name_)});
  if (name_.contains('.')) watch({catalog::Topic::Kind::health, catalog::lower(last_label(name_))});
  if (caller_) watch({catalog::Topic::Kind::acl});
}

void Assignment::refresh() {
  if (!std::exchange(stale_, false)) return;
  const auto rights = model_.authorizer(caller_);
  const auto endpoints = rights ? endpoints_of(model_.catalog(), name_, *rights) : std::vector<Endpoint>();
  std::string now = response_type(Type::endpoints) + assignment(name_, endpoints);
  if (now == encoded_.view()) return;
  encoded_ = Bytes::adopt(std::move(now));
  ++edition_;
}

const Bytes& Assignment::encoded() {
  refresh();
  return encoded_;
}

std::uint64_t Assignment::edition() {
  refresh();
  return edition_;
}

std::shared_ptr<Assignment> Assignments::of(const std::string& name, const Caller& caller) {
  const auto place = all_.try_emplace({name, caller}).first;
  if (auto there = place->second.lock()) return there;
  std::shared_ptr<Assignment> made(new Assignment(model_, name, caller),
                                   [this, place](const Assignment* ended) {
                                     delete ended;
                                     all_.erase(place);
                                   });
  place->second = made;
  return made;
}

}  // namespace quorate::api::xds
