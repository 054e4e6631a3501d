#include "cluster/survey.h"

#include <algorithm>
#include <utility>

namespace quorate::cluster {

void Survey::ask(Surveyed done) {
  next_.push_back(std::move(done));
  if (waiting_.empty()) begin();
}

void Survey::begin() {
  waiting_ = std::exchange(next_, {});
  id_ = site_->random();
  loads_ = {{site_->self(), own(id_)}};
  silent_.clear();
  for (const auto& [id, row] : site_->atlas.nodes()) {
    if (id == site_->self() || pulse_->dead(id)) continue;
    silent_.insert(id);
    site_->send(id, Inquire{id_});
  }
  site_->set_timer(Timer::survey, silent_.empty() ? Duration() : 3 * site_->timeout());
}

void Survey::on(NodeId from, Load load) {
  if (load.id != id_ || silent_.erase(from) == 0) return;
  loads_[from] = std::move(load);
  if (silent_.empty()) site_->set_timer(Timer::survey, {});
}

void Survey::finish() {
  const Loads loads = std::exchange(loads_, {});
  silent_.clear();
  for (Surveyed& done : std::exchange(waiting_, {})) done(loads);
  if (waiting_.empty() && !next_.empty()) begin();
}

Load Survey::own(std::uint64_t id) const {
  Load load{.id = id, .requests_a_second = rate_, .stopped = hosting_->stopped()};
  load.version = site_->atlas.version();
  if (site_->listener != nullptr) load.unapplied = site_->listener->unapplied();
  for (const auto& [serial, keyspace] : site_->open) {
    if (!keyspace->asleep()) ++load.awake;
    if (keyspace->leader() != keyspace->self()) continue;
    load.led.push_back({serial, keyspace->generation().number, keyspace->epoch(),
                        keyspace->replica().applied(), keyspace->asleep()});
  }
  return load;
}

// The sum falls when a replica leaves. Then one figure is too low.
void Survey::tend() {
  const Duration passed = site_->now() - counted_at_;
  if (passed < 2s) return;
  std::uint64_t requests = 0;
  for (const auto& [serial, keyspace] : site_->open) requests += keyspace->requests();
  for (const auto& [id, group] : site_->node.stateful()) requests += group->requests();
  rate_ = (requests - std::min(requests, requests_)) * 1000 / static_cast<std::uint64_t>(passed / 1ms);
  requests_ = requests;
  counted_at_ = site_->now();
}

// A leader that sleeps may not know that it was replaced.
Leaders leaders_in(const Survey::Loads& loads) {
  Leaders leaders;
  for (const auto& [node, load] : loads) {
    for (const Led& led : load.led) {
      auto& [by, known] = leaders[led.serial];
      if (by.none() || std::pair(led.generation, led.epoch) > std::pair(known.generation, known.epoch))
        by = node, known = led;
    }
  }
  return leaders;
}

}  // namespace quorate::cluster
