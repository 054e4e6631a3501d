#include "cluster/roles.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "replica/far/chart.h"

namespace quorate::cluster {
namespace {

// A handover to a replica that lags stops the writes. So a node that is back gets time to catch up.
constexpr Duration first_wait_to_hand_over = 2s;
constexpr Duration longest_wait_to_hand_over = 30s;
constexpr int most_handovers_at_once = 8;

// Priorities and distances come before an even share. None: its links were not measured lately, as in a
// sleep.
std::optional<bool> would_keep_the_lead(NodeId heir, node::Keyspace& keyspace, Instant now) {
  if (!keyspace.replica().far().sounds) return true;
  replica::Chart chart = keyspace.replica().chart(now);
  if (keyspace.asleep() || chart.find(heir) == nullptr || !chart.find(heir)->heard) return std::nullopt;
  chart.leader = heir;
  return !replica::better_leader(chart, Index());
}

}  // namespace

void Roles::tend() {
  const Instant now = site_->now();
  std::map<Serial, Astray> still;
  int handovers = 0;
  for (const auto& [serial, keyspace] : site_->open) {
    const KeyspaceRow* row = site_->atlas.keyspace(serial);
    if (row == nullptr) continue;
    const Seat* own = row->gateways ? row->seat(keyspace->self()) : nullptr;
    if (own != nullptr && own->gateway && !caught_up(own->id)) catch_up(*keyspace);
    if (!is_astray(*row, *keyspace)) continue;
    const auto known = astray_.find(serial);
    Astray& astray = still[serial] = known != astray_.end()
                                         ? known->second
                                         : Astray{now + first_wait_to_hand_over, first_wait_to_hand_over};
    const std::optional<bool> keeps = would_keep_the_lead(row->leads, *keyspace, now);
    if (keeps) astray.due = *keeps ? std::min(astray.due, now + astray.wait) : Instant::max();
    if (now < astray.due || handovers == most_handovers_at_once) continue;
    ++handovers;
    keyspace->wake();
    if (!keeps) continue;
    astray.wait = std::min(2 * astray.wait, longest_wait_to_hand_over);
    astray.due = now + astray.wait;
    keyspace->transfer(row->leads, [](const replica::Outcome<Bytes>&) {});
  }
  astray_ = std::move(still);
  std::erase_if(caught_up_, [this](NodeId seat) { return site_->replica_at(seat) == nullptr; });
}

bool Roles::is_astray(const KeyspaceRow& row, node::Keyspace& keyspace) const {
  const Seat* heir = row.seat(row.leads);
  return heir != nullptr && heir->id != keyspace.self() && heir->stage == Stage::voting && !row.pinned &&
         !row.moving() && pulse_->alive(site_->atlas.node_of(heir->id)) &&
         keyspace.leader() == keyspace.self();
}

// A linearizable read ends when the replica has all that was committed before it.
void Roles::catch_up(node::Keyspace& keyspace) {
  const NodeId seat = keyspace.self();
  if (!keyspace.learner() || keyspace.leader().none() || !asking_.insert(seat).second) return;
  keyspace.read(replicated_log::ReadMode::quorum, [this, seat](const replica::Outcome<Index>& fresh) {
    asking_.erase(seat);
    if (!fresh) return;
    caught_up_.insert(seat);
    site_->has_news = true;
    site_->settle_soon();
  });
}

}  // namespace quorate::cluster
