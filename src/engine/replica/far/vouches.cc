#include "replica/far/vouches.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorate::replica {

namespace {

constexpr Duration between_vouches = 10ms;
constexpr unsigned most_vouches_under_way = 128;
constexpr std::size_t most_known = 256;

}  // namespace

void Vouches::read(const Env& env, Duration stale, ReadDone done) {
  const Instant needed = env.now - at_least(stale, common_.config.settings);
  const auto enough = std::ranges::lower_bound(known_, needed, {}, &Known::at);
  if (enough != known_.end()) return reads_.read_from(env, enough->index, std::move(done));
  reads_.read(env, replicated_log::ReadMode::lease,
              [this, asked = env.now, done = std::move(done)](Outcome<Index> outcome) mutable {
                if (outcome) note({asked, *outcome});
                done(outcome);
              });
}

// Of those that are applied, the latest is enough.
void Vouches::note(Known known) {
  if (!known_.empty() && known.at <= known_.back().at) return;
  known_.push_back(known);
  const Index applied = common_.state.applied().index;
  while (known_.size() > most_known || (known_.size() > 1 && known_[1].index <= applied)) known_.pop_front();
}

void Vouches::on_frame(const Env& env, const Vouch& vouch) {
  if (const auto moment = soundings_.moment_of(vouch.echo, env.now)) note({*moment, vouch.index});
}

bool Vouches::wanted(const Soundings::Link& link, Instant now) const {
  return link.last.wants_vouches && soundings_.heard(link, now);
}

void Vouches::begin(const Env& env, bool for_itself) {
  if (!running_) vouch(env, for_itself);
}

// The echoes are taken before the read begins, so its index covers their moment.
void Vouches::vouch(const Env& env, bool for_itself) {
  running_ = false;
  if (!common_.leads() || common_.lineage.byzantine()) return;
  std::vector<std::pair<NodeId, Echo>> readers;
  for (const auto& [member, link] : soundings_.links()) {
    if (const auto echo = soundings_.echo(link, env.now); echo && wanted(link, env.now))
      readers.emplace_back(member, *echo);
  }
  if (readers.empty() && !for_itself) return;
  running_ = true;
  common_.host.set_timer(timer, env.now + between_vouches);
  if (under_way_ >= most_vouches_under_way) return;
  ++under_way_;
  reads_.read(env, replicated_log::ReadMode::lease,
              [this, asked = env.now, readers = std::move(readers)](const Outcome<Index>& outcome) {
                --under_way_;
                if (!outcome) return;
                note({asked, *outcome});
                for (const auto& [member, echo] : readers) common_.send(member, Vouch{echo, *outcome});
              });
}

}  // namespace quorate::replica
