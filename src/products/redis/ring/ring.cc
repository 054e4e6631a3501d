#include "redis/ring/ring.h"

#include <utility>

#include <xxhash.h>

namespace quorate::eventual {
namespace {

constexpr std::uint64_t virtual_nodes = 128;  // of each member
constexpr std::size_t place_bytes = key_head_bytes - 1;

using Hosts = std::vector<const Host*>;

// For each range: all hosts, as a walk around the ring from there meets them.
std::vector<Hosts> preference_lists(const Layout& layout) {
  std::vector<std::pair<std::uint64_t, std::size_t>> tokens;
  for (std::size_t host = 0; host < layout.hosts.size(); ++host) {
    for (std::uint64_t token = 0; token < virtual_nodes; ++token) {
      const std::string name = key_at(token);
      tokens.emplace_back(XXH3_64bits_withSeed(name.data(), name.size(), layout.hosts[host].id.value), host);
    }
  }
  std::sort(tokens.begin(), tokens.end());
  std::vector<Hosts> lists(range_count);
  std::size_t first = 0;
  for (std::size_t range = 0; range < range_count; ++range) {
    while (first < tokens.size() && tokens[first].first >> 56U < range) ++first;
    Hosts& list = lists[range];
    for (std::size_t at = first; list.size() < layout.hosts.size(); ++at) {
      const Host* host = &layout.hosts[tokens[at % tokens.size()].second];
      if (std::find(list.begin(), list.end(), host) == list.end()) list.push_back(host);
    }
  }
  return lists;
}

// Each is the first of those whose zone has the fewest so far.
Hosts owners_among(Hosts list, std::size_t copies) {
  Hosts owners;
  while (owners.size() < copies && !list.empty()) {
    const auto best = std::ranges::min_element(
        list, {}, [&](const Host* host) { return std::ranges::count(owners, host->zone, &Host::zone); });
    owners.push_back(*best);
    list.erase(best);
  }
  return owners;
}

}  // namespace

std::string key_at(std::uint64_t place) {
  std::string key(place_bytes, '\0');
  for (std::size_t i = place_bytes; i-- != 0; place >>= 8U) key[i] = static_cast<char>(place);
  return key;
}

std::string key_of(std::uint8_t database, std::string_view name) {
  return (key_at(XXH3_64bits(name.data(), name.size()) % place_count) += static_cast<char>(database)) += name;
}

std::uint64_t place_of(std::string_view key) {
  std::uint64_t place = 0;
  for (const char byte : key.substr(0, place_bytes)) place = place << 8U | static_cast<unsigned char>(byte);
  return place;
}

Ring ring_of(const Charter& charter) {
  const std::vector<Hosts> current = preference_lists(charter.current);
  const std::vector<Hosts> next =
      charter.moving() ? preference_lists(charter.next) : decltype(next)(range_count);
  Ring ring;
  for (std::size_t at = 0; at < range_count; ++at) {
    Range& range = ring[at];
    const auto add = [&](Nodes& to, const Hosts& hosts) {
      for (const Host* host : hosts) {
        if (charter.has(host->id) && !among(to, host->id)) to.push_back(host->id);
      }
    };
    add(range.owners, owners_among(current[at], charter.current.copies));
    range.holders = range.owners;
    add(range.holders, owners_among(next[at], charter.next.copies));
    add(range.substitutes, current[at]);
    add(range.substitutes, next[at]);
    std::erase_if(range.substitutes, [&](NodeId id) { return among(range.owners, id); });
  }
  return ring;
}

}  // namespace quorate::eventual
