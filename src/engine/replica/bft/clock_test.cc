// The council's clock, where it may rest.
#include "models/log_time.h"
#include "replica/bft/test_keyspace.h"

namespace quorate::replica::testing {
namespace {

// Counts log time as the models do. Something is due when that is 100 s.
struct Hourglass final : models::Model {
  void open(storage::Engine& /*state*/) override {}
  Bytes apply(const Bytes& /*command*/, storage::Transaction& /*txn*/) override { return {}; }
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& /*command*/,
                                storage::Transaction& /*txn*/, models::Pace& /*pace*/) override {
    models::advance(*this, {}, place.agreed_time);
    return Bytes();
  }
  void committed(Index /*index*/) override {}
  std::optional<Bytes> periodic(const models::ClockReading& /*now*/) override { return Bytes(); }
  Bytes query(const Bytes& /*request*/) override { return {}; }
  [[nodiscard]] Bytes digest() const override { return {}; }
  [[nodiscard]] Duration may_rest() const override { return 100s - log_time; }

  Duration log_time{};
  std::uint64_t ticks = 0;
  models::ClockReading last_tick;
};

struct Resting : ::testing::TestWithParam<std::string> {
  Hourglass& glass() { return static_cast<Hourglass&>(cluster[1].replica->model()); }
  [[nodiscard]] Duration age() const { return cluster.now() - begun; }

  Replicas cluster{4,
                   [](Config& config) {
                     Keyspace::set_up(config, GetParam(), false);
                     config.resting_clock = config.self.value <= 3;
                   },
                   std::make_unique<Hourglass>};
  Instant begun = cluster.now();
};
INSTANTIATE_TEST_SUITE_P(Both, Resting, ::testing::Values("pbft", "hotstuff"),
                         [](const auto& each) { return each.param; });

TEST_P(Resting, NothingIsWrittenUntilAReadAndThatSeesTheTime) {
  cluster.pass(5s, false);
  EXPECT_THAT(cluster[1].replica->relies_on(), ::testing::Contains(resting_ability));
  const Index applied = cluster[1].replica->applied();
  cluster.pass(15s, false);
  EXPECT_EQ(cluster[1].replica->applied(), applied);
  Duration seen{};
  cluster[1].replica->read(cluster[1].env, rl::ReadMode::quorum,
                           [&](const auto&) { seen = glass().log_time; });
  cluster.pass(100ms, false);
  EXPECT_LE(seen, age());
  EXPECT_GT(seen, age() - 3s);
}

TEST_P(Resting, AnOutageLeavesHalfOfTheTime) {
  cluster.pass(5s, false);
  cluster.passes = [](NodeId, NodeId, Bytes&) { return false; };
  cluster.pass(62s, false);
  cluster.passes = nullptr;
  cluster.pass(2s, false);
  EXPECT_GT(glass().log_time, 45s);
  EXPECT_LT(glass().log_time, 53s);
}

TEST_P(Resting, NotBesideAnEarlierReleaseNorForOneVoter) {
  for (const std::size_t i : {1U, 2U}) cluster[i].lacked_ability = resting_ability;
  cluster.pass(6s, false);
  EXPECT_THAT(cluster[1].replica->relies_on(), ::testing::IsEmpty());
  EXPECT_GT(glass().log_time, 3s);
}

}  // namespace
}  // namespace quorate::replica::testing
