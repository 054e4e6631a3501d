#include "replica/far/pacer.h"

#include <algorithm>
#include <utility>

namespace quorate::replica {

namespace {

constexpr std::int64_t intervals_of_a_waiver = 5;
// Enough to be refused, to fetch a log, and to win. Then the protocol's own timer is left to it.
constexpr unsigned most_stands = 8;
constexpr Duration far_from = 5ms;

}  // namespace

Surroundings Pacer::surroundings(Instant now) const {
  const NodeId self = common_.config.self;
  const std::size_t voters = common_.membership.voters().size();
  std::size_t to_elect = quorum::majority(voters);
  const Descriptor* runs = common_.lineage.find(common_.lineage.now().protocol);
  if (runs != nullptr && runs->write_quorum != 0 && runs->write_quorum < to_elect)
    to_elect = std::max(to_elect, voters + 1 - runs->write_quorum);
  Surroundings around{.ways = {}, .to_elect = to_elect - 1, .leads = common_.leads()};
  for (const auto& [member, link] : soundings_.links()) {
    if (link.trips.count() == 0) continue;
    const Distance* there = link.seen_from_there(self);
    const std::uint32_t arrive = (1000 - link.lost()) * (1000 - (there != nullptr ? there->lost : 0)) / 1000;
    around.ways.push_back({link.trips.least(), link.trips.typical(), link.judge.suspicious(),
                           std::max(own_disk_, link.last.station.disk), 1000 - arrive,
                           common_.membership.votes(member), soundings_.carries(link, now)});
    if (member != common_.leader) continue;
    around.to_leader = around.ways.back();
    around.leaders_heartbeat = link.last.heartbeat;
  }
  return around;
}

void Pacer::advise(Env& env, Advice advice) {
  const Config& config = common_.config;
  if (!config.far.adapts) return;
  const Surroundings around = surroundings(env.now);
  const Tempo tempo = tempo_of(around, config.settings, config.far.longest_patience);
  advice.round_trip = tempo.round_trip;
  advice.heartbeat = tempo.heartbeat;
  advice.patience = tempo.patience;
  advice.batch_bytes = std::min(config.settings.max_batch_bytes, common_.narrow_batch_bytes);
  advice.leases_from = leases_from_;
  // Far apart, two draws seldom differ by as much as an election takes.
  if (around.to_leader && around.to_leader->least >= far_from)
    advice.turn = far_from + 2 * tempo.round_trip * static_cast<std::int64_t>(rank());
  const Reign before = reign();
  const bool heeded = runner_.advise(env, advice);
  heeded_ = heeded ? before : Reign();
  tempo_ = heeded ? tempo : Tempo();
}

// The protocol hears of a waiver before any follower does.
void Pacer::tick(Env& env, Duration own_disk, bool leases_wanted) {
  own_disk_ = own_disk;
  if (common_.leads() && common_.config.far.adapts) name_heirs(env.now);
  if (common_.leads() && !leases_wanted)
    leases_from_ = env.now + intervals_of_a_waiver * common_.config.far.interval;
  advise(env);
}

void Pacer::tell(Sounding& sounding, Instant now) const {
  sounding.generation = reign().generation;
  sounding.heartbeat = tempo_.heartbeat != Duration() ? tempo_.heartbeat : common_.config.settings.heartbeat;
  if (resigned_.generation == sounding.generation) sounding.resigned = resigned_.epoch;
  if (common_.leads()) sounding.heirs = heirs_;
  if (!common_.leads() || heeded_ != reign() || leases_from_ <= now) return;
  sounding.leads = common_.epoch;
  sounding.waiver = leases_from_ - now;
}

void Pacer::heard(Env& env, NodeId from, const Sounding& sounding) {
  const Reign now = reign();
  if (now.epoch.none()) return;
  if (from == now.leader && !sounding.heirs.empty()) heirs_ = sounding.heirs;
  // It may have named a successor, who is to have the first turn.
  if (now == Reign{sounding.generation, from, sounding.resigned}) return leader_is_gone(env, step());
  if (now != Reign{sounding.generation, from, sounding.leads} || !sounding.echo) return;
  const auto made = soundings_.moment_of(*sounding.echo, env.now);
  if (!made) return;
  waived_ = now;
  waived_until_ = *made + at_least(sounding.waiver, common_.config.settings);
}

void Pacer::link_lost(const Env& env) {
  if (!common_.config.far.adapts) return;
  lost_ = reign();
  common_.host.set_timer(lost_timer, env.now);
}

void Pacer::leader_is_gone(Env& env, Duration wait) {
  // A leader that has resigned says so in each sounding, which must not put the election off.
  if (const Reign now = reign(); std::exchange(gone_, now) != now || stands_left_ == 0)
    begin_standing(env, wait);
  advise(env, {.gone = common_.leader, .gone_epoch = common_.epoch});
}

bool Pacer::pump(Env& env) {
  const Reign now = reign();
  if (now == seen_ || !common_.config.far.adapts) return false;
  const Reign before = std::exchange(seen_, now);
  const bool same_epoch = before.generation == now.generation && before.epoch == now.epoch;
  const bool resigned = same_epoch && before.leader == common_.config.self && tempo_.patience != Duration();
  if (resigned) resigned_ = before;
  advise(env);
  if (now.leader) {
    stands_left_ = 0;
    std::erase(heirs_, now.leader);
  } else if (!same_epoch) {
    begin_standing(env, tempo_.patience);  // an election is under way
  } else if (stands_left_ == 0 && !resigned) {
    begin_standing(env, step());  // the protocol has just stood by itself
  }
  return resigned;
}

// The members come one after the other, the best leader first, so that they do not split the vote.
void Pacer::begin_standing(const Env& env, Duration wait) {
  stands_left_ = 0;
  if (tempo_.patience == Duration() || common_.config.far.witness) return;
  if (heirs_.empty()) name_heirs(env.now);
  if (rank() == heirs_.size()) return;
  stands_left_ = most_stands;
  common_.host.set_timer(stand_timer, env.now + wait + step() * static_cast<std::int64_t>(rank()));
}

// The leader does, since members that each went by their own figures would not agree on the order.
void Pacer::name_heirs(Instant now) {
  const Chart chart = chart_(now);
  heirs_.clear();
  for (const Chart::Site* heir : heirs(chart)) heirs_.push_back(heir->id);
}

std::size_t Pacer::rank() const {
  return static_cast<std::size_t>(std::ranges::find(heirs_, common_.config.self) - heirs_.begin());
}

void Pacer::stand(Env& env) {
  if (stands_left_ == 0) return;
  if (--stands_left_ != 0) common_.host.set_timer(stand_timer, env.now + step());
  advise(env, {.stand = true});
}

bool Pacer::timer(Env& env, TimerId id) {
  if (id == stand_timer) {
    stand(env);
  } else if (id == gather_timer) {
    gathering_ = false;
  } else if (id == lost_timer) {
    // A closed link proves nothing: the leader may live. It is the waiver that makes this safe.
    if (lost_ == reign() && waived_ == lost_ && env.now < waived_until_) leader_is_gone(env, {});
  } else {
    return false;
  }
  return true;
}

bool Pacer::gathers(const Env& env) {
  if (tempo_.gather == Duration() || !common_.leads()) return false;
  if (env.now >= next_batch_) {
    next_batch_ = env.now + tempo_.gather;
    return false;
  }
  if (!std::exchange(gathering_, true)) common_.host.set_timer(gather_timer, next_batch_);
  return true;
}

}  // namespace quorate::replica
