#include "chain/dpos/dpos.h"

#include <gmock/gmock.h>

#include "chain/test_member.h"

namespace quorate::dpos {
namespace {

using testing::ElementsAre;

// Node 1 of four, which elect two producers.
class Holder final : public chain::test::Member<Delegated> {
 public:
  explicit Holder(const Recovered& recovered = {}, std::size_t seats = 2)
      : Member(chain::test::settings_of(1, {4, 3, 2, 1}), seats, recovered) {}

  void vote_for(std::uint64_t node) { delegate(env, NodeId(node), out); }
  // Each of these offers a block in each of six slots. Returns those whose blocks were taken.
  std::set<std::uint64_t> term(const std::set<std::uint64_t>& present = {1, 2, 3, 4},
                               bool with_gaps = false) {
    std::set<std::uint64_t> taken;
    for (std::uint64_t slot = std::max(slot_at(head().block.time), last_slot) + 1, end = slot + 6; slot < end;
         last_slot = slot++) {
      for (const std::uint64_t node : present) {
        chain::Block block = block_of(NodeId(node), slot);
        seal(block, slot, with_gaps ? 1 : block.height);
        if (follows(block)) taken.insert(node);
      }
    }
    return taken;
  }
  std::set<std::uint64_t> after_some_terms(const std::set<std::uint64_t>& present = {1, 2, 3, 4}) {
    for (int i = 0; i < 5; ++i) term(present);
    return term(present);
  }

  std::uint64_t last_slot = 0;
};

TEST(Delegates, VotesElectProducersOnceTheyAreIrreversible) {
  Holder node;
  node.vote_for(4);
  EXPECT_THAT(node.after_some_terms({1, 3, 4}), ElementsAre(1)) << "nothing is irreversible without node 2";
  EXPECT_THAT(node.after_some_terms(), ElementsAre(2, 4));
}

TEST(Delegates, AProducerThatWasOnAnotherForkCommitsToNothingBeforeIt) {
  Holder node({}, 4);
  for (int i = 0; i < 4; ++i) node.term({1, 2, 3, 4}, true);
  EXPECT_EQ(node.finalised(), 0U);
  node.term();
  EXPECT_GT(node.finalised(), 0U);
}

TEST(Delegates, AProducerDoesNotLeaveWhatItHasSeenProposed) {
  for (const std::uint64_t locked : {0U, 5U}) {
    Recovered disk;
    disk.records["locked"] = codec::encode(locked);
    Holder node(disk);
    node.start(node.env, node.out);
    for (int i = 0; i < 4; ++i, node.env.now += 40ms) node.step(node.env, TimerFired{TimerId(2)}, node.out);
    EXPECT_EQ(node.ledger().height() == 0, locked != 0);
  }
}

TEST(Delegates, AMemberCanChangeItsVoteAfterARestart) {
  Holder before;
  before.vote_for(4);
  before.term();
  Recovered disk;
  for (const auto& effect : before.out.take()) {
    const auto* persist = std::get_if<Persist>(&effect);
    if (persist == nullptr) continue;
    for (const Write& write : persist->writes)
      disk.records[std::get<PutRecord>(write).key] = std::get<PutRecord>(write).value;
  }
  Holder after(disk);
  after.start(after.env, after.out);
  after.vote_for(3);
  EXPECT_THAT(after.after_some_terms(), ElementsAre(2, 3));
}

}  // namespace
}  // namespace quorate::dpos
