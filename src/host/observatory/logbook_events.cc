// What a node notes of itself, once a second.
#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include "cluster/pool.h"
#include "observatory/logbook.h"
#include "observatory/meter.h"
#include "runtime/clock.h"
#include "runtime/links.h"

namespace quorate::server {
namespace {

std::uint64_t count_of(const Durations& times) {
  return std::accumulate(times.counts.begin(), times.counts.end(), std::uint64_t{0});
}

}  // namespace

using dashboard::Level;

void Logbook::note(dashboard::Event event) {
  constexpr std::size_t most_events = 200;
  if (event.at == Duration()) event.at = wall_time();
  if (events_.size() == most_events) events_.pop_front();
  events_.push_back(std::move(event));
}

void Logbook::look() {
  node_.lanes().gather();
  const Instant now = runtime::now();
  dashboard::Point point{.covered = now - std::exchange(looked_at_, now)};
  for (runtime::Keyspace* keyspace : replicas()) look_at(*keyspace, point);
  const Durations times = node_.flush_times();
  const dashboard::Timing flushes{
      count_of(times), std::chrono::duration_cast<Duration>(std::chrono::duration<double>(times.sum))};
  point.flushing = {flushes.count - flushes_.count, flushes.sum - flushes_.sum};
  flushes_ = flushes;
  history_.add(wall_time(), point);
  look_at_progress();
  look_at_links();
  look_at_pool();
  if (const bool low = node_.low_on_space(); low != std::exchange(low_on_space_, low)) {
    note({.level = low ? Level::critical : Level::fine,
          .kind = "alarm",
          .about = node_.id(),
          .says = fmt::format("the disk of {} {}", name_of(node_.id()),
                              low ? "is nearly full" : "has room again")});
  }
  timer_.expires_after(1s);
  timer_.async_wait([this](boost::system::error_code cancelled) {
    if (!cancelled) look();
  });
}

void Logbook::look_at(runtime::Keyspace& keyspace, dashboard::Point& point) {
  Meter& meter = meter_of(keyspace);
  if (keyspace.asleep() && meter.idle()) return;
  dashboard::add_to(point, meter.take_point(point.covered));
  dashboard::Replica now = describe(keyspace);
  auto elections = meter.take_elections();
  // Where members may lie, the lead may go round with every block.
  if (now.byzantine && elections.size() > 2) elections.clear();
  for (const Meter::Election& election : elections) {
    const NodeId node = election.leader.none() ? node_.id() : node_.node_of(election.leader);
    note({election.at, election.leader.none() ? Level::warning : Level::note, "election", now.keyspace, node,
          election.leader.none()  ? "the leader is lost"
          : election.epoch.none() ? name_of(node) + " leads"
                                  : fmt::format("{} leads in term {}", name_of(node), election.epoch.value)});
  }
  if (!meter.last.seats.empty()) compare(meter.last, now);
  meter.last = {
      .protocol = std::move(now.protocol), .seats = std::move(now.seats), .alarms = std::move(now.alarms)};
}

void Logbook::compare(const dashboard::Replica& before, const dashboard::Replica& now) {
  const auto tell = [&](Level level, const char* kind, std::string says) {
    note({.level = level, .kind = kind, .keyspace = now.keyspace, .says = std::move(says)});
  };
  if (before.protocol != now.protocol)
    tell(Level::note, "change", "the protocol is " + now.protocol + " from here on");
  for (const dashboard::Seat& seat : now.seats) {
    const auto was = std::ranges::find(before.seats, seat.member, &dashboard::Seat::member);
    if (was == before.seats.end() || was->votes != seat.votes)
      tell(Level::note, "change",
           name_of(seat.node) + (seat.votes ? " became a voter" : " became a learner"));
  }
  for (const dashboard::Seat& seat : before.seats) {
    if (std::ranges::count(now.seats, seat.member, &dashboard::Seat::member) == 0)
      tell(Level::note, "change", name_of(seat.node) + " is a member no more");
  }
  for (const std::string& alarm : now.alarms) {
    if (std::ranges::count(before.alarms, alarm) == 0)
      tell(Level::critical, "alarm", "the alarm " + alarm + " was raised");
  }
  for (const std::string& alarm : before.alarms) {
    if (std::ranges::count(now.alarms, alarm) == 0)
      tell(Level::fine, "alarm", "the alarm " + alarm + " is over");
  }
}

void Logbook::look_at_progress() {
  if (looked_at_ < progress_noted_at_ + 10s) return;
  progress_noted_at_ = looked_at_;
  const auto before = std::exchange(progress_, {});
  const auto keep = [&](const std::string& name, std::uint64_t applied) {
    const auto known = before.find(name);
    progress_[name] = {known != before.end() ? std::optional(known->second.newer) : std::nullopt, applied};
  };
  const runtime::Keyspace* directory = pool_ != nullptr ? pool_->replica(cluster::directory_serial) : nullptr;
  for (runtime::Keyspace* each : replicas())
    keep(each == directory ? dashboard::directory_name : each->name(), each->replica().applied().value);
  for (const auto& [name, shown] : shown_) {
    if (!progress_.contains(name)) keep(name, describe(*shown.config, nullptr).applied);
  }
}

void Logbook::look_at_links() {
  constexpr std::size_t kept = 8;
  const auto push = [](auto& latest, auto value) {
    if (latest.size() == kept) latest.erase(latest.begin());
    latest.push_back(value);
  };
  auto before = std::exchange(links_, {});
  for (const auto& peer : node_.peers()) {
    Watched& link = links_[peer.id] = std::move(before[peer.id]);
    const std::uint64_t pings = count_of(peer.round_trips);
    const auto delay = config_.site.delays.find(peer.id);  // of `quorate dev --regions`; pings pass it by
    const Duration delayed = delay == config_.site.delays.end() ? Duration() : 2 * delay->second;
    if (std::exchange(link.pings, pings) != pings)
      push(link.round_trips, Duration(peer.round_trip) + delayed);
    // A link may have been lost and found since the last look.
    const std::uint64_t lost = node_.wiring().losses_of(peer.id);
    const std::uint64_t fresh = lost - std::exchange(link.lost, lost);
    for (std::uint64_t each = 0; each < std::min<std::uint64_t>(fresh, kept); ++each)
      push(link.losses, looked_at_);
    const auto tell = [&](Level level, const char* words) {
      note({.level = level, .kind = "link", .about = peer.id, .says = name_of(peer.id) + words});
    };
    const bool was_up = std::exchange(link.up, peer.connected);
    if (fresh != 0 && (was_up || lost == fresh)) tell(Level::warning, " is out of reach");
    if (peer.connected && lost != 0 && (fresh != 0 || !was_up)) tell(Level::fine, " is within reach again");
  }
}

void Logbook::look_at_pool() {
  if (pool_ == nullptr || pool_->atlas().version() == atlas_version_) return;
  const cluster::Atlas& atlas = pool_->atlas();
  const bool tells = std::exchange(atlas_version_, atlas.version()) != 0;
  const auto before = std::exchange(pooled_, {});
  for (const auto& [serial, row] : atlas.keyspaces()) {
    pooled_[serial] = row.spec.name;
    if (tells && !row.from_file && serial != cluster::directory_serial && !before.contains(serial))
      note({.kind = "change", .keyspace = row.spec.name, .says = "the keyspace was created"});
  }
  for (const auto& [serial, name] : before) {
    if (!pooled_.contains(serial))
      note({.kind = "change", .keyspace = name, .says = "the keyspace was dropped"});
  }
  static constexpr std::array<const char*, 4> duties{" serves in the pool", " drains", " leaves the pool",
                                                     " was removed"};
  for (const auto& [id, row] : atlas.nodes()) {
    const auto duty = std::min(static_cast<std::size_t>(row.duty), duties.size() - 1);
    const auto [known, fresh] = duties_.try_emplace(id, duty);
    if ((std::exchange(known->second, duty) != duty || fresh) && tells)
      note({.kind = "change", .about = id, .says = name_of(id) + duties[duty]});
  }
}

}  // namespace quorate::server
