#include "consul/xds/subscriber.h"

#include <algorithm>
#include <cctype>

#include <boost/asio/ip/address.hpp>

#include "net/address.h"

namespace quorate::api::xds {
namespace {

namespace catalog = models::consul;

void make_set(Names& names) {
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

// One name that Envoy refuses would cost all services their clusters and routes.
bool plain_name(std::string_view name, std::string_view also) {
  return !name.empty() && std::ranges::all_of(name, [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || also.contains(c);
  });
}

}  // namespace

std::expected<Listeners, std::string> listeners_of(const Request& first) {
  const std::string advice =
      R"(write node.metadata.listeners like {"127.0.0.1:9000": "web", "127.0.0.1:8080": "*"})";
  if (first.listeners_malformed) return std::unexpected("the listeners are no map; " + advice);
  Listeners listeners;
  for (const auto& [text, service] : first.listeners) {
    const auto address = net::parse_address(text);
    boost::system::error_code host_name;
    if (address) boost::asio::ip::make_address(address->host, host_name);
    if (!address || host_name || address->tls)
      return std::unexpected("the listener '" + text + "' is no IP address with a port; " + advice);
    if (service.empty()) return std::unexpected("the listener '" + text + "' names no service; " + advice);
    listeners[text] = {{address->host, address->port}, service};
  }
  return listeners;
}

Subscriber::Subscriber(catalog::ConsulModel& model, Assignments& assignments, std::string domain,
                       Caller caller, Listeners listeners, std::function<void()> wake)
    : model_(model),
      assignments_(assignments),
      domain_(std::move(domain)),
      caller_(std::move(caller)),
      listeners_(std::move(listeners)),
      wake_(std::move(wake)) {}

Subscriber::~Subscriber() { follow({}); }

void Subscriber::ask(Type type, Names names) {
  const bool may_be_all = type == Type::cluster || type == Type::listener;
  Interest& asked = interest(type);
  asked.named = asked.named || !names.empty();
  const bool all = may_be_all && (std::erase(names, "*") != 0 || !asked.named);
  make_set(names);
  if (asked.asked && all == asked.all && names == asked.names) return;
  // A client forgets what it no longer asks for, so a name that is new is sent although it may have been.
  if (!std::ranges::includes(asked.names, names) || (all && !asked.all)) asked.sent.reset();
  asked.asked = asked.due = true;
  asked.all = all;
  asked.names = std::move(names);
  if (type == Type::endpoints) follow(asked.names);

  const auto look_again = [this](const catalog::Topic&) {
    for (const Type each : {Type::cluster, Type::routes}) interest(each).due = interest(each).asked;
    wake_();
  };
  if (!services_watch_ && (type == Type::routes || (type == Type::cluster && all)))
    services_watch_ = model_.watch({catalog::Topic::Kind::services}, look_again);
  if (!rights_watch_ && caller_) rights_watch_ = model_.watch({catalog::Topic::Kind::acl}, look_again);
  wake_();
}

void Subscriber::follow(const Names& names) {
  std::erase_if(followed_, [&](const auto& each) {
    if (std::ranges::binary_search(names, each.first)) return false;
    each.second.assignment->readers.erase(this);
    touched_.erase(each.first);
    return true;
  });
  for (const auto& name : names) {
    const auto [place, fresh] = followed_.try_emplace(name);
    if (!fresh) continue;
    place->second.assignment = assignments_.of(name, caller_);
    place->second.assignment->readers[this] = [this, key = &place->first] {
      touched_.insert(*key);
      wake_();
    };
    touched_.insert(name);
  }
}

Names Subscriber::services() const {
  Names names;
  const auto rights = model_.authorizer(caller_);
  for (const auto& [name, offer] : model_.catalog().offers()) {
    const auto readable = [&](const auto& spelling) {
      return rights->reads(catalog::Resource::service, spelling.first);
    };
    if (rights && plain_name(name, "-_.") && std::ranges::any_of(offer.spellings, readable))
      names.push_back(name);
  }
  return names;
}

// A name that is asked for is always there. So a client that starts before its service fails at once, and not
// after 15 seconds, and goes on when the service comes.
Names Subscriber::wanted(Type type) {
  const Interest& asked = interest(type);
  if (type == Type::routes) {
    Names hosts = services();
    std::erase_if(hosts, [](const auto& name) { return name.contains(".service."); });  // it may be another's
    return hosts;
  }
  Names names = asked.all && type == Type::cluster ? services() : Names();
  names.insert(names.end(), asked.names.begin(), asked.names.end());
  for (const auto& [address, listener] : listeners_) {
    if (asked.all && type == Type::listener) names.push_back(address);
    if (asked.all && type == Type::cluster && listener.service != "*") names.push_back(listener.service);
  }
  make_set(names);
  return names;
}

std::string Subscriber::resources(Type type, const Names& names) const {
  if (type == Type::routes) return routes(names, domain_);
  std::string all;
  for (const auto& name : names) {
    if (type == Type::cluster) {
      all += cluster(name);
    } else if (const auto own = listeners_.find(name); own == listeners_.end()) {
      all += grpc_listener(name);
    } else {
      const auto& [at, service] = own->second;
      all += service == "*" ? http_listener(name, at) : tcp_listener(name, at, service);
    }
  }
  return all;
}

std::optional<Bytes> Subscriber::changed(Type type) {
  if (type == Type::endpoints) return changed_endpoints();
  Interest& asked = interest(type);
  if (!std::exchange(asked.due, false)) return std::nullopt;
  if (type == Type::routes ? !std::ranges::binary_search(asked.names, all_routes)
                           : !asked.all && asked.names.empty())
    return std::nullopt;
  Names names = wanted(type);
  if (names == asked.sent) return std::nullopt;
  // Envoy does not use a new cluster until it is sent its endpoints, although it may still be subscribed.
  for (const auto& name : names) {
    if (type != Type::cluster || !asked.all || !asked.sent || std::ranges::binary_search(*asked.sent, name))
      continue;
    if (const auto followed = followed_.find(name); followed != followed_.end()) {
      followed->second.sent = 0;
      touched_.insert(name);
    }
  }
  asked.sent = std::move(names);
  return Bytes::adopt(response_type(type) + resources(type, *asked.sent));
}

std::optional<Bytes> Subscriber::changed_endpoints() {
  std::vector<Bytes> parts;
  for (const auto& name : std::exchange(touched_, {})) {
    auto& [assignment, sent] = followed_.at(name);
    if (std::exchange(sent, assignment->edition()) != assignment->edition())
      parts.push_back(assignment->encoded());
  }
  if (parts.empty()) return std::nullopt;
  if (parts.size() == 1) return parts.front();
  std::string all = response_type(Type::endpoints);
  const std::size_t type_size = all.size();
  for (const auto& part : parts) all += part.view().substr(type_size);
  return Bytes::adopt(std::move(all));
}

std::optional<Subscriber::Response> Subscriber::next() {
  for (const Type type : {Type::cluster, Type::endpoints, Type::listener, Type::routes}) {
    if (auto body = changed(type)) return Response{response_head(model_.index(), ++nonce_), std::move(*body)};
  }
  return std::nullopt;
}

}  // namespace quorate::api::xds
