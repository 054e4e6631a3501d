// Bugs of Raft that the simulator must find, each by the property that is meant for it.
#include "replog/raft/raft.h"

#include <vector>

#include <gtest/gtest.h>

#include "core/codec.h"
#include "replog/raft/messages.h"
#include "sim/planted.h"

namespace quorate::sim::raft_planted_bugs_test {
namespace {

using namespace planted;  // NOLINT(google-build-using-namespace)

std::expected<std::vector<Write>, std::string> rejoin_unmarked(NodeId self,
                                                               const std::map<RecordKey, Bytes>& records,
                                                               const std::optional<SnapshotMeta>& state) {
  auto writes = raft::rejoin(self, records, state);
  if (!writes) return writes;
  std::erase_if(*writes, [](const Write& write) {
    const auto* put = std::get_if<PutRecord>(&write);
    return put != nullptr && put->key == raft::lost_key;
  });
  return writes;
}

TEST(DamagedMajority, ANodeThatTakesWhatItHasLeftForAllThereWasIsFound) {
  Options options = options_with_damaged_majority(sound("raft"));
  options.protocol.rejoin = rejoin_unmarked;
  EXPECT_TRUE(found(options, 60, "one vote"));
}

// Believes itself elected in every pre-vote: without one, who was cut off comes back with a higher term.
class SkipsPreVotes final : public Spoiled {
 public:
  using Spoiled::Spoiled;
  void step(Env& env, In&& input) override {
    Spoiled::step(env, std::move(input));
    for (auto& reply : std::exchange(replies_, {})) Spoiled::step(env, std::move(reply));
  }

 private:
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* send = std::get_if<Send<Bytes>>(&effect);
    if (send == nullptr) return;
    const auto message = codec::decode<raft::Message>(send->message);
    const auto* ask = message ? std::get_if<raft::PreVote>(&*message) : nullptr;
    if (ask == nullptr) return;
    replies_.push_back({send->to, codec::encode(raft::Message(raft::PreVoteReply{ask->term, true, {}, {}}))});
  }
  std::vector<Receive<Bytes>> replies_;
};

TEST(PlantedBugs, ANodeThatUnseatsTheLeaderWhenItRejoinsIsFound) {
  EXPECT_TRUE(found(options_with(with<SkipsPreVotes>("raft"), "isolation"), 50, "steady leadership"));
}

TEST(PlantedBugs, LeadersThatTakeTurnsWhileLinksFlapAreFound) {
  EXPECT_TRUE(found(parted(with<SkipsPreVotes>("raft")), 60, "lasting partition"));
}

// Whoever is the only one to reach a quorum is never told what its log lacks, and is not elected.
class HelpsNobodyToCatchUp final : public Spoiled {
  using Spoiled::Spoiled;
  bool spoil_input(In& input) override {
    const auto* receive = std::get_if<Receive<Bytes>>(&input);
    if (receive == nullptr) return true;
    const auto message = codec::decode<raft::Message>(receive->message);
    return !message || !std::holds_alternative<raft::CatchUp>(*message);
  }
};

TEST(PlantedBugs, AQuorumThatIsReachedAndLeftWithoutALeaderIsFound) {
  EXPECT_TRUE(found(parted(with<HelpsNobodyToCatchUp>("raft")), 30, "lasting partition"));
}

}  // namespace
}  // namespace quorate::sim::raft_planted_bugs_test
