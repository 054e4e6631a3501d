#include "sim/pool/trials.h"

#include <algorithm>

#include <fmt/format.h>

#include "sim/pool/rest.h"

namespace quorate::sim::pool {
namespace {

constexpr Duration to_sleep = 10s;
constexpr Duration to_replace_leaders = 3s;
constexpr Duration to_join = 20s;
constexpr Duration to_meet = 500ms;
constexpr Duration nap = 300ms;  // a sleep that ends about when an election time-out would

}  // namespace

void Trials::run() {
  Rng& rng = scene_->rng;
  const auto lose_briefly = [&](Duration sleep) { lose_the_links_of_one(sleep, rng.between(10ms, 80ms)); };
  fall_asleep();
  scene_->judge.forbid_elections(true);
  read_after(rng.between(0s, 20s));
  lose_briefly(rng.between(0ms, nap));
  if (!scene_->plot.large) {
    read_after(rng.between(0ms, nap));
    lose_briefly(rng.between(0s, 8s));
  }
  scene_->judge.forbid_elections(false);
  if (!scene_->plot.large) lose_the_links_of_one({}, 500ms);
  if (scene_->failed()) return;
  Resident& victim = *scene_->any_that_runs();
  kill_a_leader(victim);
}

void Trials::fall_asleep() {
  scene_->expect("sleep", [this] { return awake(*scene_); }, to_sleep);
}

// Nothing acknowledged is lost, and no client notices that a keyspace slept.
void Trials::read_after(Duration sleep) {
  scene_->run_for(sleep);
  if (scene_->failed()) return;
  scene_->say("all is read");
  const std::uint64_t unanswered = clients_->unanswered();
  clients_->read_everything();
  scene_->run_for(100ms);
  if (!clients_->all_answered() || clients_->unanswered() != unanswered)
    scene_->kernel.verdict.fail("sleep", "a read of a sleeping keyspace has no answer within 100 ms");
  scene_->run_for(1s);
  fall_asleep();
}

// Too briefly for the pulse. The followers wake, and their word of that to the leader is lost. A keyspace
// that is awake bears a loss that is well within its election time-out, so one that slept must.
void Trials::lose_the_links_of_one(Duration sleep, Duration lost) {
  scene_->run_for(sleep);
  if (scene_->failed()) return;
  Resident& victim = *scene_->any_that_runs();
  scene_->say(fmt::format("n{} loses its links for {} ms", victim.id().value, lost / 1ms));
  const std::uint32_t slot = victim.machine().slot();
  constexpr std::uint64_t wall = UINT64_MAX;
  scene_->kernel.network.build(wall,
                               [slot](std::uint32_t from, std::uint32_t /*to*/) { return from == slot; });
  for (const auto& other : scene_->residents) {
    if (other->runs() && other.get() != &victim) victim.machine().node().disconnected(other->id());
  }
  victim.machine().settle();
  scene_->run_for(lost);
  scene_->kernel.network.pull_down(wall);
  scene_->run_for(1s);
  fall_asleep();
}

// No client asks, so only the loss of the link can wake them.
void Trials::kill_a_leader(Resident& victim) {
  const cluster::Atlas atlas = victim.pool().atlas();
  std::vector<const cluster::KeyspaceRow*> orphans;
  for (const auto& [serial, row] : atlas.keyspaces()) {
    const node::Keyspace* replica = victim.pool().replica(serial);
    if (replica != nullptr && replica->leader() == replica->self() && row.count(cluster::Stage::voting) >= 3)
      orphans.push_back(&row);
  }
  scene_->result.orphans = orphans.size();
  const Moment killed = scene_->kernel.now;
  victim.stop("killed");
  const auto is_led = [&](const cluster::KeyspaceRow* row) {
    return std::ranges::any_of(row->seats, [&](const cluster::Seat& seat) {
      const Resident& at = *scene_->residents.at(slot_of(atlas.node_of(seat.id)));
      const node::Keyspace* replica = at.runs() ? at.pool().replica(row->serial) : nullptr;
      return replica != nullptr && replica->leader() == replica->self();
    });
  };
  const auto orphan = [&]() -> Flaw {
    std::erase_if(orphans, is_led);
    return orphans.empty() ? Flaw() : orphans.front()->spec.name + " has no leader";
  };
  scene_->expect("new leaders", orphan, to_replace_leaders);
  scene_->result.orphaned_for = scene_->kernel.now - killed;
  if (!scene_->failed() && atlas.keyspace(cluster::directory_serial)->count(cluster::Stage::voting) >= 3)
    miss_a_newcomer(victim);
}

// A node joins while another is down, and the gossip of it ends. The atlas alone must make them meet.
void Trials::miss_a_newcomer(Resident& absent) {
  if (&absent == scene_->victim) return;  // it may not start again
  Resident& newcomer = scene_->add_machine();
  operators_->join(newcomer, [] {});
  scene_->expect("join", [&] { return newcomer.runs() ? Flaw() : "a new node is not let in"; }, to_join);
  scene_->run_for(3s);
  if (scene_->failed()) return;
  absent.start();
  const auto doubt = [&]() -> Flaw {
    if (absent.runs() && absent.pool().pulse().alive(newcomer.id())) return {};
    return fmt::format("n{} is back, and doubts n{}, which has joined", absent.id().value,
                       newcomer.id().value);
  };
  scene_->expect("newcomer", doubt, to_meet);
}

}  // namespace quorate::sim::pool
