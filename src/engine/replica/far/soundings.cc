#include "replica/far/soundings.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace quorate::replica {

namespace {

constexpr Duration oldest_echo = 30s;
constexpr std::uint64_t outage = 8;  // so many soundings lost in a row tell of that, and not of loss
// More than two packets, so that a narrow link can not bring it with its sounding.
constexpr std::size_t ballast_bytes = 4096;
constexpr std::uint64_t ballast_every = 50;  // soundings
constexpr Duration narrow_from = 1ms;        // for a Ballast: 4 MB a second, or less
constexpr std::size_t enough_widths = 3;
constexpr Duration a_batch_takes = 40ms;  // on a narrow link, where heartbeats wait behind it

void count_sounding(Soundings::Link& link, std::uint64_t ahead) {
  const std::uint64_t steps = ahead > outage ? 1 : ahead;
  link.missed <<= steps;
  for (std::uint64_t i = 1; i < steps; ++i) link.missed.set(i);
  link.counted = std::min<std::uint64_t>(link.counted + steps, link.missed.size());
}

// So that no sum of them overflows.
void bound_figures(Sounding& told) {
  const auto bound = [](Duration& time) { time = std::clamp(time, Duration(), oldest_echo); };
  for (Duration* time : {&told.station.disk, &told.waiver, &told.heartbeat}) bound(*time);
  for (Distance& distance : told.station.distances) {
    bound(distance.least);
    bound(distance.typical);
    distance.lost = std::min(distance.lost, 1000U);
  }
}

}  // namespace

Duration at_least(Duration time, const replicated_log::Settings& settings) {
  constexpr std::int64_t million = 1'000'000;
  return std::min<Duration>(time, 1h) * million / (million + settings.max_clock_drift_ppm);
}

void Latest::add(Duration time) {
  times_.push_back(time);
  if (times_.size() > most_) times_.pop_front();
}

Duration Latest::least() const { return times_.empty() ? Duration() : std::ranges::min(times_); }

Duration Latest::typical() const {
  constexpr std::size_t few = 5;
  if (times_.empty()) return {};
  std::vector<Duration> newest(times_.end() - static_cast<std::ptrdiff_t>(std::min(few, count())),
                               times_.end());
  std::ranges::sort(newest);
  return newest[(newest.size() - 1) / 2];
}

std::uint32_t Soundings::Link::lost() const {
  return static_cast<std::uint32_t>(1000 * missed.count() / std::max<std::uint64_t>(counted, 1));
}

// By the fastest: anything may hold one Ballast up.
std::uint64_t Soundings::Link::bytes_a_second() const {
  if (widths.count() < enough_widths || widths.least() < narrow_from) return 0;
  return std::max<std::uint64_t>(ballast_bytes * static_cast<std::uint64_t>(Duration(1s).count()) /
                                     static_cast<std::uint64_t>(widths.least().count()),
                                 1);
}

const Distance* Soundings::Link::seen_from_there(NodeId self) const {
  const auto found = std::ranges::find(last.station.distances, self, &Distance::to);
  return found == last.station.distances.end() ? nullptr : &*found;
}

const Soundings::Link* Soundings::find(NodeId member) const {
  const auto found = links_.find(member);
  return found == links_.end() ? nullptr : &found->second;
}

void Soundings::send(const Env& env, const Sounding& told, NodeId only) {
  const Membership& membership = common_.membership;
  const NodeId self = common_.config.self;
  std::erase_if(links_, [&](const auto& link) { return membership.find(link.first) == nullptr; });
  Frame frame(told);
  auto& sounding = std::get<Sounding>(frame);
  sounding.incarnation = common_.config.incarnation;
  sounding.sent = env.now.time_since_epoch();
  for (const Member& member : membership.members) {
    const bool both_learn = !membership.votes(member.id) && !membership.votes(self);
    if (member.id == self || both_learn || (only && member.id != only)) continue;
    Link& link = links_[member.id];
    sounding.number = ++link.sent;
    sounding.echo = echo(link, env.now);
    // A witness keeps its log from there. After a restart a member may have to learn anew what it had
    // applied.
    sounding.station.applied = !told.station.witness && (link.counted == 0 || link.last.station.witness)
                                   ? common_.lineage.cut()
                                   : told.station.applied;
    common_.host.send(member.id, codec::encode(frame));  // never packed: the other may be of any release
    // The first ones come in a row, so that a narrow link is known before it is loaded.
    const bool weighs = link.counted <= 2 * enough_widths || link.sent % ballast_every == 0;
    if (!weighs || !sounding.echo) continue;
    const Ballast ballast{link.sent, Bytes::adopt(std::string(ballast_bytes, '\0'))};
    common_.host.send(member.id, codec::encode(Frame(ballast)));
  }
}

bool Soundings::take(const Env& env, NodeId from, Sounding sounding) {
  if (common_.membership.find(from) == nullptr) return false;
  Link& link = links_[from];
  const bool known = link.counted != 0 && link.last.incarnation == sounding.incarnation;
  const bool fresh = heard(link, env.now);
  if (fresh && sounding.incarnation < link.last.incarnation) return false;
  if (fresh && known && sounding.number <= link.last.number) {
    if (const std::uint64_t late = link.last.number - sounding.number; late < link.missed.size())
      link.missed.reset(late);
    return false;
  }
  if (!known) {
    link.missed.reset();
    link.counted = 0;
  }
  count_sounding(link, known && sounding.number > link.last.number ? sounding.number - link.last.number : 1);
  bound_figures(sounding);
  if (sounding.echo) measure(link, *sounding.echo, env.now);
  link.last = std::move(sounding);
  link.heard = env.now;
  return true;
}

// One pause of either process must not lengthen the time-outs by all of its length. A delay that comes again
// counts for more each time.
void Soundings::measure(Link& link, const Echo& echo, Instant now) const {
  if (!moment_of(echo, now)) return;
  const Duration trip = std::max(now - Instant(echo.sent) - echo.held, Duration());
  link.confirmed = std::max(link.confirmed, Instant(echo.sent));
  link.trips.add(trip);
  const Duration usual = std::max(link.trips.typical(), link.judge.suspicious());
  link.judge.add(std::min(trip, usual + common_.config.settings.election_timeout));
}

void Soundings::take(const Env& env, NodeId from, const Ballast& ballast) {
  const auto link = links_.find(from);
  if (link != links_.end() && link->second.last.number == ballast.number && heard(link->second, env.now))
    link->second.widths.add(env.now - link->second.heard);
}

void Soundings::tell_common(Instant now) {
  constexpr std::size_t smallest_batch = 1024;
  common_.witnesses.clear();
  common_.narrow.clear();
  common_.narrow_batch_bytes = SIZE_MAX;
  for (const auto& [member, link] : links_) {
    if (link.last.station.witness) common_.witnesses.insert(member);
    const Distance* there = link.seen_from_there(common_.config.self);
    if (there == nullptr || there->bytes_a_second == 0 || !heard(link, now)) continue;
    if (common_.lineage.byzantine()) continue;
    common_.narrow.insert(member);
    if (!common_.leads() && member != common_.leader) continue;  // no batches go there
    if (!common_.membership.votes(member)) continue;             // a learner must not slow the writes of all
    const std::size_t batch = there->bytes_a_second / static_cast<std::uint64_t>(1s / a_batch_takes);
    common_.narrow_batch_bytes = std::min(common_.narrow_batch_bytes, std::max(batch, smallest_batch));
  }
}

std::optional<Echo> Soundings::echo(const Link& link, Instant now) const {
  if (now > link.heard + oldest_echo / 2) return std::nullopt;
  return Echo{link.last.incarnation, link.last.sent, now - link.heard};
}

std::optional<Instant> Soundings::moment_of(const Echo& echo, Instant now) const {
  const Instant sent(echo.sent);
  const bool sane =
      sent <= now && sent >= now - oldest_echo && echo.held >= Duration() && echo.held <= oldest_echo;
  if (!sane || echo.incarnation != common_.config.incarnation) return std::nullopt;
  return std::min(now, sent + at_least(echo.held, common_.config.settings));
}

Duration Soundings::lately(const Link& link) const {
  return 6 * common_.config.far.interval + 2 * link.judge.suspicious();
}

bool Soundings::heard(const Link& link, Instant now) const { return now <= link.heard + lately(link); }

bool Soundings::carries(const Link& link, Instant now) const { return now <= link.confirmed + lately(link); }

std::vector<Distance> Soundings::distances(Instant now) const {
  std::vector<Distance> all;
  for (const auto& [member, link] : links_) {
    if (carries(link, now))
      all.push_back({member, link.trips.least(), link.trips.typical(), link.lost(), link.bytes_a_second()});
  }
  return all;
}

Chart Soundings::chart(Instant now, Station own) const {
  Chart chart{.sites = {}, .leader = common_.leader};
  if (const Descriptor* runs = common_.lineage.find(common_.lineage.now().protocol))
    chart.write_quorum = runs->write_quorum;
  for (const Member& member : common_.membership.members) {
    auto& site = chart.sites.emplace_back(Chart::Site{member.id, member.role == Role::voter});
    const Link* link = find(member.id);
    site.heard = member.id == common_.config.self || (link != nullptr && heard(*link, now));
    if (link != nullptr) site.station = link->last.station;
  }
  const auto self = std::ranges::find(chart.sites, common_.config.self, &Chart::Site::id);
  if (self != chart.sites.end()) self->station = std::move(own);
  return chart;
}

}  // namespace quorate::replica
