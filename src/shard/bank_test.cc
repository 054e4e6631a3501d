// QUORATE_SEEDS=FROM..TO runs other seeds of the bank.
#include "shard/testing/bank.h"

#include <cstdlib>

#include <gmock/gmock.h>

#include "core/codec.h"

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

TEST(PlantedBug, AWriteWithoutAnAnswerIsTriedAgainBlindly) { EXPECT_NE(found({.hides_doubt = true}), ""); }

}  // namespace
}  // namespace quorate::shard::testing
