#include "server/far/place_text.h"

#include <algorithm>
#include <optional>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/accrual.h"
#include "core/id_text.h"
#include "replica/far/settings.h"

namespace quorate::server {
namespace {

using replica::By;
using replica::Chart;
using PlaceRows = std::vector<std::vector<std::string>>;

std::string place_ms(std::optional<Duration> time) {
  return time ? fmt::format("{:.1f}", Accrual::ms(*time)) : "-";
}

std::string place_columns(const PlaceRows& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) text += fmt::format("{:{}}  ", row[i], widths[i]);
    text.resize(text.find_last_not_of(' ') + 1);
    text += '\n';
  }
  return text;
}

const char* place_role(const Chart& chart, const Chart::Site& site) {
  if (!site.heard) return "unheard";
  if (site.station.witness) return "witness";
  if (site.id == chart.leader) return "leader";
  return site.votes ? "voter" : "learner";
}

bool may_keep_lead(const Chart::Site& site) { return site.votes && site.heard && !site.station.witness; }

std::string members_and_trips(const Chart& chart) {
  PlaceRows rows{{"MEMBER", "REGION", "ROLE", "PRIORITY", "WRITES/S", "DISK"}};
  for (const auto& site : chart.sites) rows[0].push_back(name_of(site));
  for (const auto& site : chart.sites) {
    const replica::Station& its = site.station;
    rows.push_back({name_of(site), its.region.empty() ? "-" : one_line(its.region), place_role(chart, site),
                    its.priority == replica::Far::pinned ? "pinned" : std::to_string(its.priority),
                    fmt::format("{:.1f}", static_cast<double>(its.writes) / 1000), place_ms(its.disk)});
    for (const auto& to : chart.sites)
      rows.back().push_back(place_ms(trip_time(site, to.id, By::experience)));
  }
  return "Members, their disks and their round trips, in ms:\n" + place_columns(rows);
}

std::string leaders_and_quorums(const Chart& chart) {
  const std::size_t least = std::min<std::size_t>(2, chart.quorum());
  PlaceRows rows{{"LEADER"}};
  for (std::size_t quorum = least; quorum <= chart.voters(); ++quorum)
    rows[0].push_back(fmt::format("QUORUM {}{}", quorum, quorum == chart.quorum() ? "*" : ""));
  rows[0].emplace_back("FOR THE WRITERS");
  const Chart::Site* fastest = nullptr;
  Duration best = Duration::max();
  for (const auto& site : chart.sites) {
    if (!may_keep_lead(site)) continue;
    rows.push_back({name_of(site)});
    for (std::size_t quorum = least; quorum <= chart.voters(); ++quorum)
      rows.back().push_back(place_ms(commit_time(chart, site, quorum, By::experience)));
    const auto time = write_time(chart, site, chart.quorum(), By::experience);
    rows.back().push_back(place_ms(time));
    if (!time || *time >= best) continue;
    best = *time;
    fastest = &site;
  }
  return "A commit under each leader, in ms. * is the quorum in force:\n" + place_columns(rows) +
         (fastest != nullptr ? "\nWrites are fastest under " + name_of(*fastest) + ".\n" : "");
}

boost::json::value place_value(std::optional<Duration> time) {
  return time ? boost::json::value(Accrual::ms(*time)) : boost::json::value();
}

}  // namespace

std::string place_text(const Chart& chart) {
  std::string text = members_and_trips(chart) + '\n' + leaders_and_quorums(chart);
  if (chart.patience != Duration()) {
    text += fmt::format("This member has a heartbeat of {:.0f} ms and a time-out of {:.0f} ms ({}).\n",
                        Accrual::ms(chart.heartbeat), Accrual::ms(chart.patience),
                        chart.adapts ? "adaptive" : "fixed");
  }
  return chart.choice.empty() ? text : text + "protocol = \"auto\": " + chart.choice + ".\n";
}

std::string place_json(const Chart& chart) {
  boost::json::array members;
  for (const auto& site : chart.sites) {
    boost::json::array trips;
    for (const auto& to : chart.sites) trips.push_back(place_value(trip_time(site, to.id, By::experience)));
    boost::json::array commits;  // for a quorum of 1, 2, ...
    for (std::size_t quorum = 1; quorum <= chart.voters() && may_keep_lead(site); ++quorum)
      commits.push_back(place_value(commit_time(chart, site, quorum, By::experience)));
    const auto write =
        may_keep_lead(site) ? write_time(chart, site, chart.quorum(), By::experience) : std::nullopt;
    members.push_back(
        boost::json::object{{"id", to_hex(site.id)},
                            {"name", name_of(site)},
                            {"region", site.station.region},
                            {"role", place_role(chart, site)},
                            {"priority", site.station.priority},
                            {"writes_a_second", static_cast<double>(site.station.writes) / 1000},
                            {"disk_ms", Accrual::ms(site.station.disk)},
                            {"round_trips_ms", std::move(trips)},
                            {"commits_ms", std::move(commits)},
                            {"write_ms", place_value(write)}});
  }
  return boost::json::serialize(boost::json::object{{"members", std::move(members)},
                                                    {"quorum", chart.quorum()},
                                                    {"adaptive", chart.adapts},
                                                    {"heartbeat_ms", Accrual::ms(chart.heartbeat)},
                                                    {"timeout_ms", Accrual::ms(chart.patience)},
                                                    {"choice", chart.choice}}) +
         '\n';
}

Chart chart_of(std::span<const Region> regions) {
  Chart chart;
  for (std::size_t from = 0; from < regions.size(); ++from) {
    replica::Station station{.name = fmt::format("n{}", from + 1),
                             .region = std::string(regions[from].name())};
    station.writes = 1000;
    for (std::size_t to = 0; to < regions.size(); ++to) {
      const Duration trip = round_trip(regions[from], regions[to]);
      station.distances.push_back({NodeId(to + 1), trip, trip});
    }
    chart.sites.push_back({.id = NodeId(from + 1), .station = std::move(station)});
  }
  return chart;
}

}  // namespace quorate::server
