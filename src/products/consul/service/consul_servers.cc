#include "consul/service/consul_servers.h"

#include <algorithm>
#include <utility>

#include <xxhash.h>

#include "consul/api/text.h"
#include "core/codec.h"

namespace quorate::server {
namespace {

// A cluster of one may have no port for peers. Clients would take an empty address for "no leader".
net::Address place_of(const Served& served, const Member& member) {
  const auto info = codec::decode<NodeInfo>(member.context).value_or(NodeInfo());
  const auto& urls = info.peer_urls.empty() ? served.config.client_urls : info.peer_urls;
  return net::parse_own_address(urls.front()).value_or(net::Address{urls.front()});
}

std::string server_id(const Served& served, const Member& member) {
  return api::consul::uuid_of(served.node.cluster().value, served.node.node_of(member.id).value);
}

// Every member finds the same, as it must where several have to be asked for a change.
NodeId id_for(const Served& served, const std::string& url, const Membership& membership) {
  const auto known = served.node.known_at({url}, served.keyspace);
  NodeId id = known.empty() ? NodeId() : known.front();
  while (id.none() || membership.find(id) != nullptr || served.keyspace.once_removed(id))
    id = NodeId(XXH3_64bits_withSeed(url.data(), url.size(), id.value) >> 1U);
  return id;
}

std::expected<std::vector<Member>, std::string> changed_members(const Served& served, const Membership& now,
                                                                const api::consul::ServerChange& change) {
  auto address = change.address.empty() ? net::Address() : net::parse_address(change.address);
  if (!address) return std::unexpected(address.error());
  std::vector<Member> members = now.members;
  const auto named = std::ranges::find_if(members, [&](const Member& member) {
    return change.address.empty() ? server_id(served, member) == change.id
                                  : net::to_string(place_of(served, member)) == net::to_string(*address);
  });
  const Role role = change.voter ? Role::voter : Role::learner;
  if (change.remove) {
    if (named == members.end())
      return std::unexpected("no server has the address or id " + change.address + change.id);
    members.erase(named);
  } else if (named != members.end()) {
    named->role = role;
  } else if (served.node_config.peer_urls.empty()) {
    return std::unexpected("this node has no port for peers; give it node.listen first");
  } else {
    if (!change.address.contains("://")) address->tls = served.node_config.peer_tls.has_value();
    const std::string url = net::to_url(*address);
    members.push_back({id_for(served, url, now), role, codec::encode(NodeInfo{{}, {url}, {}})});
    std::ranges::sort(members, {}, &Member::id);
  }
  if (std::ranges::count(members, Role::voter, &Member::role) == 0)
    return std::unexpected("no voter would be left");
  return members;
}

const char* words_for(replica::Failure failure) {
  switch (failure) {
    case replica::Failure::change_pending: return "another change of the servers is under way";
    case replica::Failure::not_ready: return "that server lacks too much of the log to vote; try again";
    case replica::Failure::unhealthy:
      return "too few voters would answer after this change; add a server with voter=false first";
    case replica::Failure::unseconded: return "members may lie, so ask more of them for the same change";
    case replica::Failure::invalid: return "the keyspace's protocol can not make this change";
    default: return "No cluster leader answered in time; the change may still take effect";
  }
}

}  // namespace

api::consul::Standing standing_of(const Served& served, const models::consul::Catalog* catalog) {
  const auto status = served.keyspace.status();
  api::consul::Standing standing{{},
                                 status.leader.none() ? NodeId() : served.node.node_of(status.leader),
                                 status.epoch.value,
                                 status.applied.value};
  for (const Member& member : status.membership.members) {
    const std::string id = server_id(served, member);
    net::Address place = place_of(served, member);
    // A seat has no address of its own.
    const auto* host = served.keyspace.seated() && catalog != nullptr ? catalog->host_with_id(id) : nullptr;
    if (const auto* server = host != nullptr ? host->service(models::consul::server_service) : nullptr)
      place = {server->address(), server->service.port};
    standing.servers.push_back(
        {served.node.node_of(member.id), id, net::to_string(place), member.role == Role::voter});
  }
  return standing;
}

void change_server(const Served& served, const api::consul::ServerChange& change,
                   api::consul::ServerChanged done) {
  if (served.keyspace.seated())
    return done(std::unexpected(
        "the pool chooses the servers of this keyspace: use `quorate keyspace set` and `quorate node`"));
  const Membership now = served.keyspace.status().membership;
  auto members = changed_members(served, now, change);
  if (!members) return done(std::unexpected(members.error()));
  if (*members == now.members) return done({});
  served.keyspace.reconfigure(now.members, std::move(*members),
                              [done = std::move(done)](const replica::Outcome<Bytes>& outcome) {
                                outcome ? done({}) : done(std::unexpected(words_for(outcome.error())));
                              });
}

}  // namespace quorate::server
