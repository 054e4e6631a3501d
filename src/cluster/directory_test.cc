#include "cluster/directory.h"

#include <gtest/gtest.h>

#include "cluster/test_pool.h"
#include "core/codec.h"
#include "storage/memory_engine.h"

namespace quorate::cluster {
namespace {

TEST(Directory, ARepeatedRequestGetsItsFirstAnswerAndDoesNothing) {
  const auto state = storage::make_memory_engine();
  Directory directory;
  directory.open(*state);
  storage::Transaction txn(*state);
  const auto ask = [&](std::uint64_t request, const Change& change) {
    return codec::decode<Answer>(directory.apply(codec::encode(Command{request, change}), txn)).value();
  };
  Membership members;
  members.members.push_back({NodeId(1), Role::voter, {}});
  ask(0, Found{charter_of(ClusterId(7), members, {})});
  ask(0, Describe{NodeId(1), TestPool::machine(1, 'a')});

  const Create create{{.name = "a", .protocol = "p"}};
  const Answer first = ask(5, create);
  ASSERT_EQ(first.refusal, "");
  EXPECT_EQ(ask(5, create).refusal, "");
  EXPECT_EQ(directory.atlas().version(), first.version);
  EXPECT_NE(ask(6, create).refusal, "");
}

}  // namespace
}  // namespace quorate::cluster
