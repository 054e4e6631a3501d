#include "dashboard/overview.h"

#include <algorithm>
#include <tuple>

#include "core/id_text.h"
#include "dashboard/diagnosis.h"
#include "dashboard/heat.h"
#include "dashboard/history.h"

namespace quorate::dashboard {
namespace {

using Replicas = std::map<NodeId, const Replica*>;  // of one keyspace
using Reaches = std::map<NodeId, Reach>;

Reaches reaches_in(const Survey& survey) {
  Reaches all;
  for (const auto& [id, known] : survey.nodes)
    all[id] = survey.answers.contains(id) ? Reach::answers : Reach::down;
  for (const auto& [from, answer] : survey.answers) {
    for (const Link& link : answer.report.links) {
      const auto at = all.find(link.to);
      if (link.up && at != all.end())
        at->second = std::min(at->second, from == survey.self ? Reach::silent : Reach::beyond);
    }
  }
  return all;
}

std::map<std::string, Replicas> replicas_in(const Survey& survey, const Sight& sight) {
  std::map<std::string, Replicas> all;
  for (const auto& [node, answer] : survey.answers) {
    for (const Replica& replica : answer.report.replicas) all[replica.keyspace][node] = &replica;
  }
  for (const Replica& placed : survey.placed) all.try_emplace(placed.keyspace, Replicas{{NodeId(), &placed}});
  if (sight.whole) return all;
  std::set<std::string> seen{sight.keyspace};
  if (const auto own = all.find(sight.keyspace); own != all.end()) {
    for (const auto& [node, replica] : own->second) {
      for (const Shard& shard : replica->shards) seen.insert(shard.keyspace);
    }
  }
  std::erase_if(all, [&](const auto& each) { return !seen.contains(each.first); });
  return all;
}

std::vector<Hot> summed(const Replicas& replicas, std::vector<Hot> Replica::* list) {
  std::map<Bytes, double> sums;
  for (const auto& [node, replica] : replicas) {
    for (const Hot& hot : replica->*list) sums[hot.key] += hot.writes;
  }
  std::vector<Hot> all;
  all.reserve(sums.size());
  for (const auto& [key, writes] : sums) all.push_back({key, writes});
  keep_hottest(all);
  return all;
}

Reach reach_of(const Reaches& reaches, NodeId node) {
  const auto found = reaches.find(node);
  return found == reaches.end() ? Reach::down : found->second;
}

// A node that answers knows best whether it leads. Of another one, its followers' word is taken.
const Replica* with_leader(const Replicas& replicas, const Reaches& reaches) {
  const Replica* best = nullptr;
  for (const auto& [node, replica] : replicas) {
    const Reach reach = reach_of(reaches, replica->leader);
    if (reach == Reach::down || (reach == Reach::answers && replica->leader != node)) continue;
    if (best == nullptr ||
        std::tie(replica->generation, replica->epoch) > std::tie(best->generation, best->epoch))
      best = replica;
  }
  return best;
}

Replica put_together(const Replicas& replicas, const Reaches& reaches) {
  const auto progress = [](const auto& each) {
    return std::tie(each.second->generation, each.second->applied);
  };
  Replica whole = *std::ranges::max_element(replicas, {}, progress)->second;
  const Replica* led = with_leader(replicas, reaches);
  whole.leader = led != nullptr ? led->leader : NodeId();
  if (led != nullptr) whole.epoch = led->epoch;
  whole.writes = whole.reads = 0;
  for (const auto& [node, replica] : replicas) {
    whole.writes += replica->writes;
    whole.reads += replica->reads;
    whole.committed = std::max(whole.committed, replica->committed);
    whole.elections = std::max(whole.elections, replica->elections);
    whole.has_login = whole.has_login || replica->has_login;
    whole.has_tls = whole.has_tls || replica->has_tls;
    if (whole.facts.empty()) whole.facts = replica->facts;  // a replica that serves nobody has none
    if (whole.shards.empty()) whole.shards = replica->shards;
    if (whole.quota == 0) std::tie(whole.bytes, whole.quota) = std::tie(replica->bytes, replica->quota);
    for (const auto& alarm : replica->alarms) {
      if (std::ranges::count(whole.alarms, alarm) == 0) whole.alarms.push_back(alarm);
    }
  }
  whole.hot_keys = summed(replicas, &Replica::hot_keys);
  whole.hot_ranges = summed(replicas, &Replica::hot_ranges);
  return whole;
}

// Keys belong to their keyspace: the rights at one port say nothing of those of another.
void hide_keys(Replica& whole, const Sight& sight) {
  const auto hide = [&](Bytes& key) {
    if (whole.keyspace != sight.keyspace || !sight.readable.contains(key)) key = {};
  };
  for (Hot& hot : whole.hot_keys) hide(hot.key);
  for (Hot& hot : whole.hot_ranges) hide(hot.key);
  for (Shard& shard : whole.shards) hide(shard.from);
}

KeyspaceView view_of(const Replicas& replicas, const Reaches& reaches, const Sight& sight) {
  KeyspaceView view{.whole = put_together(replicas, reaches)};
  hide_keys(view.whole, sight);
  view.spare = -static_cast<std::int64_t>(std::max(view.whole.quorum, 1U));
  std::uint64_t applied_before = 0;  // the most that any member had applied some seconds ago
  for (const auto& [node, replica] : replicas)
    applied_before = std::max(applied_before, replica->applied_before.value_or(0));
  for (const Seat& seat : view.whole.seats) {
    MemberView member{.node = seat.node, .votes = seat.votes, .reach = reach_of(reaches, seat.node)};
    if (const auto told = replicas.find(seat.node); told != replicas.end()) {
      member.lag = view.whole.committed - std::min(view.whole.committed, told->second->applied);
      member.rejoining = told->second->rejoining;
      member.url = told->second->url;
      member.trouble = told->second->trouble;
      member.stalled =
          told->second->applied_before == told->second->applied && told->second->applied < applied_before;
    }
    if (seat.votes && member.reach != Reach::down && !member.rejoining) ++view.spare;
    view.members.push_back(std::move(member));
  }
  return view;
}

void describe_node(NodeView& node, const Answer& answer, const std::map<NodeId, std::size_t>& places) {
  const Report& report = answer.report;
  if (!report.name.empty()) node.name = report.name;
  node.zone = report.zone;
  node.version = report.version;
  node.uptime = report.uptime;
  node.clock_ahead = answer.ahead;
  node.flush = report.flushing.mean();
  node.bytes_on_disk = report.bytes_on_disk;
  node.free_bytes = report.free_bytes;
  node.certificates = report.certificates;
  node.round_trips.resize(places.size());
  for (const Link& link : report.links) {
    if (const auto to = places.find(link.to); to != places.end())
      node.round_trips[to->second] = link.up ? link.round_trip : Duration(-1ms);
  }
}

std::vector<NodeView> nodes_of(const Survey& survey, const Reaches& reaches, const Overview& overview,
                               const std::map<std::string, Replicas>& replicas, bool all) {
  std::map<NodeId, NodeView> views;
  const auto view = [&](NodeId id) -> NodeView& {
    return views.try_emplace(id, NodeView{.id = id}).first->second;
  };
  view(survey.self);
  for (const auto& [id, known] : survey.nodes) {
    if (all) view(id);
  }
  for (const KeyspaceView& keyspace : overview.keyspaces) {
    for (const Seat& seat : keyspace.whole.seats) {
      ++view(seat.node).replicas;
      if (seat.node == keyspace.whole.leader) ++view(seat.node).leads;
    }
    for (const auto& [node, replica] : replicas.at(keyspace.whole.keyspace)) {
      if (!views.contains(node)) continue;
      view(node).writes += replica->writes;
      view(node).reads += replica->reads;
    }
  }
  std::vector<NodeView> nodes;
  for (auto& [id, node] : views) {
    const auto known = survey.nodes.find(id);
    const Known told = known != survey.nodes.end() ? known->second : Known{to_hex(id)};
    node.name = told.name;
    node.zone = told.zone;
    node.duty = told.duty;
    node.reach = reach_of(reaches, id);
    nodes.push_back(std::move(node));
  }
  // The shorter name first, so that n2 stands before n10.
  std::ranges::sort(nodes, {},
                    [](const NodeView& each) { return std::tuple(each.name.size(), each.name, each.id); });
  std::map<NodeId, std::size_t> places;
  for (const NodeView& node : nodes) places.emplace(node.id, places.size());
  for (NodeView& node : nodes) {
    if (const auto answer = survey.answers.find(node.id); answer != survey.answers.end())
      describe_node(node, answer->second, places);
  }
  return nodes;
}

std::vector<Moment> moments_of(const Survey& survey, const std::set<NodeId>& nodes) {
  const Duration step = step_of(survey.span);
  const std::int64_t last = survey.at / step;
  std::map<std::int64_t, std::pair<Moment, Point>> slots;
  for (const auto& [node, answer] : survey.answers) {
    if (!nodes.contains(node)) continue;
    const std::int64_t shift = answer.ahead / step;
    for (const Point& point : answer.report.points) {
      if (point.slot > last + shift || point.slot <= last + shift - slots_of(survey.span)) continue;
      const double seconds = std::max(std::chrono::duration<double>(point.covered).count(), 0.5);
      auto& [moment, sum] = slots[point.slot - shift];
      moment.writes += static_cast<double>(point.writes) / seconds;
      moment.reads += static_cast<double>(point.reads) / seconds;
      add_to(sum, point);
    }
  }
  if (survey.span == Span::minutes) slots.erase(last);  // not every node has filled it yet
  std::vector<Moment> moments;
  moments.reserve(slots.size());
  for (const auto& [slot, both] : slots) {
    const auto& [rates, sum] = both;
    moments.push_back({slot * step, rates.writes, rates.reads, sum.writing.mean(), sum.writing.most,
                       sum.reading.mean(), sum.flushing.mean()});
  }
  return moments;
}

void add_ports(Overview& overview, const Survey& survey, const std::map<std::string, Replicas>& keyspaces) {
  std::map<std::pair<PortUse, std::string>, std::set<std::string>> open;
  for (const NodeView& node : overview.nodes) {
    const auto answer = survey.answers.find(node.id);
    if (answer == survey.answers.end()) continue;
    overview.ports_untried += answer->second.report.ports_untried;
    for (const OpenPort& port : answer->second.report.open_ports) {
      if (port.keyspace.empty() || keyspaces.contains(port.keyspace))
        open[{port.use, port.keyspace}].insert(port.url);
    }
  }
  for (const auto& [which, urls] : open)
    overview.open_ports.push_back({which.second, which.first, {urls.begin(), urls.end()}});
}

// What several nodes tell at about the same time is one event. What one node tells twice is two.
std::vector<EventView> events_of(const Survey& survey, const std::set<NodeId>& nodes,
                                 const std::map<std::string, Replicas>& keyspaces, bool all) {
  constexpr std::size_t most_events = 200;
  constexpr Duration together = 6s;
  std::vector<EventView> told;
  for (const auto& [node, answer] : survey.answers) {
    for (Event event : answer.report.events) {
      const bool seen =
          event.keyspace.empty() ? nodes.contains(event.about) : keyspaces.contains(event.keyspace);
      event.at -= answer.ahead;
      if (all || (seen && nodes.contains(node))) told.push_back({std::move(event), {node}});
    }
  }
  std::ranges::stable_sort(told, {}, [](const EventView& each) { return each.event.at; });
  std::vector<EventView> events;
  std::map<std::pair<std::string, std::string>, std::size_t> latest;
  for (EventView& each : told) {
    const auto [at, fresh] = latest.try_emplace({each.event.keyspace, each.event.says}, events.size());
    if (!fresh && each.event.at - events[at->second].event.at < together &&
        std::ranges::count(events[at->second].seen_by, each.seen_by.front()) == 0) {
      events[at->second].seen_by.push_back(each.seen_by.front());
    } else {
      at->second = events.size();
      events.push_back(std::move(each));
    }
  }
  std::ranges::reverse(events);
  events.resize(std::min(events.size(), most_events));
  return events;
}

}  // namespace

std::set<Bytes> keys_in(const Survey& survey, const std::string& keyspace) {
  std::set<Bytes> keys;
  for (const auto& [node, answer] : survey.answers) {
    for (const Replica& replica : answer.report.replicas) {
      if (replica.keyspace != keyspace) continue;
      for (const Hot& hot : replica.hot_keys) keys.insert(hot.key);
      for (const Hot& hot : replica.hot_ranges) keys.insert(hot.key);
      for (const Shard& shard : replica.shards) keys.insert(shard.from);
    }
  }
  return keys;
}

const Replica* replica_in_sight(const Survey& survey, const Sight& sight, const std::string& keyspace) {
  const auto all = replicas_in(survey, sight);
  const auto found = all.find(keyspace);
  if (found == all.end() || found->second.contains(NodeId())) return nullptr;
  return std::ranges::max_element(found->second, {}, [](const auto& each) { return each.second->applied; })
      ->second;
}

Overview overview_of(const Survey& survey, const Sight& sight) {
  const Reaches reaches = reaches_in(survey);
  const auto replicas = replicas_in(survey, sight);
  Overview overview{.self = survey.self, .at = survey.at, .dev = survey.dev};
  for (const auto& [name, each] : replicas) overview.keyspaces.push_back(view_of(each, reaches, sight));
  overview.nodes = nodes_of(survey, reaches, overview, replicas, sight.whole);
  std::set<NodeId> nodes;
  for (NodeView& node : overview.nodes) {
    nodes.insert(node.id);
    std::erase_if(node.certificates, [&](const Certificate& each) {
      return !each.keyspace.empty() && !replicas.contains(each.keyspace);
    });
  }
  overview.step = step_of(survey.span);
  overview.span = overview.step * slots_of(survey.span);
  overview.moments = moments_of(survey, nodes);
  overview.events = events_of(survey, nodes, replicas, sight.whole);
  add_ports(overview, survey, replicas);
  diagnose(overview, survey);

  auto& keyspaces = overview.keyspaces;
  const auto own = [&](const KeyspaceView& each) { return each.whole.keyspace == sight.keyspace; };
  overview.keyspace_count = keyspaces.size();
  std::erase_if(keyspaces,
                [&](const auto& each) { return !own(each) && !each.whole.keyspace.contains(sight.find); });
  std::ranges::stable_sort(keyspaces, std::greater(),
                           [&](const auto& each) { return std::pair(own(each), each.level); });
  keyspaces.resize(std::min(keyspaces.size(), sight.most_keyspaces));
  return overview;
}

}  // namespace quorate::dashboard
