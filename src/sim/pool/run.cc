#include "sim/pool/run.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/codec.h"
#include "sim/pool/clients.h"
#include "sim/pool/harm.h"
#include "sim/pool/operators.h"
#include "sim/pool/rest.h"
#include "sim/pool/scene.h"

namespace quorate::sim::pool {
namespace {

constexpr Duration stormy = 25s;
constexpr Duration to_rest = 120s;
constexpr Duration to_sleep = 10s;
constexpr Duration to_replace_leaders = 3s;

class Run {
 public:
  Run(const Options& options, std::uint64_t seed) : scene_(options, seed) {}
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;
  ~Run() { scene_.kernel.end_processes(); }  // what waits for a node tells clients and operators

  Result play() {
    for (const auto act : {&Run::storm, &Run::come_to_rest, &Run::sleep_and_wake, &Run::lose_the_links_of_one,
                           &Run::kill_a_leader}) {
      if (!scene_.failed()) (this->*act)();
    }
    if (!scene_.failed()) clients_.judge();
    Result result = scene_.result;
    result.hash = scene_.kernel.hash;
    result.simulated = scene_.kernel.now;
    if (const auto& failure = scene_.kernel.verdict.failure()) {
      result.property = failure->property;
      result.failure = failure->what;
      if (const cluster::Atlas* atlas = scene_.newest_atlas()) scene_.say(codec::to_json(atlas->since(0)));
    }
    return result;
  }

 private:
  void expect(const char* property, const std::function<std::optional<std::string>()>& flaw,
              Duration within) {
    if (!scene_.run_until([&] { return !flaw(); }, within) && !scene_.failed())
      scene_.kernel.verdict.fail(property,
                                 fmt::format("after {} s: {}", within / 1s, flaw().value_or("too late")));
  }

  // As a service manager does with the exit status of a node that was removed.
  void supervise() {
    for (const auto& each : scene_.residents) {
      if (!each->machine().up() || !each->machine().node().removed()) continue;
      const cluster::NodeRow* row = scene_.newest_atlas()->node(each->id());
      if (row != nullptr && row->duty == cluster::Duty::active && !operators_.is_spared(each->id()))
        scene_.kernel.verdict.fail("removal", fmt::format("n{} takes itself for removed", each->id().value));
      each->stop("removed");
      each->write_off();
    }
    scene_.in(100ms, [this] { supervise(); });
  }

  void storm() {
    for (std::uint32_t n = 0; n < scene_.plot.founders; ++n) scene_.add_machine();
    for (const auto& each : scene_.residents) each->start();
    supervise();
    operators_.start();
    clients_.start();
    if (scene_.options.faults) scene_.in(scene_.rng.between(0s, 6s), [this] { harm_.start(); });
    scene_.run_for(stormy);
    if (scene_.failed()) return;
    operators_.stop();
    harm_.heal();
  }

  void come_to_rest() {
    scene_.run_for(3s);
    clients_.stop();
    expect(
        "rest",
        [this]() -> std::optional<std::string> {
          operators_.remove_the_dead();
          if (auto flaw = unrest(scene_)) return flaw;
          const bool over = operators_.has_set_up() && operators_.idle() && clients_.all_answered();
          return over ? std::nullopt : std::optional("operators or clients wait");
        },
        to_rest);
    if (scene_.failed()) return;
    // Moves that make the loads more even than the judge demands, and frames that straggle, end too.
    cluster::Version seen = 0;
    for (int round = 0; std::exchange(seen, scene_.newest_atlas()->version()) != seen || unrest(scene_);
         ++round) {
      if (scene_.failed()) return;
      if (round == 15)
        return scene_.kernel.verdict.fail("rest", "it does not last: " + unrest(scene_).value_or("moves"));
      scene_.run_for(4s);
    }
    if (const auto flaw = operators_.flaw_in(*scene_.newest_atlas()))
      scene_.kernel.verdict.fail("operators", *flaw);
  }

  // Nothing acknowledged is lost, and no client notices that a keyspace slept.
  void sleep_and_wake() {
    expect("sleep", [this] { return awake(scene_); }, to_sleep);
    scene_.judge.forbid_elections(true);
    scene_.run_for(scene_.rng.between(0s, 20s));
    const std::uint64_t unanswered = clients_.unanswered();
    if (!scene_.failed()) clients_.read_everything();
    scene_.run_for(100ms);
    if (!clients_.all_answered() || clients_.unanswered() != unanswered)
      scene_.kernel.verdict.fail("sleep", "a read of a sleeping keyspace has no answer within 100 ms");
    scene_.run_for(1s);
    expect("sleep", [this] { return awake(scene_); }, to_sleep);
    scene_.judge.forbid_elections(false);
  }

  // Too briefly for the pulse. The followers wake, and their word of that to the leader is lost.
  void lose_the_links_of_one() {
    Resident& victim = *scene_.any_that_runs();
    const std::uint32_t slot = victim.machine().slot();
    constexpr std::uint64_t wall = UINT64_MAX;
    scene_.kernel.network.build(wall,
                                [slot](std::uint32_t from, std::uint32_t /*to*/) { return from == slot; });
    for (const auto& other : scene_.residents) {
      if (other->runs() && other.get() != &victim) victim.machine().node().disconnected(other->id());
    }
    victim.machine().settle();
    scene_.run_for(20ms);
    scene_.kernel.network.pull_down(wall);
    scene_.run_for(3s);
    expect("sleep", [this] { return awake(scene_); }, to_sleep);
  }

  // No client asks, so only the loss of the link can wake them.
  void kill_a_leader() {
    Resident& victim = *scene_.any_that_runs();
    const cluster::Atlas atlas = victim.pool().atlas();
    std::vector<const cluster::KeyspaceRow*> orphans;
    for (const auto& [serial, row] : atlas.keyspaces()) {
      const node::Keyspace* replica = victim.pool().replica(serial);
      if (replica != nullptr && replica->leader() == replica->self() &&
          row.count(cluster::Stage::voting) >= 3)
        orphans.push_back(&row);
    }
    scene_.result.orphans = orphans.size();
    const Moment killed = scene_.kernel.now;
    victim.stop("killed");
    const auto is_led = [&](const cluster::KeyspaceRow* row) {
      return std::ranges::any_of(row->seats, [&](const cluster::Seat& seat) {
        const Resident& at = *scene_.residents.at(slot_of(atlas.node_of(seat.id)));
        const node::Keyspace* replica = at.runs() ? at.pool().replica(row->serial) : nullptr;
        return replica != nullptr && replica->leader() == replica->self();
      });
    };
    expect(
        "new leaders",
        [&]() -> std::optional<std::string> {
          std::erase_if(orphans, is_led);
          return orphans.empty() ? std::nullopt
                                 : std::optional(orphans.front()->spec.name + " has no leader");
        },
        to_replace_leaders);
    scene_.result.orphaned_for = scene_.kernel.now - killed;
  }

  Scene scene_;
  Clients clients_{scene_};
  Operators operators_{scene_};
  Harm harm_{scene_, operators_};
};

}  // namespace

Result run(const Options& options, std::uint64_t seed) { return Run(options, seed).play(); }

}  // namespace quorate::sim::pool
