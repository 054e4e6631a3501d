#include "zookeeper/service/zoo_members.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <utility>

#include "config/reachable.h"
#include "config/setting.h"
#include "core/codec.h"
#include "core/node_info.h"

namespace quorate::server {
namespace {

std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

std::expected<ZooServers, std::string> if_workable(ZooServers servers) {
  constexpr std::size_t most_servers = 255;
  if (servers.size() > most_servers) return std::unexpected("an ensemble has at most 255 servers");
  if (count_voters(servers) == 0) return std::unexpected("no server with a vote would be left");
  std::set<std::string> addresses;
  for (const auto& [number, server] : servers) {
    const std::string address = net::to_string(server.peer);
    if (!addresses.insert(address).second) return std::unexpected("two servers have the address " + address);
  }
  return servers;
}

// A server may list itself at 0.0.0.0. The others then keep the address that they have for it.
void set_address(Member& member, net::Address address, bool tls) {
  address.tls = tls;
  auto info = codec::decode<NodeInfo>(member.context).value_or(NodeInfo());
  const std::vector<std::string> urls = {net::to_url(address)};
  if (is_wildcard(address.host) || net::share_an_url(info.peer_urls, urls)) return;
  if (info.name.empty()) info.name = "server." + std::to_string(server_number(member.id));
  info.peer_urls = urls;
  member.context = codec::encode(info);
}

std::string name_with(std::uint64_t number, const std::string& ticket) {
  return "server." + std::to_string(number) + (ticket.empty() ? "" : "/" + ticket);
}

// The state forgets old removals, so an id below that of the `last` member may have been used. The count
// begins again only when the ids of the number have run out.
NodeId id_after(NodeId last, std::uint64_t number, const IsUsedUp& used_up) {
  const auto taken = [&](NodeId id) { return id == last || (used_up && used_up(id)); };
  const NodeId next = id_of_server(number, [&](NodeId id) { return id < last || taken(id); });
  return server_number(next) == number ? next : id_of_server(number, taken);
}

// Every wanted server is among them, at its address. Nobody has gained a vote.
std::vector<Member> with_newcomers(std::vector<Member> members, const ZooServers& wanted,
                                   const Circumstances& now) {
  for (const auto& [number, server] : wanted) {
    const std::string ticket = now.tickets.contains(number) ? now.tickets.at(number) : "";
    auto member = std::ranges::find(members, number, [](const Member& m) { return server_number(m.id); });
    const bool absent = member == members.end();
    if (absent) member = members.emplace(members.end());
    const bool lost = !ticket.empty() && !is_made_for(*member, number, ticket) &&
                      std::ranges::count(now.connected, number) == 0;
    if (absent || lost) {
      auto info = codec::decode<NodeInfo>(member->context).value_or(NodeInfo());
      info.name = name_with(number, ticket);
      *member = {id_after(member->id, number, now.used_up), Role::learner, codec::encode(info)};
    }
    set_address(*member, server.peer, now.tls);
  }
  std::ranges::sort(members, {}, &Member::id);
  return members;
}

}  // namespace

NodeId id_of_server(std::uint64_t number, const IsUsedUp& used_up) {
  NodeId id(number);
  while (id.none() || (used_up && used_up(id))) id = NodeId(id.value + highest_server_number + 1);
  return id;
}

std::uint64_t server_number(NodeId id) {
  constexpr std::uint64_t first_drawn_id = std::uint64_t{1} << 48U;  // `member add` draws ids at random
  return id.value < first_drawn_id ? id.value & highest_server_number : id.value;
}

std::expected<ZooServers, std::string> parse_zoo_servers(std::string_view list) {
  std::string lines(list);
  std::ranges::replace(lines, ',', '\n');
  ZooServers servers;
  for (const std::string& line : split(lines, '\n')) {
    const auto sides = split(line, '=');
    if (sides.size() == 2 && sides[0] == "version") continue;
    // ZooKeeper also takes `4=host:2888:3888;2181`.
    const bool prefixed = line.starts_with("server.");
    const auto number =
        whole_number(sides.size() == 2 ? sides[0].substr(prefixed ? line.find('.') + 1 : 0) : "");
    if (!number || server_number(NodeId(*number)) != *number)
      return std::unexpected("\"" + line + "\" must be like server.4=zk4:2888:3888;2181");
    auto server = parse_zoo_server(sides[1]);
    if (!server) return std::unexpected(server.error());
    servers[*number] = std::move(*server);
  }
  return servers;
}

std::string to_string(const ZooServers& servers) {
  std::string lines;
  for (const auto& [number, server] : servers)
    lines += (lines.empty() ? "server." : "\nserver.") + std::to_string(number) + "=" + to_string(server);
  return lines;
}

std::expected<ZooServers, std::string> after_change(ZooServers servers, const ServerChange& change) {
  const bool replaces = !change.all.empty();
  if (replaces) servers.clear();
  for (const std::string& text : split(change.leaving, ',')) {
    const auto number = whole_number(text);
    if (!number) return std::unexpected("\"" + text + "\" is not the number of a server");
    servers.erase(*number);
  }
  auto joining = parse_zoo_servers(replaces ? change.all : change.joining);
  if (!joining) return joining;
  for (auto& [number, server] : *joining) {
    const std::string name = "server." + std::to_string(number);
    if (!replaces && !server.client) return std::unexpected(name + " lacks its client port, such as ;2181");
    if (is_wildcard(server.peer.host))
      return std::unexpected(name + " can not be reached at " + server.peer.host);
    servers[number] = std::move(server);
  }
  return if_workable(std::move(servers));
}

ZooServers as_servers(const std::vector<Member>& members, const ZooServers& known) {
  ZooServers servers;
  for (const Member& member : members) {
    const std::uint64_t number = server_number(member.id);
    ZooServer& server = servers[number];
    if (known.contains(number)) {
      server = known.at(number);
    } else {
      const auto urls = codec::decode<NodeInfo>(member.context).value_or(NodeInfo()).peer_urls;
      server.peer =
          net::parse_address(urls.empty() ? "" : urls.front()).value_or(net::Address{"0.0.0.0", 2888});
      // Nothing listens there. Curator parses the line, and refuses one whose two ports are equal.
      server.election_port = static_cast<std::uint16_t>((server.peer.port % UINT16_MAX) + 1);
    }
    server.observer = member.role == Role::learner;
  }
  return servers;
}

std::size_t count_voters(const ZooServers& servers) {
  return static_cast<std::size_t>(
      std::ranges::count_if(servers, [](const auto& each) { return !each.second.observer; }));
}

bool is_majority(const std::vector<std::uint64_t>& numbers, const ZooServers& servers) {
  ZooServers named;
  for (const std::uint64_t number : numbers) {
    if (servers.contains(number)) named[number] = servers.at(number);
  }
  return 2 * count_voters(named) > count_voters(servers);
}

std::vector<Member> next_members(const std::vector<Member>& members, const ZooServers& wanted,
                                 const Circumstances& now) {
  auto next = with_newcomers(members, wanted, now);
  if (next != members || !is_majority(now.connected, wanted)) return next;
  std::erase_if(next, [&](const Member& member) { return !wanted.contains(server_number(member.id)); });
  for (Member& member : next) {
    const std::uint64_t number = server_number(member.id);
    if (wanted.at(number).observer) {
      member.role = Role::learner;
    } else if (std::ranges::count(now.connected, number) != 0) {
      member.role = Role::voter;
    }
  }
  return next;
}

bool is_made_for(const Member& member, std::uint64_t number, const std::string& ticket) {
  const auto info = codec::decode<NodeInfo>(member.context);
  return info && !ticket.empty() && info->name == name_with(number, ticket);
}

std::vector<std::uint64_t> voters_of(const std::vector<Member>& members) {
  std::vector<std::uint64_t> numbers;
  for (const Member& member : members) {
    if (member.role == Role::voter) numbers.push_back(server_number(member.id));
  }
  return numbers;
}

}  // namespace quorate::server
