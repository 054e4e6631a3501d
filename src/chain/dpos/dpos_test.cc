#include "chain/dpos/dpos.h"

#include <gmock/gmock.h>

#include "chain/test_member.h"

namespace quorate::dpos {
namespace {

using testing::ElementsAre;

// Node 1 of four, which elect two producers.
class Holder final : public chain::test::Member<Delegated> {
 public:
  explicit Holder(const Recovered& recovered = {})
      : Member(chain::test::settings_of(1, {4, 3, 2, 1}), 2, recovered) {}

  void vote_for(std::uint64_t node) { delegate(env, NodeId(node), out); }
  // Every member offers a block in each slot of a term. Returns those whose blocks were taken.
  std::set<std::uint64_t> term() {
    std::set<std::uint64_t> taken;
    for (int i = 0; i < 6; ++i) {
      const std::uint64_t slot = ledger().height() + 1;
      for (const NodeId node : settings().members) {
        chain::Block block = block_of(node);
        seal(block, slot, 1);
        if (follows(block)) taken.insert(node.value);
      }
    }
    return taken;
  }
};

TEST(Delegates, VotesElectTheProducersOfTheNextTerm) {
  Holder node;
  node.vote_for(4);
  EXPECT_THAT(node.term(), ElementsAre(1, 2));
  EXPECT_THAT(node.term(), ElementsAre(2, 4));
}

TEST(Delegates, AMemberCanChangeItsVoteAfterARestart) {
  Holder before;
  before.vote_for(4);
  before.term();
  Recovered disk;
  for (const auto& effect : before.out.take()) {
    const auto* persist = std::get_if<Persist>(&effect);
    if (persist == nullptr) continue;
    const auto& record = std::get<PutRecord>(persist->writes.at(0));
    disk.records[record.key] = record.value;
  }
  Holder after(disk);
  after.start(after.env, after.out);
  after.vote_for(3);
  after.term();
  EXPECT_THAT(after.term(), ElementsAre(2, 3));
}

}  // namespace
}  // namespace quorate::dpos
