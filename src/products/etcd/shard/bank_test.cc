// QUORATE_SEEDS=FROM..TO runs other seeds of the bank.
#include "etcd/shard/testing/bank.h"

#include <cstdlib>
#include <set>

#include <gmock/gmock.h>

#include "core/codec.h"
#include "etcd/shard/testing/requests.h"

namespace quorate::shard::testing {
namespace {

TEST(Bank, KeepsItsMoneyAndItsOrderThroughCrashesAndReshapes) {
  const char* given = std::getenv("QUORATE_SEEDS");
  const std::string seeds = given != nullptr ? given : "1..40";
  Verdict all;
  for (std::uint64_t seed = std::stoull(seeds); seed <= std::stoull(seeds.substr(seeds.rfind('.') + 1));
       ++seed) {
    const Verdict verdict = run_bank(seed);
    EXPECT_EQ(verdict.failure, "") << "seed " << seed;
    all = {{},
           all.transfers + verdict.transfers,
           all.across + verdict.across,
           all.unknown + verdict.unknown,
           all.reshapes + verdict.reshapes,
           all.events + verdict.events};
  }
  std::printf("%zu transfers, %zu across keyspaces, %zu without an answer, %zu reshapes, %zu events\n",
              all.transfers, all.across, all.unknown, all.reshapes, all.events);
  EXPECT_TRUE(all.transfers > 0 && all.across > 0 && all.unknown > 0 && all.reshapes > 0 && all.events > 0);
}

// What the judges say of the first seed that fails.
std::string found(const Tamper& tamper) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const Verdict verdict = run_bank(seed, tamper);
    if (verdict.failure.empty()) continue;
    std::printf("seed %d: %s\n", static_cast<int>(seed), verdict.failure.substr(0, 120).c_str());
    return verdict.failure;
  }
  return {};
}

Tamper without_waiting(bool (*concerns)(const Question&)) {
  return {.query = [concerns](Query& query) { query.need = concerns(query.question) ? 0 : query.need; }};
}

TEST(PlantedBug, EachShardCountsItsOwnRevisions) {
  EXPECT_NE(found({.root_reply =
                       [](RootReply& reply) {
                         for (auto& turn : reply.turns) {
                           if (turn && !reply.open && turn->first == turn->last)
                             turn->first = turn->after + 1;
                         }
                       }}),
            "");
}

TEST(PlantedBug, AShardServesARevisionThatItHasNotClosed) {
  EXPECT_NE(
      found(without_waiting([](const Question& asked) { return std::holds_alternative<AskPortion>(asked); })),
      "");
}

TEST(PlantedBug, AWatcherIsGivenARevisionThatAShardHasNotClosed) {
  EXPECT_NE(found(without_waiting([](const Question& asked) {
              return std::holds_alternative<AskHistory>(asked) && !std::get<AskHistory>(asked).for_copy;
            })),
            "");
}

TEST(PlantedBug, AShardWritesKeysThatItHasHandedOver) {
  EXPECT_NE(found(without_waiting([](const Question& asked) {
              return std::holds_alternative<AskHistory>(asked) && std::get<AskHistory>(asked).for_copy;
            })),
            "");
}

TEST(PlantedBug, ANewShardServesBeforeItHasTheRest) {
  EXPECT_NE(found({.command =
                       [](ShardCommand& command) {
                         if (auto* adopt = std::get_if<Adopt>(&command); adopt != nullptr && adopt->seal != 0)
                           adopt->events.clear();
                       }}),
            "");
}

TEST(PlantedBug, AComparisonOfARangeTakesEachShardForEmpty) {
  EXPECT_NE(found({.vote =
                       [](Reply& reply) {
                         auto vote = codec::decode<Vote>(reply.body);
                         if (!vote) return;
                         for (char& each : vote->findings) each = static_cast<char>(each & finding::holds);
                         reply.body = codec::encode(*vote);
                       }}),
            "");
}

TEST(PlantedBug, TheEndOfALeaseIsVoidAtOneOfItsShards) {
  EXPECT_NE(found({.command =
                       [](ShardCommand& command) {
                         auto* deliver = std::get_if<Deliver>(&command);
                         for (std::size_t i = 0; deliver != nullptr && i < deliver->works.size(); ++i) {
                           const auto* end = std::get_if<EndLease>(&deliver->works[i].job);
                           if (end != nullptr && end->sub != 0) deliver->works[i].job = Pass();
                         }
                       }}),
            "");
}

// A shard that a transaction holds passes for one that has closed its revision.
Tamper overlooking_transactions(bool for_copy) {
  const auto prepared = std::make_shared<std::set<Revision>>();
  return {.command =
              [prepared](ShardCommand& command) {
                const auto* deliver = std::get_if<Deliver>(&command);
                if (deliver != nullptr && !deliver->works.empty() &&
                    std::holds_alternative<Prepare>(deliver->works[0].job))
                  prepared->insert(deliver->works[0].turn.first);
                if (const auto* conclude = std::get_if<Conclude>(&command))
                  prepared->erase(conclude->turn.first);
              },
          .query =
              [prepared, for_copy](Query& query) {
                const auto* history = std::get_if<AskHistory>(&query.question);
                if (history != nullptr && history->for_copy == for_copy && prepared->contains(query.need))
                  query.need = 0;
              }};
}

TEST(PlantedBug, APreparedTransactionHoldsNoWatcherBack) {
  EXPECT_NE(found(overlooking_transactions(false)), "");
}
TEST(PlantedBug, ASplitLeavesAPreparedTransactionBehind) {
  EXPECT_NE(found(overlooking_transactions(true)), "");
}

// The bank bears any delay, so this one has a judge of its own.
TEST(PlantedBug, AnIdleShardHoldsAWatcherBack) {
  const auto is_told_at_once = [](Tamper tamper) {
    World world(1, 1, {}, std::move(tamper));
    Node& node = *world.keyspaces[0]->nodes[0];
    EXPECT_EQ(world.await(node.gateway->split({"m"})), "");
    const Revision first = world.await(node.execute(command_of(etcd::Op::put, put_of("z", "v")))).revision;
    const Revision last = world.await(node.execute(command_of(etcd::Op::put, put_of("a", "v")))).revision;
    const etcd::WatchId id = node.watches().add({"a", std::string(1, '\0'), first}, nullptr);
    return world.run_until([&] { return node.watches().poll(id, SIZE_MAX).revision >= last; }, 50ms);
  };
  EXPECT_TRUE(is_told_at_once({}));
  EXPECT_FALSE(is_told_at_once({.query = [](Query& query) {
    if (std::holds_alternative<AskHistory>(query.question) && !std::get<AskHistory>(query.question).for_copy)
      query.need = query.at;
  }}));
}

TEST(PlantedBug, TwoShardsWriteAtOneRevision) {
  EXPECT_NE(found({.root_reply =
                       [](RootReply& reply) {
                         for (auto& turn : reply.turns) {
                           if (turn && !reply.open && turn->first - 1 > turn->after) --turn->first;
                         }
                       }}),
            "");
}

TEST(PlantedBug, ATransactionCommitsOnComparisonsOfBefore) {
  EXPECT_NE(found({.vote =
                       [](Reply& reply) {
                         auto vote = codec::decode<Vote>(reply.body);
                         if (!vote || vote->findings.size() != 1 || vote->findings[0] != finding::has_keys)
                           return;
                         vote->findings[0] = finding::holds | finding::has_keys;
                         reply.body = codec::encode(*vote);
                       }}),
            "");
}

TEST(PlantedBug, AReadIsNotOrderedBehindTheLatestWrites) {
  EXPECT_NE(
      found({.query =
                 [](Query& query) {
                   if (std::holds_alternative<AskPortion>(query.question) && query.at > query.compacted + 4)
                     query.at -= 4;
                 }}),
      "");
}

TEST(PlantedBug, AReadPassesATransactionThatAnotherKeyspaceHasCommitted) {
  EXPECT_THAT(found({.reads_pass_holders = true}), ::testing::StartsWith("a cycle"));
}

TEST(PlantedBug, AWriteWithoutAnAnswerIsTriedAgainBlindly) { EXPECT_NE(found({.hides_doubt = true}), ""); }

}  // namespace
}  // namespace quorate::shard::testing
