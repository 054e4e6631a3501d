#include "replica/far/chart.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "core/accrual.h"
#include "core/id_text.h"
#include "core/one_line.h"
#include "quorum/quorum.h"
#include "replica/far/settings.h"

namespace quorate::replica {

namespace {

// A move costs a pause, so it must gain so much. A leader is always busier than its followers, and that must
// not look like slowness.
constexpr Duration worth_a_move = 10ms;
constexpr Duration slower_by = 50ms;
constexpr Duration unreached = 5s;  // a writer's way to a leader that it has no link to

struct Prospect {  // of one leader
  Duration near;
  Duration real;
  [[nodiscard]] Duration drag() const { return real - near; }  // what distance does not explain
};

std::optional<Prospect> prospect_of(const Chart& chart, const Chart::Site& leader) {
  const auto near = write_time(chart, leader, chart.quorum(), By::distance);
  const auto real = write_time(chart, leader, chart.quorum(), By::experience);
  if (!near || !real) return std::nullopt;
  return Prospect{*near, *real};
}

double writes_in(const Chart& chart) {
  double all = 0;
  for (const auto& site : chart.sites) all += site.heard ? static_cast<double>(site.station.writes) : 0;
  return all;
}

std::optional<Move> move_between(const Chart& chart, const Chart::Site& leader, const Chart::Site& heir) {
  const auto now = prospect_of(chart, leader);
  const auto then = prospect_of(chart, heir);
  if (!now || !then) return std::nullopt;
  const auto gain = [](Duration here, Duration there) {
    return fmt::format("a write takes {:.1f} ms, and would take {:.1f} ms", Accrual::ms(here),
                       Accrual::ms(there));
  };
  const bool sound = then->drag() < now->drag() + slower_by / 2;
  if (sound && heir.station.priority > leader.station.priority) {
    return Move{
        heir.id, Move::Why::priority,
        heir.station.priority == Far::pinned ? "the lead is pinned there" : "it has a higher priority"};
  }
  if (chart.adapts && now->drag() >= then->drag() + slower_by && 2 * then->real <= now->real)
    return Move{heir.id, Move::Why::slow, "this node is slow: " + gain(now->real, then->real)};
  const bool places = chart.adapts || !leader.station.region.empty();
  const bool nearer = now->near - then->near >= std::max(worth_a_move, now->near / 5);
  if (places && sound && nearer && heir.station.priority == leader.station.priority && writes_in(chart) > 0)
    return Move{heir.id, Move::Why::far, "it is nearer to the writers: " + gain(now->near, then->near)};
  return std::nullopt;
}

}  // namespace

const Chart::Site* Chart::find(NodeId id) const {
  const auto found = std::ranges::find(sites, id, &Site::id);
  return found == sites.end() ? nullptr : &*found;
}

std::size_t Chart::voters() const {
  return static_cast<std::size_t>(std::ranges::count(sites, true, &Site::votes));
}

std::size_t Chart::quorum() const {
  const std::size_t majority = quorum::majority(voters());
  return write_quorum == 0 ? majority : std::min(write_quorum, majority);
}

std::optional<Duration> trip_time(const Chart::Site& from, NodeId to, By by) {
  if (from.id == to) return Duration();
  const auto link = std::ranges::find(from.station.distances, to, &Distance::to);
  if (!from.heard || link == from.station.distances.end()) return std::nullopt;
  return by == By::distance ? link->least : link->typical;
}

std::optional<Duration> commit_time(const Chart& chart, const Chart::Site& leader, std::size_t quorum,
                                    By by) {
  const auto disk = [by](const Chart::Site& site) {
    return by == By::distance ? Duration() : site.station.disk;
  };
  std::vector<Duration> answers;
  for (const auto& site : chart.sites) {
    if (const auto trip = trip_time(leader, site.id, by); trip && site.votes)
      answers.push_back(*trip + disk(site));
  }
  if (quorum == 0 || answers.size() < quorum) return std::nullopt;
  std::ranges::sort(answers);
  return std::max(answers[quorum - 1], disk(leader));  // it applies only what is on its own disk
}

std::optional<Duration> write_time(const Chart& chart, const Chart::Site& leader, std::size_t quorum, By by) {
  auto time = commit_time(chart, leader, quorum, by);
  if (!time) return std::nullopt;
  const double all = writes_in(chart);
  for (const auto& site : chart.sites) {
    if (!site.heard || site.station.writes == 0) continue;
    const auto thousandths = static_cast<std::int64_t>(static_cast<double>(site.station.writes) / all * 1000);
    *time += trip_time(leader, site.id, by).value_or(unreached) * thousandths / 1000;
  }
  return time;
}

std::vector<const Chart::Site*> heirs(const Chart& chart) {
  const std::size_t to_elect =
      std::max(quorum::majority(chart.voters()), chart.voters() + 1 - chart.quorum());
  std::vector<std::tuple<std::uint32_t, std::int64_t, std::size_t>> ranked;
  for (std::size_t i = 0; i < chart.sites.size(); ++i) {
    const auto& site = chart.sites[i];
    const bool able = site.votes && site.heard && site.station.fit && !site.station.witness;
    if (!able || site.id == chart.leader || !commit_time(chart, site, to_elect, By::distance)) continue;
    // In coarse steps, so that members whose figures differ a little come to the same order.
    const Duration time = write_time(chart, site, chart.quorum(), By::experience).value_or(unreached);
    ranked.emplace_back(Far::pinned - site.station.priority, time / worth_a_move, i);
  }
  std::ranges::sort(ranked);
  std::vector<const Chart::Site*> all;
  all.reserve(ranked.size());
  for (const auto& each : ranked) all.push_back(&chart.sites[std::get<2>(each)]);
  return all;
}

std::optional<Move> better_leader(const Chart& chart, Index level) {
  const Chart::Site* leader = chart.find(chart.leader);
  if (leader == nullptr) return std::nullopt;
  auto able = heirs(chart);
  std::erase_if(able, [&](const auto* heir) { return !trip_time(*leader, heir->id, By::distance); });
  if (leader->station.witness && !able.empty()) {
    // A witness has no state to bring to one that is far behind.
    const auto* furthest = *std::ranges::max_element(
        able, {}, [&](const auto* heir) { return std::min(heir->station.applied, level); });
    return Move{furthest->id, Move::Why::witness, "this node is a witness"};
  }
  for (const auto* heir : able) {
    if (heir->station.applied < level) continue;
    if (auto move = move_between(chart, *leader, *heir)) return move;
  }
  return std::nullopt;
}

std::string name_of(const Chart::Site& site) {
  return site.station.name.empty() ? to_hex(site.id) : one_line(site.station.name);
}

}  // namespace quorate::replica
