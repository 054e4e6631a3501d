// The parts that are arithmetic. src/testing/sim/far has them at work.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/codec.h"
#include "core/regions.h"
#include "core/rng.h"
#include "replica/far/chart.h"
#include "replica/far/level.h"
#include "replica/far/pace.h"
#include "replica/far/packing.h"
#include "replica/far/settings.h"
#include "replica/far/tail.h"
#include "replica/messages.h"

namespace quorate::replica {
namespace {

using Level = ReadLevel::Kind;

std::string changed_by_chance(std::string text, Rng& rng) {
  for (std::uint64_t edits = rng.between(1, 3); edits != 0 && !text.empty(); --edits) {
    const std::size_t at = rng.below(text.size());
    if (rng.chance(0.3)) {
      text.resize(at);
    } else {
      text[at] = static_cast<char>(rng.below(256));
    }
  }
  return text;
}

TEST(Levels, AreReadAsPeopleWriteThem) {
  EXPECT_EQ(parse_read_level("linearizable"), ReadLevel());
  EXPECT_EQ(parse_read_level(" Lease\r\n"), ReadLevel{.kind = Level::lease});
  EXPECT_EQ(parse_read_level("STALE = 1.5s"), (ReadLevel{.kind = Level::stale, .stale = 1500ms}));
  EXPECT_EQ(parse_read_level("revision=17"), (ReadLevel{.kind = Level::revision, .revision = 17}));
  for (const char* wrong : {"", "stale", "stale=200", "stale=-1s", "stale=2h", "revision=", "revision=-1",
                            "revision=99999999999999999999", "local=1", "lease,local"})
    EXPECT_FALSE(parse_read_level(wrong)) << wrong;
}

TEST(Levels, AndRegionsStayWithinBoundsWhateverTheText) {
  Rng rng(1);
  for (int i = 0; i < 5000; ++i) {
    const auto level =
        parse_read_level(changed_by_chance(i % 2 == 0 ? "stale=200ms" : "revision=12345", rng));
    EXPECT_TRUE(!level || (level->stale >= 0s && level->stale <= 1h && level->revision >= 0));
    const auto regions = parse_regions(changed_by_chance("ohio, São Paulo,tokyo", rng));
    EXPECT_TRUE(regions ? regions->back().number < Region::names.size() : !regions.error().contains('\n'));
  }
}

TEST(Packing, GivesTheFrameBackOrNothing) {
  const Bytes frame = codec::encode(Frame(Ballast{1, Bytes::adopt(std::string(5000, 'x'))}));
  const Bytes small = packed(frame);
  EXPECT_LT(small.size(), 100U);
  EXPECT_EQ(unpacked(small), frame);
  Rng rng(2);
  for (int i = 0; i < 2000; ++i) {
    const auto inner = unpacked(Bytes::adopt(changed_by_chance(small.str(), rng)));
    EXPECT_TRUE(!inner || inner->size() <= 4U << 20U);
  }
  std::string noise(5000, '\0');
  for (char& c : noise) c = static_cast<char>(rng.below(256));
  const Bytes dense = codec::encode(Frame(Ballast{1, Bytes::adopt(std::move(noise))}));
  EXPECT_EQ(packed(dense), dense);
}

TEST(Tempo, IsNeverBelowWhatIsConfiguredNorAboveTheBound) {
  Rng rng(3);
  const replicated_log::Settings least;
  for (int i = 0; i < 2000; ++i) {
    const Duration trip = rng.between(Duration(0), Duration(i % 2 == 0 ? 1ms : 30s));
    const Way way{trip, trip, 2 * trip, trip / 10, static_cast<std::uint32_t>(rng.between(0, 1000))};
    Surroundings around{.ways = {way, way}, .to_elect = 1, .leads = rng.chance(0.5)};
    if (!around.leads && rng.chance(0.5)) around.to_leader = way;
    const Tempo tempo = tempo_of(around, least, 10s);
    EXPECT_THAT(tempo.patience, testing::AllOf(testing::Ge(least.election_timeout), testing::Le(10s)));
    EXPECT_GT(tempo.heartbeat, 0s);
  }
}

Chart three_sites(Duration one_to_two, Duration one_to_three, Duration two_to_three) {
  const auto site = [](std::uint64_t id, Distance a, Distance b) {
    return Chart::Site{.id = NodeId(id), .station = {.fit = true, .distances = {a, b}}};
  };
  const auto to = [](std::uint64_t id, Duration trip) { return Distance{NodeId(id), trip, trip}; };
  return {.sites = {site(1, to(2, one_to_two), to(3, one_to_three)),
                    site(2, to(1, one_to_two), to(3, two_to_three)),
                    site(3, to(1, one_to_three), to(2, two_to_three))},
          .leader = NodeId(1),
          .adapts = true};
}

TEST(Charts, ALeaderMovesOnlyForAClearGain) {
  Chart chart = three_sites(70ms, 85ms, 24ms);
  EXPECT_FALSE(better_leader(chart, {})) << "nobody writes";
  chart.sites[2].station.writes = 1000;
  EXPECT_EQ(write_time(chart, chart.sites[0], 2, By::distance), 155ms);
  EXPECT_EQ(better_leader(chart, {}).value().to, NodeId(3));
  EXPECT_FALSE(better_leader(chart, Index(1))) << "nobody has caught up";
  chart.sites[0].station.priority = 1;
  EXPECT_FALSE(better_leader(chart, {}));

  Chart rack = three_sites(1ms, 2ms, 1ms);
  rack.sites[2].station.writes = 1000;
  EXPECT_FALSE(better_leader(rack, {}));
}

TEST(Charts, NoPriorityMakesAWitnessOrASlowNodeTheLeader) {
  Chart chart = three_sites(1ms, 1ms, 1ms);
  chart.sites[1].station.priority = Far::pinned;
  EXPECT_EQ(better_leader(chart, {}).value().why, Move::Why::priority);
  chart.sites[1].station.disk = 200ms;
  EXPECT_FALSE(better_leader(chart, {}));
  chart.sites[1].station.disk = {};
  chart.sites[1].station.witness = true;
  EXPECT_FALSE(better_leader(chart, {}));
}

TEST(Tails, AreKeptForWhoLacksThemUpToTheBound) {
  Tail tail(1000);
  Entry entry;
  entry.payload = Bytes::adopt(std::string(568, 'x'));
  SnapshotMeta state;
  state.index = Index(5);
  tail.committed(entry);
  tail.flushed(state);
  EXPECT_FALSE(tail.release(Index(4)));
  tail.committed(entry);
  EXPECT_EQ(tail.release(Index(4)).value().index, Index(5));
}

TEST(Tails, AreNotGivenUpWholeAfterAStart) {
  Tail tail(1000);
  Entry entry;
  entry.payload = Bytes::adopt(std::string(268, 'x'));
  for (int replayed = 0; replayed < 3; ++replayed) tail.committed(entry);
  SnapshotMeta state;
  state.index = Index(5);
  tail.flushed(state);
  tail.committed(entry);
  EXPECT_FALSE(tail.release(Index(4)));
  tail.committed(entry);
  EXPECT_TRUE(tail.release(Index(4)));
}

}  // namespace
}  // namespace quorate::replica
