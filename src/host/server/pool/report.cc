#include "server/pool/report.h"

#include <algorithm>
#include <array>
#include <map>

#include "cluster/shard_groups.h"
#include "cluster/witnesses.h"
#include "config/changed_settings.h"
#include "config/keyspace_text.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

constexpr std::array standings = {"alive", "suspect", "dead", "dead"};
constexpr std::array duties = {"active", "draining", "leaving", "removed"};
constexpr std::array stages = {"joining", "voting", "retiring", "gone"};

template <class Enum>
const char* word(const std::array<const char*, 4>& words, Enum value) {
  return words.at(std::min<std::size_t>(static_cast<std::size_t>(value), words.size() - 1));
}

using cluster::Leaders;

void describe(quoratepb::PoolKeyspace& to, const cluster::KeyspaceRow& row, const cluster::Atlas& atlas,
              const cluster::Survey::Loads& loads, const Leaders& leaders) {
  to.set_name(row.spec.name);
  to.set_model(row.spec.model);
  to.set_protocol(row.runs);
  to.set_generation(row.generation);
  to.set_next_protocol(row.next_protocol);
  to.set_port(row.spec.port);
  to.set_wanted_replicas(row.spec.replicas);
  to.set_from_file(row.from_file);
  to.set_pinned(row.pinned);
  for (const cluster::Seat& seat : row.seats) {
    if (seat.stage == cluster::Stage::gone || seat.gateway) continue;
    const NodeId node = atlas.node_of(seat.id);
    const auto load = loads.find(node);
    auto& replica = *to.add_replicas();
    replica.set_node(node.value);
    replica.set_member(seat.id.value);
    replica.set_stage(word(stages, seat.stage));
    replica.set_stopped(load != loads.end() && std::ranges::count(load->second.stopped, row.serial) != 0);
  }
  const auto leader = leaders.find(row.serial);
  if (leader == leaders.end()) return;
  to.set_leader(leader->second.first.value);
  to.set_applied(leader->second.second.applied.value);
  to.set_asleep(leader->second.second.asleep);
}

void add_progress(quoratepb::PoolKeyspace& to, const cluster::KeyspaceRow& row, const cluster::Atlas& atlas,
                  const cluster::Survey::Loads& loads) {
  to.mutable_changes()->insert(row.spec.changes.begin(), row.spec.changes.end());
  for (const auto& [id, load] : loads) {
    if (load.version == 0 || !atlas.has(id)) continue;
    const std::string& name = atlas.node(id)->machine.name;
    const auto its = std::ranges::find(load.unapplied, row.serial, &cluster::Unapplied::serial);
    if (load.version < row.version || (its != load.unapplied.end() && its->failure.empty())) {
      to.add_applying(name);
    } else if (its != load.unapplied.end()) {
      (*to.mutable_failures())[name] = one_line(its->failure);
    }
  }
}

// A node whose file has the keyspace listens where that says, and the atlas does not know where that is.
void add_addresses(quoratepb::PoolKeyspace& to, const cluster::KeyspaceRow& row, const cluster::Atlas& atlas,
                   const Config& config, bool of_replicas) {
  const auto keyspace = keyspace_of(row.spec, config);
  const bool tls = keyspace && std::ranges::any_of(keyspace->listen, &net::Address::tls);
  to.set_tls(tls);
  to.set_settings(text_with(row.spec.settings, row.spec.changes).value_or(row.spec.settings));
  std::map<std::uint32_t, std::string> in_order;
  for (const auto& [id, node] : atlas.nodes()) {
    if (node.duty == cluster::Duty::removed || node.machine.host.empty()) continue;
    if (cluster::is_witness(&node) && (of_replicas || node.machine.listens.contains(row.spec.name))) continue;
    if (of_replicas && atlas.seat_at(row, id) == nullptr) continue;
    const auto own = node.machine.listens.find(row.spec.name);
    in_order[node.number] =
        own != node.machine.listens.end()
            ? own->second
            : net::to_url({node.machine.host, static_cast<std::uint16_t>(row.spec.port), tls});
  }
  // A node tells the atlas the scheme of its file, and `keyspace set` may have changed that.
  const bool tls_changed =
      std::ranges::any_of(row.spec.changes, [](const auto& each) { return each.first.starts_with("tls"); });
  for (auto& [number, url] : in_order) {
    if (auto address = net::parse_address(url); address && tls_changed) {
      address->tls = tls;
      url = net::to_url(*address);
    }
    to.add_addresses(url);
  }
}

void describe(quoratepb::PoolNode& to, const cluster::NodeRow& row, const cluster::Pool& pool,
              const cluster::Survey::Loads& loads) {
  to.set_id(row.id.value);
  to.set_name(row.machine.name);
  to.set_zone(row.machine.zone);
  to.set_host(row.machine.host);
  for (const auto& url : row.machine.peer_urls) to.add_peer_urls(url);
  to.set_state(word(standings, pool.pulse().standing(row.id)));
  to.set_duty(word(duties, row.duty));
  const auto load = loads.find(row.id);
  if (load == loads.end()) return;
  to.set_answered(true);
  to.set_leads(static_cast<std::uint32_t>(load->second.led.size()));
  to.set_awake(static_cast<std::uint32_t>(load->second.awake));
  to.set_requests_a_second(load->second.requests_a_second);
}

}  // namespace

quoratepb::PoolSurveyResponse report_on(const cluster::Pool& pool, const cluster::Survey::Loads& loads,
                                        const quoratepb::PoolSurveyRequest& asked, const Config& config) {
  const std::string& keyspace = asked.keyspace();
  const cluster::Atlas& atlas = pool.atlas();
  const Leaders leaders = leaders_in(loads);
  quoratepb::PoolSurveyResponse report;
  report.set_founded(true);
  std::map<NodeId, std::uint32_t> replicas;
  for (const auto& [serial, row] : atlas.keyspaces()) {
    for (const cluster::Seat& seat : row.seats)
      replicas[atlas.node_of(seat.id)] += seat.stage != cluster::Stage::gone ? 1 : 0;
    if (serial == cluster::directory_serial) {
      describe(*report.mutable_directory(), row, atlas, loads, leaders);
    } else if (!cluster::ShardGroup::of(row.spec) && (keyspace.empty() || keyspace == row.spec.name)) {
      auto& to = *report.add_keyspaces();
      describe(to, row, atlas, loads, leaders);
      add_progress(to, row, atlas, loads);
      if (!keyspace.empty() || asked.for_backup()) add_addresses(to, row, atlas, config, asked.for_backup());
    }
  }
  std::map<std::uint32_t, const cluster::NodeRow*> in_order;
  for (const auto& [id, row] : atlas.nodes()) {
    if (row.duty != cluster::Duty::removed) in_order[row.number] = &row;
  }
  for (const auto& [number, row] : in_order) {
    auto& to = *report.add_nodes();
    describe(to, *row, pool, loads);
    to.set_replicas(replicas[row->id]);
  }
  return report;
}

quoratepb::PoolSurveyResponse report_on_files(const Config& config) {
  quoratepb::PoolSurveyResponse report;
  for (const Keyspace& keyspace : config.keyspaces) {
    auto& to = *report.add_keyspaces();
    to.set_name(keyspace.name);
    to.set_model(keyspace.model);
    to.set_protocol(keyspace.protocol);
    to.set_from_file(true);
    to.set_tls(std::ranges::any_of(keyspace.listen, &net::Address::tls));
    for (const auto& url : keyspace.client_urls) to.add_addresses(url);
  }
  return report;
}

}  // namespace quorate::server
