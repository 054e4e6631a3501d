#include "redis/ring/rounds.h"

#include <algorithm>

#include "core/codec.h"
#include "node/node.h"

namespace quorate::eventual {
namespace {

constexpr const char* round_key = "ring/round";
constexpr const char* mending_key = "ring/mending";
// Others may be a round ahead. In the next one all learn of a change, and in the third they pass their rows
// on.
constexpr Round rounds_to_pass_on = 3;
constexpr std::size_t swept_at_once = 256;

}  // namespace

// Founders begin together: no round ends without each of them.
Rounds::Rounds(Site& site, const Peers& peers, const Coordinator& coordinator, AntiEntropy& anti_entropy,
               Handoff& handoff)
    : site_(&site),
      peers_(&peers),
      coordinator_(&coordinator),
      anti_entropy_(&anti_entropy),
      handoff_(&handoff) {
  node::Stateful& group = site.group;
  if (const auto kept = group.records().find(round_key); kept != group.records().end()) {
    site.round = codec::decode<Round>(kept->second).value_or(0);
  } else if (group.config().settings.initial.find(site.self) != nullptr) {
    site.round = 0;
  }
  first_round_ = charter_round_ = site.round.value_or(0);
  if (group.forgot()) {
    site.record(mending_key, Bytes::literal("1"));
    site.record(node::Stateful::forgot_key, {});  // in front of any entry: see without_old_rows()
    (void)group.mended();
  }
  site.note_first_start();
  site.whole = !group.records().contains(mending_key);
  if (!site.whole) site.say("REPAIR: this node has lost its data, and gets it from the other members");
}

void Rounds::follow_charter() {
  charter_round_ = site_->round.value_or(0);
  begin_term();
}

void Rounds::begin_term() {
  ++site_->term;
  site_->done = false;
  term_begun_ = site_->mark();
}

bool Rounds::hear(const Status& status) {
  const bool same_charter = status.charter == site_->charter_hash;
  if (!status.round) return false;
  if (!site_->round) {
    if (!same_charter) return false;
    first_round_ = charter_round_ = *status.round;
    enter(*status.round);
  }
  if (*status.round > *site_->round + 1) {
    if (same_charter) {
      site_->node.halt("keyspace '" + site_->group.config().name +
                       "': its data directory is an old copy, and would bring deleted keys back. Remove this "
                       "member, empty the directory and let it join as a new one");
    }
    return false;
  }
  if (*status.round > *site_->round) enter(*status.round);
  return *status.round + 1 >= *site_->round;
}

void Rounds::enter(Round round) {
  site_->round = round;
  site_->record(round_key, codec::encode(round));
  begin_term();
  entered_at_ = site_->now();
  clocks_.push_back(slowest_clock());
  if (clocks_.size() > rounds_to_spread) clocks_.pop_front();
  if (!site_->whole && round >= first_round_ + rounds_to_pass_on) {
    site_->whole = true;
    site_->record(mending_key, {});
    site_->say("this node has its data again");
  }
  anti_entropy_->tend();
}

void Rounds::tend() {
  if (!site_->done && site_->durable(term_begun_) && handoff_->has_delivered_all() &&
      coordinator_->has_ended_all_before(site_->term) && anti_entropy_->has_passed_all()) {
    site_->done = true;
    for (const auto& [member, peer] : peers_->all()) site_->greet(member);
  }
  const auto is_done = [this](const auto& each) {
    const Status& status = each.second.status;
    return status.done && status.round == site_->round && status.charter == site_->charter_hash;
  };
  if (site_->done && wanted() && std::ranges::all_of(peers_->all(), is_done)) enter(*site_->round + 1);
}

bool Rounds::wanted() const {
  const Store& store = site_->store;
  if (!site_->whole || (site_->charter.moving() && !next_layout_has_all())) return true;
  if (site_->now() < entered_at_ + site_->settings.round_time) return false;
  return std::min(store.next_due(Chore::tombstones), store.next_due(Chore::parts)) != UINT64_MAX ||
         store.next_due(Chore::expiry) <= static_cast<std::uint64_t>(slowest_clock()) ||
         std::max(store.last_change(), first_round_) + rounds_to_spread > *site_->round;
}

bool Rounds::next_layout_has_all() const {
  return site_->round && *site_->round >= charter_round_ + rounds_to_pass_on;
}

// A clock that is ahead erases nothing early.
std::int64_t Rounds::slowest_clock() const {
  std::int64_t slowest = site_->unix_ms();
  for (const auto& [member, peer] : peers_->all()) slowest = std::min(slowest, peer.status.unix_ms);
  return std::max<std::int64_t>(slowest, 0);
}

// An expired key is only hidden until any later time to live must have come. Each holder then removes it.
bool Rounds::sweep() {
  Store& store = site_->store;
  const Round round = *site_->round;
  bool any = store.collect(round, swept_at_once);
  if (clocks_.size() < rounds_to_spread) return any;
  const auto expired = store.due(Chore::expiry, static_cast<std::uint64_t>(clocks_.front()), swept_at_once);
  for (const std::string& key : expired) {
    if (!site_->owns_whole(range_of(key))) continue;  // it may lack that
    any = true;
    store.update(key, [this](Value& value) {
      Edit edit(value, site_->author());
      edit.remove_expired();
      edit.apply();
    });
  }
  return any;
}

}  // namespace quorate::eventual
