// The servers that /zookeeper/config lists, and the members of the keyspace that stand for them. No I/O.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/membership.h"
#include "zookeeper/config/zoo_servers.h"

namespace quorate::server {

using ZooServers = std::map<std::uint64_t, ZooServer>;  // by `myid`

// A keyspace never takes a removed id back, but ZooKeeper's operators use a number again. So the upper half
// of an id counts the uses of the number in its lower half. That also gives `server.0` an id.
inline constexpr std::uint64_t highest_server_number = 0xffffffff;
using IsUsedUp = std::function<bool(NodeId)>;
[[nodiscard]] NodeId id_of_server(std::uint64_t number, const IsUsedUp& used_up = {});
[[nodiscard]] std::uint64_t server_number(NodeId id);

// `server.N=...`, separated by commas or line ends. A `version=` line is skipped.
[[nodiscard]] std::expected<ZooServers, std::string> parse_zoo_servers(std::string_view list);
[[nodiscard]] std::string to_string(const ZooServers& servers);

// The servers after a `reconfig`. A list of `all` replaces them; otherwise some leave and others join.
struct ServerChange {
  std::string_view joining = {};
  std::string_view leaving = {};
  std::string_view all = {};
};
[[nodiscard]] std::expected<ZooServers, std::string> after_change(ZooServers servers,
                                                                  const ServerChange& change);

// The members as servers. Addresses come from `known`, or else from what the members tell of themselves.
[[nodiscard]] ZooServers as_servers(const std::vector<Member>& members, const ZooServers& known);

// The next members on the way to `wanted`; the same members when nothing is left to do. A new server comes as
// an observer, and gets its vote once it is connected. A server that waits gets a new id, also if its number
// is a member's: it has lost what that member promised.
struct Circumstances {
  std::vector<std::uint64_t> connected;  // the numbers of members
  IsUsedUp used_up = {};
  bool tls = false;                                   // between servers
  std::map<std::uint64_t, std::string> tickets = {};  // of the servers that wait
};
[[nodiscard]] std::vector<Member> next_members(const std::vector<Member>& members, const ZooServers& wanted,
                                               const Circumstances& now);
// Whether the member was added for the process that drew this ticket. No other may take its id.
[[nodiscard]] bool is_made_for(const Member& member, std::uint64_t number, const std::string& ticket);
[[nodiscard]] std::vector<std::uint64_t> voters_of(const std::vector<Member>& members);  // their numbers
[[nodiscard]] std::size_t count_voters(const ZooServers& servers);
[[nodiscard]] bool is_majority(const std::vector<std::uint64_t>& numbers, const ZooServers& servers);

}  // namespace quorate::server
