// What the servers of a zoo.cfg tell each other, and what follows from it: who begins an ensemble, who joins
// one, and which list of servers counts (docs/adr/0019-edited-lists-of-servers.md). No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/service/zoo_members.h"

namespace quorate::server {

enum class ZooState : std::uint8_t {
  silent,       // it gave no answer
  old_release,  // it runs, and tells nothing more
  empty,        // it waits, and has no data
  outdated,     // it waits, and has data that it can not go on with
  untouched,    // a first member that has neither voted nor stored anything
  member,       // as far as it knows
};

struct ZooReport {
  ZooState state = ZooState::silent;
  std::uint64_t number = 0;  // its `myid`
  std::string file = {};     // its server.N lines; empty: it is standalone
  bool reconfig = false;     // reconfigEnabled
  std::string ticket = {};   // of one that waits: drawn by its process
  ClusterId cluster = {};    // whose data it has
  // Of a member.
  NodeId id = {};
  bool has_leader = false;
  std::vector<Member> members = {};  // empty while they change
  bool asker_was_removed = false;
  // Not sent.
  std::string why_silent = {};
  bool linked = false;  // the asker has a link to it, so it runs even if it is silent

  [[nodiscard]] bool waits() const { return state == ZooState::empty || state == ZooState::outdated; }
  [[nodiscard]] bool has_id() const { return state == ZooState::untouched || state == ZooState::member; }
  [[nodiscard]] bool has_other_data_than(ClusterId ours) const {
    return (has_id() || state == ZooState::outdated) && cluster != ours;
  }
  [[nodiscard]] ZooServers list() const;  // a standalone server lists itself, at a wildcard address
};
using ZooReports = std::map<std::uint64_t, ZooReport>;  // by number

[[nodiscard]] std::string encode_report(const ZooReport& report);
[[nodiscard]] std::optional<ZooReport> decode_report(std::string_view bytes);

// Where a server that waits takes part.
struct ZooPlace {
  ClusterId cluster;  // none: a new one
  NodeId id;
  ZooServers first;  // the first members, if it is one of them
};
struct ZooEntry {
  std::optional<ZooPlace> place = {};
  std::string awaited = {};
  std::optional<std::uint64_t> foreign = {};  // it has no place: this server serves other data than it holds
};
[[nodiscard]] ZooEntry enter_ensemble(const ZooReport& own, const ZooReports& others);

// The list that the files agree on, which is to replace `listed`. `reports` has that of `self`, a member.
struct ZooAgreement {
  std::optional<ZooServers> list = {};
  std::string awaited = {};
};
[[nodiscard]] ZooAgreement agree_on_list(const ZooServers& listed, const std::vector<Member>& members,
                                         const ZooReport& self, const ZooReports& reports);

// A server with the same list that serves other data, if `own` must yield to it.
[[nodiscard]] std::optional<std::uint64_t> find_rival(const ZooReport& own, const ZooReports& others);

// Whether `asker` serves other data, and has `own` among its members. Then `own` must yield to it.
[[nodiscard]] bool is_claimed_by(const ZooReport& own, const ZooReport& asker);

// The same numbers in the same roles.
[[nodiscard]] bool same_roles(const ZooServers& a, const ZooServers& b);
// Whether the file of this server has other numbers, roles or addresses than the list.
[[nodiscard]] bool file_differs(const ZooReport& own, const ZooServers& listed);
[[nodiscard]] std::string numbers_of(const ZooServers& servers);  // "1, 2, 3 (observer)"

}  // namespace quorate::server
