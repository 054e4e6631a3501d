#include "replica/bft/clock.h"

#include <algorithm>
#include <utility>

#include "models/log_time.h"

namespace quorate::replica {

void Clock::begin_round(const Env& env) {
  State& state = common_.state;
  round_ = state.council().round;
  round_began_ = env.now;
  longest_ = std::clamp(state.model().may_rest() / 2, models::longest_tick,
                        state.council().may_rest() ? longest_rest : models::longest_tick);
  woken_ = false;
  holds_until_ = env.now;
  common_.host.set_timer(timer, env.now + common_.config.periodic_interval);
}

bool Clock::rests(Instant now) const {
  return !woken_ && longest_ > models::longest_tick && now - round_began_ > models::longest_tick;
}

void Clock::applied(const Env& env) {
  const Council& council = common_.state.council();
  if (council.round != round_) return begin_round(env);
  if (council.readings.empty()) return;
  if (rests(env.now)) common_.host.set_timer(timer, env.now);
  woken_ = true;
}

bool Clock::holds_reads(const Env& env) {
  if (rests(env.now)) {
    woken_ = true;
    read(env);
    if (reading_) holds_until_ = env.now + common_.config.periodic_interval;
  }
  return env.now < holds_until_;
}

// In every other round only: a wish counts as a short reading, and the others may never agree.
bool Clock::wishes_to_rest(Duration elapsed) const {
  return common_.config.resting_clock && !common_.state.council().may_rest() && round_ % 2 == 0 &&
         elapsed >= wish_to_rest && common_.state.model().may_rest() > 2 * models::longest_tick &&
         common_.host.all_able(resting_ability).has_value();
}

// Every voter asks its model, not the leader alone. The model is told the council's time with each command.
void Clock::read(const Env& env) {
  const Config& config = common_.config;
  common_.host.set_timer(timer, env.now + config.periodic_interval);
  const bool in_step = common_.state.generation().number >= common_.lineage.now().number;
  if (reading_ || !common_.membership.votes(config.self) || !in_step || common_.lineage.forgetful()) return;
  const Duration elapsed = env.now - round_began_;
  if (elapsed + config.periodic_interval <= common_.state.model().may_rest() &&
      elapsed + config.periodic_interval / 2 < (woken_ ? models::longest_tick : longest_))
    return;
  auto command =
      common_.state.model().periodic({config.self, config.incarnation, env.now.time_since_epoch()});
  if (!command) return;
  reading_ = true;
  commands_.report().reading =
      Reading{round_, wishes_to_rest(elapsed) ? wish_to_rest : std::min(elapsed, longest_)};
  commands_.propose(env, std::move(*command), [this](const Outcome<Bytes>&) { reading_ = false; }, 0);
}

}  // namespace quorate::replica
