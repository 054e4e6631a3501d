// Exactly once: which requests of each client were executed. It follows from the log alone, so it is equal at
// all replicas, and part of every checkpoint (TOCS'02 §4.1, "last reply"). The paper's client has one request
// under way; ours has many, which may be executed in any order.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <vector>

#include <boost/describe.hpp>

#include "core/ids.h"

namespace quorate::byzantine {

struct RequestId {
  NodeId client;
  std::uint64_t life = 0;    // a new one ends the one before
  std::uint64_t number = 0;  // the paper's timestamp
  friend auto operator<=>(const RequestId&, const RequestId&) = default;
};
BOOST_DESCRIBE_STRUCT(RequestId, (), (client, life, number))

struct Client {
  std::uint64_t life = 0;
  std::uint64_t floor = 0;             // all up to this one were executed
  std::vector<std::uint64_t> further;  // and these, ascending
};
BOOST_DESCRIBE_STRUCT(Client, (), (life, floor, further))

struct Clients {
  // So far beyond the first request that was not executed a client may go: `further` stays short.
  static constexpr std::uint64_t most_ahead = 4096;
  std::map<std::uint64_t, Client> by_node;

  [[nodiscard]] std::uint64_t life_of(NodeId client) const {
    const auto known = by_node.find(client.value);
    return known == by_node.end() ? 0 : known->second.life;
  }
  // Whether it would be executed now.
  [[nodiscard]] bool awaits(const RequestId& id) const {
    if (id.life == 0 || id.number == 0) return false;
    const auto known = by_node.find(id.client.value);
    if (known == by_node.end() || id.life > known->second.life) return id.number <= most_ahead;
    const Client& client = known->second;
    return id.life == client.life && id.number > client.floor && id.number - client.floor <= most_ahead &&
           !std::ranges::binary_search(client.further, id.number);
  }
  // The same, and now it is.
  bool admit(const RequestId& id) {
    if (!awaits(id)) return false;
    Client& client = by_node[id.client.value];
    if (id.life > client.life) client = {id.life, 0, {}};
    client.further.insert(std::ranges::lower_bound(client.further, id.number), id.number);
    const auto gap = std::ranges::find_if(client.further, [&](std::uint64_t number) {
      return number != client.floor + 1 || (++client.floor, false);
    });
    client.further.erase(client.further.begin(), gap);
    return true;
  }
};
BOOST_DESCRIBE_STRUCT(Clients, (), (by_node))

}  // namespace quorate::byzantine
