#include "replica/far/chooser.h"

#include <fmt/format.h>

#include "core/accrual.h"

namespace quorate::replica {

bool Chooser::look(Instant now, const Far& far, const Chart& chart, const Descriptor& runs, bool agreed) {
  constexpr Duration worth_a_change = 1ms;
  const Chart::Site* leader = chart.find(chart.leader);
  const auto round =
      leader != nullptr ? commit_time(chart, *leader, chart.quorum(), By::experience) : std::nullopt;
  const double ms = Accrual::ms(round.value_or(Duration()));
  const bool twice = runs.family == Family::agreement;
  if (!agreed || !round) {
    reason_ = fmt::format("{} stays, since not every member is heard and lets the leader choose", runs.name);
  } else if (!twice || *round < worth_a_change) {
    reason_ =
        fmt::format("{} stays: a round to a quorum takes {:.1f} ms, and no change would pay", runs.name, ms);
  } else {
    if (!since_) since_ = now;
    const bool due = now - *since_ >= far.choose_after;
    reason_ = fmt::format(
        "the protocol {} to {}: {} takes two rounds of {:.1f} ms for a commit, and that takes one",
        due ? "changes" : "will change", far.usual_protocol, runs.name, ms);
    if (due) forget();
    return due;
  }
  forget();
  return false;
}

}  // namespace quorate::replica
