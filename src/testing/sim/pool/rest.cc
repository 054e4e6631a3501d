#include "sim/pool/rest.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "cluster/shard_groups.h"
#include "registry/registry.h"

namespace quorate::sim::pool {
namespace {

using cluster::Atlas;
using cluster::Duty;
using cluster::KeyspaceRow;
using cluster::Stage;

Resident& resident_of(Scene& scene, NodeId node) { return *scene.residents.at(slot_of(node)); }

// One that can hand over, and lets its members sleep.
bool has_a_leader(const KeyspaceRow& row) {
  const auto runs = registry::find(row.runs);  // none for the directory
  return !runs || (*runs)->family == Family::replicated_log;
}

Flaw flaw_of_node(Scene& scene, const Atlas& atlas, Resident& resident) {
  const std::string it = fmt::format("n{} ", resident.id().value);
  const cluster::NodeRow* row = atlas.node(resident.id());
  if (row == nullptr) return it + "has not joined";
  if (row->duty == Duty::leaving) return it + "has not left";
  if (resident.machine().gone()) return row->duty == Duty::removed ? Flaw() : it + "is dead, and not removed";
  if (!resident.machine().up()) return it + "is down";
  if (row->duty == Duty::removed) return it + "does not know that it is removed";
  if (resident.pool().atlas().version() != atlas.version()) return it + "has an old atlas";
  if (row->machine != resident.description()) return it + "is not described";
  for (const auto& other : scene.residents) {
    if (atlas.has(other->id()) && !resident.pool().pulse().alive(other->id()))
      return it + fmt::format("doubts n{}", other->id().value);
  }
  std::set<std::string> wanted;
  for (const auto& [serial, keyspace] : atlas.keyspaces()) {
    const cluster::Seat* seat = atlas.seat_at(keyspace, row->id);
    if (seat == nullptr) continue;
    wanted.insert(seat->id == row->id ? keyspace.spec.name : node::state_of_seat(seat->id));
    if (resident.pool().replica(serial) == nullptr) return it + "has no replica of " + keyspace.spec.name;
  }
  const auto held = resident.drive().states_held().value();
  if (!std::ranges::equal(held, wanted)) return it + "holds other states than its seats'";
  return std::nullopt;
}

Flaw flaw_of_replicas(Scene& scene, const Atlas& atlas, const KeyspaceRow& row) {
  std::vector<NodeId> seats;
  for (const cluster::Seat& seat : row.seats) {
    if (seat.stage == Stage::voting) seats.push_back(seat.id);
  }
  std::ranges::sort(seats);
  std::vector<NodeId> members = seats;
  for (const cluster::Seat& seat : row.seats) {
    if (!seat.gateway) continue;
    if (!resident_of(scene, atlas.node_of(seat.id)).pool().may_serve(seat))
      return "has a gateway that does not serve";
    members.push_back(seat.id);
  }
  std::set<std::pair<NodeId, Index>> views;
  for (const NodeId seat : members) {
    const auto status = resident_of(scene, atlas.node_of(seat)).pool().replica(row.serial)->status();
    if (status.membership.voters() != seats || status.membership.members.size() != members.size())
      return "has other members than seats";
    if (is_shard(row) && has_a_leader(row) && status.leader != row.leads)
      return "is led by another seat than the atlas says";
    if (status.generation.protocol != row.runs && row.serial != cluster::directory_serial)
      return "runs another protocol than the atlas says";
    if (status.leader.none() || status.rejoining) return "has a replica without a leader, or without its log";
    views.emplace(status.leader, status.applied);
  }
  return views.size() == 1 ? Flaw() : "has replicas that lag";
}

Flaw flaw_of_places(const Atlas& atlas, const KeyspaceRow& row) {
  if (row.moving() || !row.next_protocol.empty()) return "is on its way";
  if (row.pinned) return std::nullopt;
  std::set<std::string> all_zones;
  std::set<std::string> zones;
  std::size_t active = 0;
  const auto gateways = static_cast<std::size_t>(std::ranges::count_if(row.seats, &cluster::Seat::gateway));
  for (const auto& [id, node] : atlas.nodes()) {
    if (node.duty != Duty::active) continue;
    all_zones.insert(node.machine.zone);
    const cluster::Seat* seat = atlas.seat_at(row, id);
    if (seat == nullptr && row.gateways && gateways < cluster::most_gateways) return "lacks a gateway";
    if (seat == nullptr || seat->gateway) continue;
    zones.insert(node.machine.zone);
    ++active;
  }
  const std::size_t nodes = atlas.count(Duty::active);
  const std::size_t voters = row.count(Stage::voting);
  if (row.serial == cluster::directory_serial) {
    if (active != voters || (nodes >= 3 && voters < 3)) return "has too few replicas on nodes that stay";
    return std::nullopt;
  }
  if (active != std::min<std::size_t>(row.spec.replicas, nodes) || voters > row.spec.replicas)
    return fmt::format("has {} replicas, {} on nodes that stay, and wants {}", voters, active,
                       row.spec.replicas);
  if (!row.from_file && voters == row.spec.replicas && active == voters &&
      zones.size() < std::min(voters, all_zones.size()))
    return "is in too few zones";
  return std::nullopt;
}

// Within a zone. Only the directory and the file's keyspace do not move for it.
Flaw flaw_of_balance(const Atlas& atlas) {
  std::map<NodeId, std::size_t> loads;
  for (const auto& [serial, row] : atlas.keyspaces()) {
    for (const cluster::Seat& seat : row.seats)
      loads[atlas.node_of(seat.id)] += seat.stage == Stage::voting && !is_shard(row) ? 1 : 0;
  }
  std::map<std::string, std::set<std::size_t>> zones;
  for (const auto& [id, node] : atlas.nodes()) {
    if (node.duty == Duty::active) zones[node.machine.zone].insert(loads[id]);
  }
  for (const auto& [zone, seen] : zones) {
    if (*seen.rbegin() - *seen.begin() > 3)
      return fmt::format("nodes of zone '{}' have {} to {} replicas", zone, *seen.begin(), *seen.rbegin());
  }
  return std::nullopt;
}

struct Shares {  // of the nodes of one zone
  std::set<std::uint64_t> bytes;
  std::set<std::uint64_t> leads;
};

std::map<std::string, Shares> shares_of_shards(const Atlas& atlas) {
  std::map<NodeId, std::uint64_t> bytes;
  std::map<NodeId, std::uint64_t> leads;
  for (const auto& [serial, row] : atlas.keyspaces()) {
    for (const cluster::Seat& seat : row.seats) bytes[atlas.node_of(seat.id)] += row.bytes;
    ++leads[atlas.node_of(row.leads)];
  }
  std::map<std::string, Shares> zones;
  for (const auto& [id, node] : atlas.nodes()) {
    if (node.duty != Duty::active) continue;
    zones[node.machine.zone].bytes.insert(bytes[id]);
    zones[node.machine.zone].leads.insert(leads[id]);
  }
  return zones;
}

Flaw flaw_of_shards(const Atlas& atlas) {
  for (const auto& [zone, seen] : shares_of_shards(atlas)) {
    const std::uint64_t most = *seen.bytes.rbegin();
    if (most - *seen.bytes.begin() > std::max(largest_shard / 4 * 5, most / 20) ||
        *seen.leads.rbegin() - *seen.leads.begin() > 3)
      return "shards are not even: " + shares_in_words(atlas);
  }
  return std::nullopt;
}

}  // namespace

std::string shares_in_words(const Atlas& atlas) {
  std::string words;
  for (const auto& [zone, seen] : shares_of_shards(atlas)) {
    words += fmt::format("{}a node{} has {} to {} MiB and leads {} to {}", words.empty() ? "" : "; ",
                         zone.empty() ? "" : " of " + zone, *seen.bytes.begin() >> 20U,
                         *seen.bytes.rbegin() >> 20U, *seen.leads.begin(), *seen.leads.rbegin());
  }
  return words;
}

Flaw unrest(Scene& scene) {
  const Atlas* atlas = scene.newest_atlas();
  if (atlas == nullptr || atlas->keyspace_named(file_keyspace) == nullptr) return "there is no pool";
  for (const auto& [serial, row] : atlas->keyspaces()) {
    if (const Flaw flaw = flaw_of_places(*atlas, row)) return row.spec.name + " " + *flaw;
  }
  for (const auto& resident : scene.residents) {
    if (Flaw flaw = flaw_of_node(scene, *atlas, *resident)) return flaw;
  }
  for (const auto& [serial, row] : atlas->keyspaces()) {
    if (const Flaw flaw = flaw_of_replicas(scene, *atlas, row)) return row.spec.name + " " + *flaw;
  }
  if (Flaw flaw = flaw_of_shards(*atlas)) return flaw;
  return flaw_of_balance(*atlas);
}

void judge_final_states(Scene& scene) {
  const Atlas& atlas = *scene.newest_atlas();
  for (const auto& [serial, row] : atlas.keyspaces()) {
    for (const cluster::Seat& seat : row.seats) {
      if (serial != cluster::directory_serial && (seat.stage == Stage::voting || seat.gateway))
        resident_of(scene, atlas.node_of(seat.id))
            .replica(seat.id)
            .judge_final_state(scene.judge.registers());
    }
  }
}

Flaw awake(Scene& scene) {
  const Atlas& atlas = *scene.newest_atlas();
  for (const auto& [serial, row] : atlas.keyspaces()) {
    const auto never_sleeps = [&](const cluster::Seat& seat) {
      return seat.gateway || (seat.stage != Stage::gone && !atlas.is_seat(seat.id));
    };
    if (std::ranges::any_of(row.seats, never_sleeps) || !has_a_leader(row)) continue;
    for (const cluster::Seat& seat : row.seats) {
      const node::Keyspace* replica = seat.stage == Stage::gone
                                          ? nullptr
                                          : resident_of(scene, atlas.node_of(seat.id)).pool().replica(serial);
      if (replica != nullptr && !replica->asleep()) return row.spec.name + " is awake";
    }
  }
  return std::nullopt;
}

}  // namespace quorate::sim::pool
