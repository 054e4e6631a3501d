#include "replica/far/placer.h"

#include <algorithm>
#include <utility>

namespace quorate::replica {

namespace {

constexpr std::size_t most_doublings_of_a_wait = 6;
constexpr std::int64_t settles_remembered = 120;
constexpr std::size_t looks_behind = 5;  // an heir has applied what was committed so many looks ago

}  // namespace

void Placer::note_change(Instant now) {
  changes_at_.push_back(now);
  if (changes_at_.size() > most_doublings_of_a_wait + 1) changes_at_.pop_front();
}

bool Placer::sees_new_leader(Instant now) {
  if (common_.leader.none() || leader_ == common_.leader) return false;
  doubted_ = std::exchange(leader_, common_.leader);
  if (now >= next_try_) note_change(now);
  committed_.clear();
  better_since_.reset();
  return true;
}

Duration Placer::wait_for(Move::Why why) const {
  if (why == Move::Why::witness) return {};
  const Duration settle = common_.config.far.settle;
  const std::size_t doublings =
      std::clamp<std::size_t>(changes_at_.size(), 1, most_doublings_of_a_wait + 1) - 1;
  return (why == Move::Why::priority ? settle / 5 : settle) * (std::int64_t{1} << doublings);
}

// A witness does not wait until it is plain who has died.
std::optional<Move> Placer::next_move(const Chart& chart) const {
  if (common_.config.far.witness) {
    Chart without = chart;
    for (auto& site : without.sites) site.heard = site.heard && site.id != doubted_;
    if (auto move = better_leader(without, committed_.front())) return move;
  }
  return better_leader(chart, committed_.front());
}

void Placer::look(Env& env, const Chart& chart, bool burdened) {
  while (!changes_at_.empty() &&
         env.now - changes_at_.front() > settles_remembered * common_.config.far.settle)
    changes_at_.pop_front();
  committed_.push_back(common_.committed);
  if (committed_.size() > looks_behind) committed_.pop_front();
  if (env.now < next_try_ || common_.changing || common_.lineage.byzantine()) return;
  const auto move = next_move(chart);
  if (!move || (burdened && move->why == Move::Why::slow)) return better_since_.reset();
  if (!better_since_) better_since_ = env.now;  // whichever heir it is: some may be about as good
  if (env.now - *better_since_ < wait_for(move->why)) return;
  better_since_.reset();
  doubted_ = move->to;
  next_try_ = env.now + 2 * chart.patience;
  if (move->why != Move::Why::witness) note_change(env.now);  // an attempt that fails costs a pause, too
  common_.host.inform("hands the lead to " + name_of(*chart.find(move->to)) + ", since " + move->words);
  // Not through Changes, which would ask the next leader for the same.
  const std::uint64_t id = common_.new_id();
  (void)runner_.ask(env, id, replicated_log::TransferLeadership{id, move->to});
}

}  // namespace quorate::replica
