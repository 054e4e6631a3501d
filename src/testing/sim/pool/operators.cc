#include "sim/pool/operators.h"

#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "cluster/admission.h"
#include "cluster/shard_groups.h"
#include "sim/kernel/draw.h"

namespace quorate::sim::pool {
namespace {

using cluster::Duty;

template <class Rows>
const auto& any_row(const Rows& rows, Rng& rng) {
  return std::next(rows.begin(), static_cast<std::ptrdiff_t>(rng.below(rows.size())))->second;
}

std::uint64_t draw_bytes(Rng& rng) { return rng.between(largest_shard / 4, largest_shard); }

}  // namespace

// Two may found it at once.
void Operators::start() {
  to_join_ = scene_->plot.nodes - scene_->plot.founders;
  to_create_ = scene_->plot.keyspaces + scene_->options.shards;
  const bool sharded = scene_->options.shards != 0;
  for (std::uint32_t n = 0; n < to_join_; ++n) {
    const Duration late = sharded && 3 * n < scene_->plot.nodes ? 7s : 0s;
    scene_->in(late + scene_->rng.between(1s, 3s),
               [this] { join(scene_->add_machine(), [this] { --to_join_; }); });
  }
  for (std::uint32_t n = 0; n < scene_->plot.keyspaces; ++n)
    scene_->in(scene_->rng.between(1s, 4s), [this] { set_up(false); });
  for (std::uint32_t n = 0; n < scene_->options.shards; ++n)
    scene_->in(scene_->rng.between(4s, 7s), [this] { set_up(true); });
  if (sharded) ++to_create_, scene_->in(3s, [this] { ask_for_gateways(); });
  scene_->in(3s, [this] { act(); });
}

void Operators::set_up(bool shard) {
  create(shard, [this, shard](bool created) {
    if (created) return void(--to_create_);
    scene_->in(300ms, [this, shard] { set_up(shard); });
  });
}

void Operators::ask_for_gateways() {
  const cluster::Atlas* atlas = scene_->newest_atlas();
  const cluster::KeyspaceRow* file = atlas != nullptr ? atlas->keyspace_named(file_keyspace) : nullptr;
  const auto again = [this] { scene_->in(300ms, [this] { ask_for_gateways(); }); };
  if (file == nullptr) return again();
  ask("gateways", cluster::Amend{.serial = file->serial, .gateways = true},
      [this, again](const Outcome& outcome, Resident&) { outcome ? void(--to_create_) : again(); });
}

void Operators::ask(const std::string& what, cluster::Change change,
                    std::function<void(const Outcome&, Resident&)> then) {
  Resident* at = scene_->any_that_runs();
  ++open_;
  const auto end = [this, what, at, then = std::move(then)](const Outcome& outcome) {
    --open_;
    scene_->say(fmt::format("operator: {}: {}", what, outcome ? "done" : outcome.error().words));
    then(outcome, at != nullptr ? *at : *scene_->residents.front());
  };
  if (at == nullptr) return end(std::unexpected(cluster::Refusal{true, "no node runs"}));
  at->pool().refresh([at, end, change = std::move(change)](const Outcome& fresh) {
    fresh ? at->pool().change(change, end)
          : end(std::unexpected(cluster::Refusal{true, fresh.error().words}));
  });
  at->machine().settle();
}

void Operators::join(Resident& newcomer, std::function<void()> then) {
  ask(fmt::format("n{} joins", newcomer.id().value), cluster::Admit{newcomer.id(), newcomer.description()},
      [this, &newcomer, then = std::move(then)](const Outcome& outcome, Resident& at) {
        if (!outcome) return scene_->in(300ms, [this, &newcomer, then] { join(newcomer, then); });
        newcomer.admit(cluster::seed_for(at.pool().atlas(), newcomer.id()));
        scene_->in(exponential(scene_->rng, 50ms), [&newcomer, then] {
          newcomer.start();
          then();
        });
      });
}

std::uint32_t Operators::draw_replicas() {
  if (scene_->plot.sturdy) return scene_->rng.chance(0.85) ? 3 : 5;
  return static_cast<std::uint32_t>(scene_->rng.below(5));
}

// Each name is asked for once. So a refusal that it exists tells of a command that ran twice.
void Operators::create(bool shard, std::function<void(bool)> then) {
  // The shards of a keyspace that is not there would be dropped. The directory always is.
  const std::string name = shard ? cluster::ShardGroup{cluster::directory_serial, keyspaces_.size()}.name()
                                 : fmt::format("k{}", keyspaces_.size());
  keyspaces_[name] = Fate::unknown;
  const cluster::Spec spec{.name = name,
                           .model = std::string(shard ? cluster::shard_model : ""),
                           .protocol = scene_->one_of(scene_->plot.protocols),
                           .replicas = draw_replicas()};
  ask("create " + name, cluster::Create{spec, {}, shard ? draw_bytes(scene_->rng) : 0},
      [this, name, then = std::move(then)](const Outcome& outcome, Resident& at) {
        if (outcome) ++scene_->result.keyspaces;
        if (!outcome && outcome.error().words.contains("already"))
          scene_->kernel.verdict.fail("at most once",
                                      name + " was asked for once, and " + outcome.error().words);
        const bool dropped = scene_->judge.is_doomed(name);
        if (!dropped && (outcome || outcome.error().final))
          keyspaces_[name] = outcome ? Fate::there : Fate::absent;
        if (!dropped && outcome && at.pool().atlas().keyspace_named(name) == nullptr)
          scene_->kernel.verdict.fail("operators",
                                      "a node says that " + name + " is created, and does not show it");
        then(outcome.has_value());
      });
}

void Operators::drop(const cluster::KeyspaceRow& row) {
  const std::string name = row.spec.name;
  const bool may = keyspaces_.contains(name);  // not that of the file, nor the directory
  if (may && scene_->judge.is_doomed(name)) return;
  if (may) scene_->judge.may_be_dropped(name), keyspaces_[name] = Fate::unknown;
  ask("drop " + name, cluster::Drop{row.serial}, [this, name, may](const Outcome& outcome, Resident&) {
    if (outcome && !may) scene_->kernel.verdict.fail("operators", name + " was dropped");
    if (may && (outcome || outcome.error().final)) keyspaces_[name] = outcome ? Fate::absent : Fate::there;
  });
}

void Operators::amend(const cluster::KeyspaceRow& row) {
  if (row.serial == cluster::directory_serial) return;
  cluster::Amend amend{row.serial};
  if (is_shard(row) && scene_->rng.chance(0.5)) {
    amend.bytes = draw_bytes(scene_->rng);
  } else if (scene_->rng.chance(0.5)) {
    amend.replicas = draw_replicas();
  } else if (row.pinned) {
    amend.pinned = false;
  } else {
    amend.protocol = scene_->one_of(scene_->plot.protocols);
  }
  ask(fmt::format("set {} to {} replicas, '{}'", row.spec.name, amend.replicas.value_or(0), amend.protocol),
      amend, [](const Outcome&, Resident&) {});
}

bool Operators::may_spare_one() const {
  std::size_t staying = 0;
  for (const auto& each : scene_->residents) {
    if (each->admitted() && !spared_.contains(each->id())) ++staying;
  }
  return staying > (scene_->plot.sturdy ? 3U : 1U);
}

void Operators::set_duty(const cluster::NodeRow& row) {
  const Duty duty = scene_->one_of<Duty>({Duty::active, Duty::draining, Duty::draining, Duty::leaving});
  if (duty != Duty::active && !spared_.contains(row.id) && !may_spare_one()) return;
  if (duty != Duty::active) spared(row.id);
  ask(fmt::format("duty {} for n{}", static_cast<int>(duty), row.id.value), cluster::SetDuty{row.id, duty},
      [](const Outcome&, Resident&) {});
}

void Operators::act() {
  if (stopped_) return;
  Rng& rng = scene_->rng;
  scene_->in(exponential(rng, scene_->plot.large ? 100ms : 700ms), [this] { act(); });
  const Resident* at = scene_->any_that_runs();
  if (at == nullptr || at->pool().atlas().keyspaces().empty()) return;
  const cluster::Atlas& atlas = at->pool().atlas();
  switch (rng.below(8)) {
    case 0: return join(scene_->add_machine(), [] {});
    case 1:
    case 2: return create(false, [](bool) {});
    case 3: return drop(any_row(atlas.keyspaces(), rng));
    case 4:
    case 5: return amend(any_row(atlas.keyspaces(), rng));
    default: return set_duty(any_row(atlas.nodes(), rng));
  }
}

// A keyspace that is pinned to a dead node is set free first.
void Operators::remove_the_dead() {
  const cluster::Atlas& atlas = *scene_->newest_atlas();
  for (const auto& each : scene_->residents) {
    const cluster::NodeRow* row = atlas.node(each->id());
    if (!idle() || !each->machine().gone() || row == nullptr || row->duty >= Duty::leaving) continue;
    const cluster::KeyspaceRow* file = atlas.keyspace_named(file_keyspace);
    const bool pinned = file != nullptr && file->pinned && atlas.seat_at(*file, row->id) != nullptr;
    const cluster::Change change =
        pinned ? cluster::Change(cluster::Amend{.serial = file->serial, .pinned = false})
               : cluster::SetDuty{row->id, Duty::leaving};
    ask(fmt::format("remove n{}, which is dead", row->id.value), change, [](const Outcome&, Resident&) {});
  }
}

std::optional<std::string> Operators::flaw_in(const cluster::Atlas& atlas) const {
  for (const auto& [name, fate] : keyspaces_) {
    const bool listed = atlas.keyspace_named(name) != nullptr;
    if (fate == Fate::there && !listed) return name + " was created and not dropped, and is not there";
    if (fate == Fate::absent && listed) return name + " was refused or dropped, and is there";
  }
  return std::nullopt;
}

}  // namespace quorate::sim::pool
