#include "sim/pool/run.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "sim/pool/clients.h"
#include "sim/pool/harm.h"
#include "sim/pool/operators.h"
#include "sim/pool/rest.h"
#include "sim/pool/trials.h"

namespace quorate::sim::pool {
namespace {

constexpr Duration to_rest = 120s;

class Run {
 public:
  Run(const Options& options, std::uint64_t seed) : scene_(options, seed) {}
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;
  ~Run() { scene_.kernel.end_processes(); }  // what waits for a node tells clients and operators

  Result play() {
    storm();
    if (!scene_.failed()) come_to_rest();
    if (!scene_.failed()) Trials(scene_, clients_, operators_).run();
    if (!scene_.failed()) clients_.judge();
    Result result = scene_.result;
    result.hash = scene_.kernel.hash;
    result.simulated = scene_.kernel.now;
    result.struck = scene_.plan.coverage().overlaps().struck;
    for (const auto& [name, group] : scene_.judge.groups()) {
      result.epochs += group.checks.epochs();
      result.committed += group.checks.last_committed().value;
    }
    if (const auto& failure = scene_.kernel.verdict.failure()) {
      result.property = failure->property;
      result.failure = failure->what;
      if (const cluster::Atlas* atlas = scene_.newest_atlas()) scene_.say(codec::to_json(atlas->since(0)));
    }
    return result;
  }

 private:
  // As a service manager does with the exit status of a node that was removed.
  void supervise() {
    for (const auto& each : scene_.residents) {
      if (!each->machine().up() || !each->machine().node().removed()) continue;
      const cluster::NodeRow* row = scene_.newest_atlas()->node(each->id());
      if (row != nullptr && row->duty == cluster::Duty::active && !operators_.is_spared(each->id()))
        scene_.kernel.verdict.fail("removal", fmt::format("n{} takes itself for removed", each->id().value));
      each->stop("removed");
      each->machine().write_off();
    }
    scene_.in(100ms, [this] { supervise(); });
  }

  void storm() {
    for (std::uint32_t n = 0; n < scene_.plot.founders; ++n) scene_.add_machine();
    for (const auto& each : scene_.residents) each->start();
    supervise();
    operators_.start();
    clients_.start();
    const Duration lasts = scene_.options.storm;
    harm_.plan(scene_.rng.between(Duration(0), lasts / 4), lasts);
    scene_.run_for(lasts);
    if (scene_.failed()) return;
    operators_.stop();
    harm_.heal();
  }

  void come_to_rest() {
    scene_.run_for(3s);
    clients_.stop();
    scene_.expect(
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
    judge_final_states(scene_);
    if (scene_.options.shards != 0) scene_.result.shares = shares_in_words(*scene_.newest_atlas());
  }

  Scene scene_;
  Clients clients_{scene_};
  Operators operators_{scene_};
  Harm harm_{scene_, operators_};
};

}  // namespace

Result run(const Options& options, std::uint64_t seed) { return Run(options, seed).play(); }

}  // namespace quorate::sim::pool
