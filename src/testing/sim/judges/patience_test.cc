// Time-outs under faults: the rule applies to many requests, and finds who waits for a node that is not
// needed.
#include <algorithm>
#include <map>

#include <gtest/gtest.h>

#include "sim/planted.h"

namespace quorate::sim::patience_test {
namespace {

using namespace planted;  // NOLINT(google-build-using-namespace)

TEST(Patience, IsOwedUnderEachKindOfHarmToAMinority) {
  for (const char* faults : {"kill", "pause", "isolation", "slow_disk"}) {
    Options options = options_with(sound("raft"), faults);
    options.nodes = 5;
    std::uint64_t during_faults = 0;
    std::uint64_t without = 0;  // trials harm nodes, too
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      options.keep.reset();
      const Result result = run_seed(options, seed);
      EXPECT_TRUE(result.ok) << result.failure << "\n" << reproduce(options, seed);
      during_faults += result.owed_under_faults;
      options.keep.emplace();
      without += run_seed(options, seed).owed_under_faults;
    }
    EXPECT_GT(during_faults, without) << faults;
  }
}

// A leader drops the reads that come just after a follower fell silent.
class MissesAFollower final : public Spoiled {
 public:
  using Spoiled::Spoiled;
  void step(Env& env, In&& input) override {
    if (const auto* receive = std::get_if<Receive<Bytes>>(&input)) heard_[receive->from] = env.now;
    const auto* ask = std::get_if<Ask<replicated_log::Request>>(&input);
    const bool read = ask != nullptr && std::holds_alternative<replicated_log::ReadBarrier>(ask->request);
    const bool missed = std::ranges::any_of(heard_, [&](const auto& peer) {
      return env.now > peer.second + 100ms && env.now < peer.second + 300ms;
    });
    if (!read || !missed || heard_.contains(leader_)) Spoiled::step(env, std::move(input));
  }

 private:
  void spoil(Effect<Bytes, Event>& effect) override {
    const auto* emit = std::get_if<Emit<Event>>(&effect);
    const auto* changed =
        emit != nullptr ? std::get_if<replicated_log::LeaderChanged>(&emit->event) : nullptr;
    if (changed == nullptr) return;
    leader_ = changed->leader;
    heard_.clear();
  }
  NodeId leader_;  // this node, unless it was heard from
  std::map<NodeId, Instant> heard_;
};

TEST(Patience, ALeaderThatMissesADeadFollowerIsFound) {
  Options options = options_with(with<MissesAFollower>("raft"), "kill");
  options.nodes = 3;
  EXPECT_TRUE(found(options, 30, "unexplained time-out"));
}

}  // namespace
}  // namespace quorate::sim::patience_test
