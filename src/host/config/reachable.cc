#include "config/reachable.h"

#include <algorithm>
#include <fstream>
#include <memory>
#include <sstream>
#include <vector>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>

namespace quorate::server {
namespace {

// The interface of the default route; empty if there is none.
std::string way_out() {
  std::ifstream routes("/proc/net/route");  // Iface Destination Gateway ..., in hexadecimal
  std::string line;
  while (std::getline(routes, line)) {
    std::istringstream words(line);
    std::string interface, destination;
    if (words >> interface >> destination && destination == "00000000") return interface;
  }
  return {};
}

// Empty for addresses that are of no use to others.
std::string text_of(const sockaddr& address) {
  char text[INET6_ADDRSTRLEN] = {};
  if (address.sa_family == AF_INET) {
    ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in&>(address).sin_addr, text, sizeof text);
  } else if (address.sa_family == AF_INET6) {
    const auto& v6 = reinterpret_cast<const sockaddr_in6&>(address).sin6_addr;
    if (!IN6_IS_ADDR_LINKLOCAL(&v6)) ::inet_ntop(AF_INET6, &v6, text, sizeof text);
  }
  return text;
}

// The URLs with `host` for wildcards, each once; whether there were any.
bool replace_wildcards(std::vector<std::string>& urls, const std::string& host) {
  std::vector<std::string> reachable;
  bool found = false;
  for (const auto& url : urls) {
    auto address = net::parse_address(url);
    const bool wild = address && is_wildcard(address->host);
    if (wild) address->host = host;
    found |= wild;
    const std::string told = wild ? net::to_url(*address) : url;
    if (std::ranges::find(reachable, told) == reachable.end()) reachable.push_back(told);
  }
  urls = std::move(reachable);
  return found;
}

}  // namespace

bool is_wildcard(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

std::string own_address() {
  ifaddrs* found = nullptr;
  if (::getifaddrs(&found) != 0) return "127.0.0.1";
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(found, &::freeifaddrs);
  const std::string wanted = way_out();
  std::string best;
  int best_rank = 0;
  for (const auto* each = all.get(); each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr || (each->ifa_flags & IFF_UP) == 0 || (each->ifa_flags & IFF_LOOPBACK) != 0)
      continue;
    const std::string text = text_of(*each->ifa_addr);
    const int rank = (each->ifa_name == wanted ? 2 : 0) + (each->ifa_addr->sa_family == AF_INET ? 2 : 1);
    if (text.empty() || rank <= best_rank) continue;
    best = text;
    best_rank = rank;
  }
  return best.empty() ? "127.0.0.1" : best;
}

void advertise_reachable(Config& config, const std::string& host) {
  const bool flags = config.source == "flags";
  for (auto& keyspace : config.keyspaces) {
    if (!replace_wildcards(keyspace.client_urls, host)) continue;
    config.notes.push_back("clients are told to come to " + keyspace.client_urls.front() +
                           ", because clients can not connect to a wildcard address; " +
                           (flags ? "--advertise-client-urls" : "keyspace.advertise") + " names another");
  }
  // Who stands alone is told of by nobody else's configuration.
  const auto own = config.members.find(config.id);
  const bool alone = config.members.size() == 1 && own != config.members.end();
  if (alone && replace_wildcards(own->second.peer_urls, host)) {
    replace_wildcards(config.peer_urls, host);
    config.notes.push_back("other members will be told to come to " + config.peer_urls.front() + "; " +
                           (flags ? "--initial-advertise-peer-urls" : "node.advertise") + " names another");
  }
  for (const auto& [id, info] : config.members) {
    for (const auto& url : info.peer_urls) {
      const auto address = net::parse_address(url);
      if (address && is_wildcard(address->host))
        config.warnings.push_back("member " + info.name + " can not be reached at " + url +
                                  ": that is a wildcard address");
    }
  }
}

}  // namespace quorate::server
