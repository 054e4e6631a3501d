#include "consul/service/consul_servers.h"

#include <algorithm>
#include <utility>

#include "admin/members.h"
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
    members.push_back(admin::new_member(served.premises(), {net::to_url(*address)}, role));
  }
  return members;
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
  admin::change_members(served.premises(), now.members, *std::move(members),
                        "add a server with voter=false first", std::move(done));
}

}  // namespace quorate::server
