// What tells of the servers: /v1/status/, an agent's self and members, and snapshots.
#include <algorithm>

#include <fmt/format.h>

#include "consul/api/json_out.h"
#include "consul/api/routes.h"

namespace quorate::api::consul {
namespace {

using model::Resource;

std::string leader_address(const Standing& standing) {
  const auto leader = std::ranges::find(standing.servers, standing.leader, &Standing::Server::id);
  return leader == standing.servers.end() ? "" : leader->address;
}

// Such an answer changes with more than the state, so nobody keeps it.
Read as_it_is(std::function<Reply(const model::Authorizer&)> render) {
  return {{}, std::move(render), Read::Kind::local};
}

void write_member(Json& out, const Agent& agent, const model::Node& node) {
  constexpr int alive = 1, failed = 4;  // as Serf numbers them
  const model::Host* host = agent.catalog().host(node.name);
  const model::Instance* server = host ? host->service(model::server_service) : nullptr;
  const model::Check* health = host ? host->check(model::serf_health) : nullptr;
  const std::uint16_t port = server ? server->service.port : 0;
  out.open('{').field("Name", node.name).field("Addr", node.address).field("Port", port);
  out.field("Tags", model::Meta{{"build", fmt::format("{}:quorate", consul_version)},
                                {"dc", agent.settings.datacenter},
                                {"id", node.id},
                                {"port", std::to_string(port)},
                                {"role", server ? "consul" : "node"},
                                {"segment", ""},
                                {"vsn", "2"}});
  out.field("Status", health && health->status == model::Status::critical ? failed : alive).close('}');
}

Plan agent_self(const Agent& agent, const Request&) {
  return as_it_is([&agent](const model::Authorizer& may) {
    const model::Node& node = agent.settings.node;
    require(may.reads(Resource::agent, node.name));
    const Standing standing = agent.backend.standing();
    const bool serves = std::ranges::count(standing.servers, node.agent, &Standing::Server::id) != 0;
    const auto word = [](bool flag) { return flag ? "true" : "false"; };
    Json out;
    out.open('{');
    for (const char* part : {"Config", "DebugConfig"}) {
      out.key(part).open('{').field("Datacenter", agent.settings.datacenter);
      out.field("PrimaryDatacenter", agent.settings.datacenter)
          .field("NodeName", node.name)
          .field("NodeID", node.id);
      out.field("Revision", "quorate").field("Server", serves).field("Version", consul_version).close('}');
    }
    write_member(out.key("Coord").raw("null").key("Member"), agent, node);
    out.key("Stats").open('{');
    out.field("consul", model::Meta{{"acl", agent.settings.acl ? "enabled" : "disabled"},
                                    {"leader", word(standing.leader == node.agent)},
                                    {"leader_addr", leader_address(standing)},
                                    {"server", word(serves)}});
    out.field("log", model::Meta{{"applied_index", std::to_string(standing.applied)},
                                 {"term", std::to_string(standing.term)}});
    out.field("catalog", model::Meta{{"index", std::to_string(agent.state().index())},
                                     {"joined", word(agent.catalog().host(node.name) != nullptr)}});
    return out.close('}').field("Meta", node.meta).close('}').reply();
  });
}

Plan agent_members(const Agent& agent, const Request& request) {
  if (request.flag("wan")) fail(501, "Quorate leaves out federation: a keyspace is one datacenter.");
  return as_it_is([&agent](const model::Authorizer& may) {
    Json out;
    out.open('[');
    for (const auto& [name, host] : agent.catalog().hosts()) {
      if (!host.node.agent.none() && may.reads(Resource::node, host.node.name))
        write_member(out, agent, host.node);
    }
    return out.close(']').reply();
  });
}

// The server's own metrics would count once more for each agent that is scraped.
void write_client_metrics(std::string& out, const Agent& agent) {
  const model::Host* host = agent.catalog().host(agent.settings.node.name);
  const auto runs = [](const auto& each) { return each.second.by_agent && each.second.definition.probes(); };
  out = fmt::format("# HELP {0} HTTP, TCP and gRPC checks that this node runs.\n# TYPE {0} gauge\n{0} {1}\n",
                    "quorate_consul_checks_running",
                    host != nullptr ? std::ranges::count_if(host->checks, runs) : 0);
}

Plan agent_metrics(const Agent& agent, const Request& request) {
  if (request.get("format") != "prometheus")
    fail(400, "Quorate has its metrics only with ?format=prometheus");
  return as_it_is([&agent](const model::Authorizer& may) {
    require(may.reads(Resource::agent, agent.settings.node.name));
    std::string out;
    agent.relayed ? write_client_metrics(out, agent) : agent.backend.write_metrics(out);
    return Reply{.body = Bytes::adopt(std::move(out))};
  });
}

Plan status_leader(const Agent& agent, const Request&) {
  return Json().value(leader_address(agent.backend.standing())).reply();
}

Plan status_peers(const Agent& agent, const Request&) {
  model::Names addresses;
  for (const auto& server : agent.backend.standing().servers) addresses.push_back(server.address);
  return Json().value(addresses).reply();
}

Plan raft_configuration(const Agent& agent, const Request&) {
  return as_it_is([&agent](const model::Authorizer& may) {
    require(may.reads(Resource::operator_));
    const Standing standing = agent.backend.standing();
    Json out;
    out.open('{').key("Servers").open('[');
    for (const auto& server : standing.servers) {
      model::Node node{.name = "(unknown)"};
      for (const model::Instance* each : agent.catalog().instances(model::server_service)) {
        if (each->node().agent == server.id) node = each->node();
      }
      out.open('{').field("ID", server.uuid).field("Node", node.name).field("Address", server.address);
      out.field("Leader", server.id == standing.leader).field("ProtocolVersion", "3");
      out.field("Voter", server.voter).close('}');
    }
    return out.close(']').field("Index", standing.applied).close('}').reply();
  });
}

// PUT is Quorate's own: there is no gossip by which a server could add itself.
Plan server_peer(const Agent&, const Request& request) {
  ServerChange change{std::string(request.get("address")), model::lower(request.get("id")),
                      request.method == "DELETE", !request.has("voter") || request.flag("voter")};
  if (change.address.empty() == change.id.empty() || (!change.remove && change.address.empty()))
    fail(400, "Must specify either ?address with HOST:PORT of the peer, or ?id of a peer to remove");
  return change;
}

Plan snapshot(const Agent&, const Request& request) {
  if (request.method == "PUT")
    fail(501, "A running cluster takes no snapshot. Use `quorate snapshot restore`.");
  return Backup();
}

constexpr Route cluster_table[] = {
    {"agent/self", "GET", agent_self},
    {"agent/members", "GET", agent_members},
    {"agent/metrics", "GET", agent_metrics},
    {"status/leader", "GET", status_leader},
    {"status/peers", "GET", status_peers},
    {"operator/raft/configuration", "GET", raft_configuration},
    {"operator/raft/peer", "PUT,DELETE", server_peer},
    {"snapshot", "GET,PUT", snapshot},
    {"catalog/datacenters", "GET",
     [](const Agent& agent, const Request&) -> Plan {
       return Json().value(model::Names{agent.settings.datacenter}).reply();
     }},
    // As in a Consul whose coordinates are switched off.
    {"coordinate/nodes", "GET",
     [](const Agent&, const Request&) -> Plan {
       return Read{{model::Topic::Kind::nodes}, [](const model::Authorizer&) { return json_reply("[]"); }};
     }},
};

}  // namespace

std::span<const Route> cluster_routes() { return cluster_table; }

}  // namespace quorate::api::consul
