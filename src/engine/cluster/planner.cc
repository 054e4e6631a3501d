#include "cluster/planner.h"

#include <utility>

#include "cluster/placement.h"
#include "cluster/rules.h"
#include "cluster/shard_groups.h"

namespace quorate::cluster {

void Planner::look() {
  const node::Keyspace* directory = site_->replica(directory_serial);
  if (directory == nullptr || directory->leader() != directory->self()) planned_ = 0;
  if (directory == nullptr || directory->leader() != directory->self() || under_way_ != 0) return;
  const Atlas& atlas = site_->atlas;
  if (atlas.version() == charter_version) return ask(Found{atlas.since(0)});
  Health health = pulse_->health();
  if (planned_ == atlas.version() && health == health_) return;
  planned_ = atlas.version();
  health_ = std::move(health);
  for (const Move& move : plan(atlas, health_, site_->config.leader_pin)) {
    const std::string what = move.leads     ? "is to be led by " + site_->name_of(atlas.node_of(move.leads))
                             : move.gateway ? "gets a gateway at " + site_->name_of(move.add_at)
                             : move.add_at
                                 ? "gets a replica at " + site_->name_of(move.add_at)
                                 : "gives up its replica at " + site_->name_of(atlas.node_of(move.retire));
    site_->say(node::Tap::Level::info, "keyspace " + atlas.keyspace(move.serial)->spec.name + " " + what);
    ask(move);
  }
  remove_those_that_left();
  drop_orphans();
}

// The shards of a keyspace that was dropped.
void Planner::drop_orphans() {
  constexpr std::size_t most_at_once = 32;
  for (const auto& [serial, row] : site_->atlas.keyspaces()) {
    const auto group = ShardGroup::of(row.spec);
    if (group && site_->atlas.keyspace(group->keyspace) == nullptr && under_way_ < most_at_once)
      ask(Drop{serial});
  }
}

void Planner::remove_those_that_left() {
  for (const auto& [id, row] : site_->atlas.nodes()) {
    const SetDuty remove{id, Duty::removed};
    if (row.duty == Duty::leaving && effect_of(remove, site_->atlas)) ask(remove);
  }
}

void Planner::ask(Change change) {
  ++under_way_;
  calls_->call_again(std::move(change), [this](const std::expected<void, Refusal>& outcome) {
    --under_way_;
    if (!outcome) planned_ = 0;
  });
}

}  // namespace quorate::cluster
