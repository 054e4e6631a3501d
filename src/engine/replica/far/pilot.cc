#include "replica/far/pilot.h"

#include <algorithm>
#include <utility>

namespace quorate::replica {

Pilot::Pilot(Common& common, Runner& runner, Flushes& flushes, Reads& reads, Snapshots& snapshots,
             ChangeProtocol change_protocol)
    : common_(common),
      flushes_(flushes),
      snapshots_(snapshots),
      change_protocol_(std::move(change_protocol)),
      soundings_(common),
      pacer_(common, runner, soundings_, [this](Instant now) { return chart(now); }),
      placer_(common, runner),
      vouches_(common, reads, soundings_),
      tail_(common.config.far.tail_bytes) {}

void Pilot::start(Env& env) {
  if (common_.config.far.sounds && !common_.halted) tick(env);
}

bool Pilot::timer(Env& env, TimerId id) {
  if (id == tick_timer) {
    tick(env);
  } else if (id == Vouches::timer) {
    vouches_.vouch(env, env.now < vouches_until_);
  } else {
    return pacer_.timer(env, id);
  }
  return true;
}

void Pilot::tick(Env& env) {
  constexpr std::uint64_t ticks_remembered = 16;
  const Duration interval = common_.config.far.interval;
  common_.host.set_timer(tick_timer, env.now + interval);
  const std::uint64_t rate = std::exchange(written_, 0) * static_cast<std::uint64_t>(1000s / interval);
  writes_ = (writes_ * (ticks_remembered - 1) + rate) / ticks_remembered;
  if (std::exchange(saw_large_, false)) burdened_until_ = env.now + common_.config.far.remembers;
  soundings_.tell_common(env.now);
  if (!active()) return;
  const bool leases_wanted = env.now < leases_until_ || std::ranges::any_of(
                                                            soundings_.links(),
                                                            [&](const auto& link) {
                                                              return link.second.last.wants_leases &&
                                                                     soundings_.heard(link.second, env.now);
                                                            });
  pacer_.tick(env, disk_.typical(), leases_wanted);
  sound(env);
  common_.config.far.witness ? cut_tail(env) : reach_tails();
  common_.leads() ? lead(env) : chooser_.forget();
}

void Pilot::lead(Env& env) {
  const Far& far = common_.config.far;
  vouches_.begin(env, env.now < vouches_until_);
  Chart now = chart(env.now);
  // A few writes, or old ones such as those of the start, say too little of a disk.
  if (timed_in_a_row_ < writes_timed || env.now > timed_until_) {
    for (Chart::Site& site : now.sites) site.station.disk = {};
  }
  placer_.look(env, now, env.now < burdened_until_);
  if (far.usual_protocol.empty() || !common_.leads()) return;
  const bool agreed = std::ranges::all_of(now.sites, [&](const Chart::Site& site) {
    return site.id == common_.config.self || (site.heard && soundings_.find(site.id)->last.chooses);
  });
  const Descriptor* runs = common_.lineage.find(common_.lineage.now().protocol);
  if (runs == nullptr || !chooser_.look(env.now, far, now, *runs, agreed)) return;
  common_.host.inform(chooser_.reason());
  change_protocol_(env, far.usual_protocol);
}

void Pilot::pump(Env& env) {
  if (!active()) return;
  if (pacer_.pump(env)) sound(env);
  if (placer_.sees_new_leader(env.now) && common_.leads()) lead(env);
}

Station Pilot::station(Instant now) const {
  const Far& far = common_.config.far;
  return {.name = far.name,
          .region = far.region,
          .priority = far.priority,
          .witness = far.witness,
          .fit = !common_.rejoining,
          .disk = disk_.typical(),
          .writes = writes_,
          .applied = common_.state.applied().index,
          .distances = soundings_.distances(now)};
}

void Pilot::sound(const Env& env, NodeId only) {
  Sounding sounding{.station = station(env.now),
                    .wants_leases = env.now < leases_until_,
                    .wants_vouches = env.now < vouches_until_,
                    .chooses = !common_.config.far.usual_protocol.empty()};
  // Where its log begins, or is to begin.
  if (common_.config.far.witness) sounding.station.applied = std::max(common_.lineage.cut(), wanted_cut_);
  pacer_.tell(sounding, env.now);
  soundings_.send(env, sounding, only);
}

// Whoever has not heard this process yet need not wait for the next tick.
void Pilot::on_frame(Env& env, NodeId from, Sounding&& sounding) {
  const bool stranger = !sounding.echo || sounding.echo->incarnation != common_.config.incarnation;
  if (!active() || !soundings_.take(env, from, std::move(sounding))) return;
  const Sounding& taken = soundings_.find(from)->last;
  const bool wants_vouches = taken.wants_vouches;
  if (taken.station.witness != common_.witnesses.contains(from)) soundings_.tell_common(env.now);
  pacer_.heard(env, from, taken);
  if (stranger) sound(env, from);
  if (wants_vouches) vouches_.begin(env, env.now < vouches_until_);
}

void Pilot::persisted(const Env& env, Ticket upto) {
  if (common_.timed.ticket.none() || upto < common_.timed.ticket) return;
  const Duration took = env.now - std::exchange(common_.timed, {}).since;
  if (env.now < burdened_until_) return;
  disk_.add(took);
  timed_in_a_row_ = env.now - took > timed_until_ ? 1 : timed_in_a_row_ + 1;
  timed_until_ = env.now + common_.config.far.settle / 2;
}

void Pilot::committed(const Entry& entry) {
  constexpr std::size_t large = 4U << 20U;
  saw_large_ = saw_large_ || entry.payload.size() >= large;
  tail_.committed(entry);
}

void Pilot::durable(Env& env, SnapshotMeta state) {
  if (!common_.config.far.witness) return snapshots_.durable(env, std::move(state));
  tail_.flushed(std::move(state));
  cut_tail(env);
}

// All keyspaces of a node share its log. So the short tail of a quiet one holds all that the others have
// written since, and the full members have no reason of their own to flush it.
void Pilot::pressed(Env& env) {
  constexpr Duration time_to_flush = 10s;
  if (!common_.config.far.witness || !active()) return;
  const Index cut = common_.lineage.cut();
  if (wanted_cut_ > cut) {
    if (env.now < wanted_since_ + time_to_flush) return;
    const bool safe = std::ranges::any_of(soundings_.links(), [&](const auto& each) {
      const Station& its = each.second.last.station;
      return !its.witness && its.applied >= wanted_cut_ && soundings_.heard(each.second, env.now);
    });
    if (!safe) return sound(env);  // the others may sleep. Else this tail may be the last copy
    common_.host.warn("the log is full, so this witness gives up entries that a full member has not flushed");
    given_up_ = wanted_cut_;
    cut_tail(env);
  }
  wanted_cut_ = common_.state.applied().index;
  wanted_since_ = env.now;
  if (wanted_cut_ > common_.lineage.cut()) sound(env);  // which wakes the keyspace
}

void Pilot::cut_tail(Env& env) {
  if (!common_.config.far.witness) return;
  Index all_have(UINT64_MAX);
  for (const NodeId voter : common_.membership.voters()) {
    if (voter == common_.config.self || common_.witnesses.contains(voter)) continue;
    const Soundings::Link* link = soundings_.find(voter);
    all_have = std::min(all_have, link != nullptr ? link->last.station.applied : Index());
  }
  if (auto cut = tail_.release(std::max(all_have, given_up_))) snapshots_.durable(env, *std::move(cut));
}

// A witness that was sent a state has no entries in front of it. After a restart this member must not need
// them. The same lets a witness that is pressed cut its log.
void Pilot::reach_tails() {
  for (const auto& [member, link] : soundings_.links()) {
    const Station& its = link.last.station;
    if (its.witness && its.applied > common_.lineage.cut() && its.applied <= common_.state.applied().index)
      flushes_.checkpoint();
  }
}

void Pilot::read_stale(const Env& env, Duration stale, ReadDone done) {
  const bool news = env.now >= std::exchange(vouches_until_, env.now + common_.config.far.remembers);
  reads_by_lease(env);
  if (news && active()) sound(env);
  vouches_.read(env, stale, std::move(done));
}

bool Pilot::needs_tail(Instant now) const {
  constexpr std::uint64_t near = 1024;  // entries; a member that lacks fewer gets them behind the change
  if (common_.witnesses.empty()) return false;
  return std::ranges::any_of(chart(now).sites, [&](const Chart::Site& site) {
    return site.votes && !site.station.witness &&
           (!site.heard || site.station.applied + near < common_.committed);
  });
}

Chart Pilot::chart(Instant now) const {
  const Config& config = common_.config;
  const Tempo& tempo = pacer_.tempo();
  Chart chart = soundings_.chart(now, station(now));
  chart.adapts = tempo.patience != Duration();
  chart.heartbeat = chart.adapts ? tempo.heartbeat : config.settings.heartbeat;
  chart.patience = chart.adapts ? tempo.patience : config.settings.election_timeout;
  if (common_.leads()) chart.choice = chooser_.reason();
  return chart;
}

}  // namespace quorate::replica
