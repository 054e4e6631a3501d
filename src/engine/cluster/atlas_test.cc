#include "cluster/atlas.h"

#include <gtest/gtest.h>

#include "cluster/copy.h"
#include "cluster/directory.h"
#include "cluster/test_pool.h"
#include "core/codec.h"
#include "storage/memory_engine.h"

namespace quorate::cluster {
namespace {

Bytes whole(const Atlas& atlas) { return codec::encode(atlas.since(0)); }

// Also behind more drops than the head remembers, and in its stored form.
TEST(Atlas, ACopyOfAnyAgeCatchesUp) {
  TestPool pool("aaa");
  std::vector<Atlas> copies{Atlas()};
  Rng rng(1);
  for (int step = 0; step < 300; ++step) {
    const Serial made = pool.create("k" + std::to_string(rng.below(1'000'000)), 1).serial;
    if (step % 7 == 0) copies.push_back(pool.atlas);
    if (step % 3 != 0) (void)pool.ask(Drop{rng.between(made > 9 ? made - 8 : 2, made)});
  }
  ASSERT_NE(pool.atlas.head().forgotten, 0U);
  pool.join('b');
  for (Atlas& copy : copies) {
    std::map<RecordKey, Bytes> records;
    const auto put = [&](const std::string& key, Bytes value) {
      value.empty() ? void(records.erase(key)) : void(records[key] = std::move(value));
    };
    Atlas().store(copy.since(0), put);
    const Delta delta = pool.atlas.since(copy.version());
    ASSERT_TRUE(copy.follows(delta));
    copy.store(delta, put);
    copy.take(delta);
    EXPECT_EQ(whole(copy), whole(pool.atlas));
    EXPECT_EQ(whole(read_copy(records).value()), whole(pool.atlas));
  }
}

TEST(Atlas, TakesNoDeltaThatIsOldLeavesAGapOrIsOfAnotherPool) {
  TestPool pool("aaa");
  const Atlas first = pool.atlas;
  pool.create("a");
  const Atlas second = pool.atlas;
  pool.create("b");
  EXPECT_EQ(pool.atlas.since(second.version()).keyspaces.size(), 1U);
  EXPECT_FALSE(first.follows(pool.atlas.since(second.version())));
  EXPECT_FALSE(pool.atlas.follows(second.since(0)));
  EXPECT_FALSE(TestPool("a").atlas.follows(pool.atlas.since(0)));
}

TEST(Atlas, ANodeWhoseIdLooksLikeASeatIsNone) {
  TestPool pool("aaa");
  const NodeId odd = Atlas::seat_id(99, 2);
  EXPECT_EQ(pool.atlas.node_of(odd), NodeId(2));
  pool.must(Admit{odd, TestPool::machine(4, 'a')});
  EXPECT_FALSE(pool.atlas.is_seat(odd));
  EXPECT_EQ(pool.atlas.node_of(odd), odd);
}

Answer apply_to(Directory& directory, storage::Engine& engine, const Command& command) {
  storage::Transaction txn(engine);
  return codec::decode<Answer>(directory.apply(codec::encode(command), txn)).value();
}

TEST(Directory, ARepeatedRequestRunsOnceAlsoBehindARestart) {
  const auto engine = storage::make_memory_engine();
  Directory directory;
  directory.open(*engine);
  const Command create{17, Create{{.name = "a"}}};
  EXPECT_EQ(apply_to(directory, *engine, create).version, 0U);
  apply_to(directory, *engine, {0, Found{TestPool("aaa").atlas.since(0)}});
  const Answer first = apply_to(directory, *engine, create);
  apply_to(directory, *engine, {18, Drop{directory.atlas().keyspace_named("a")->serial}});
  Directory again;
  again.open(*engine);
  EXPECT_EQ(whole(again.atlas()), whole(directory.atlas()));
  EXPECT_EQ(codec::encode(apply_to(again, *engine, create)), codec::encode(first));
  EXPECT_EQ(again.atlas().keyspace_named("a"), nullptr);
}

TEST(Directory, SurvivesAnyBytes) {
  const auto engine = storage::make_memory_engine();
  Directory directory;
  directory.open(*engine);
  TestPool pool("abc");
  const NodeId seat = pool.create("a").seats.front().id;
  apply_to(directory, *engine, {0, Found{pool.atlas.since(0)}});
  const std::vector<Change> samples{Create{{.name = "b", .replicas = 2}},
                                    Amend{2, 2, true, "q"},
                                    SetDuty{NodeId(1), Duty::leaving},
                                    Admit{NodeId(9), TestPool::machine(9, 'a')},
                                    Move{2, 2, NodeId(9), seat},
                                    Report{2, {{seat, Stage::gone}}, 1, "q"},
                                    Fail{2, seat},
                                    Adopt{{.name = "f"}}};
  Rng rng(2);
  for (int round = 0; round < 5000; ++round) {
    std::string bytes = codec::encode(Command{0, samples[rng.below(samples.size())]}).str();
    bytes[rng.below(bytes.size())] = static_cast<char>(rng.below(rng.chance(0.5) ? 8 : 256));
    storage::Transaction txn(*engine);
    ASSERT_TRUE(codec::decode<Answer>(directory.apply(Bytes::adopt(std::move(bytes)), txn)));
    if (round % 50 == 0) (void)plan(directory.atlas(), {});
  }
}

}  // namespace
}  // namespace quorate::cluster
