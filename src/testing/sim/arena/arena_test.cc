// That the arena finds what is wrong, and that each protocol in it bears what it should.
#include "sim/arena/arena.h"

#include <gmock/gmock.h>

#include "registry/standalone.h"
#include "sim/arena/adversary.h"
#include "sim/arena/options.h"
#include "sim/arena/run.h"
#include "sim/trace/trace_reader.h"

namespace quorate::sim::arena::arena_test {
namespace {

using testing::Eq;

// Decides what it wants itself: what the judges must see.
class Stubborn {
 public:
  using Message = std::variant<agreement::Learn>;
  using Request = agreement::Request;
  using Event = agreement::Event;

  void start(Env& /*env*/, Outbox<Message, Event>& /*out*/) {}
  void step(Env& /*env*/, const Input<Message, Request>& input, Outbox<Message, Event>& out) {
    const auto* ask = std::get_if<Ask<Request>>(&input);
    if (ask == nullptr) return;
    if (const auto* wish = std::get_if<agreement::Propose>(&ask->request))
      out.emit(agreement::Decided{wish->value});
  }
  [[nodiscard]] std::optional<std::string> check_invariants() const { return std::nullopt; }
  [[nodiscard]] std::string describe() const { return "stubborn"; }
};

Setup of_seed(std::uint64_t seed, FaultSet harms = {}) {
  Setup setup;
  setup.seed = seed;
  setup.harms = harms;
  return setup;
}

Standalone stubborn() {
  return {.name = "stubborn",
          .nodes_for = [](std::size_t f) { return 2 * f + 1; },
          .make = [](const agreement::Settings&, Recovered) -> std::unique_ptr<agreement::Protocol> {
            return std::make_unique<Erased<Stubborn>>(std::in_place);
          }};
}

TEST(Arena, FindsWhoAgreesWithNobody) {
  std::set<std::string> found;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) found.insert(run_seed(stubborn(), of_seed(seed)).property);
  EXPECT_TRUE(found.contains("agreement"));
}

TEST(Arena, TellsWhoNeverDecides) {
  Standalone silent = stubborn();
  silent.make = [](const agreement::Settings&, Recovered) -> std::unique_ptr<agreement::Protocol> {
    class Silent final : public agreement::Protocol {
      void start(Env& /*env*/) override {}
      void step(Env& /*env*/, In&& /*input*/) override {}
      std::optional<std::string> check_invariants() const override { return std::nullopt; }
      std::string describe() const override { return "silent"; }
      std::string explain(const Bytes& /*message*/) const override { return "null"; }
    };
    return std::make_unique<Silent>();
  };
  EXPECT_THAT(run_seed(silent, of_seed(1)).property, Eq("termination"));
}

TEST(Arena, EveryProtocolBearsWhatItsPaperAllows) {
  for (const Standalone& protocol : registry::standalone()) {
    for (std::uint64_t seed = 1; seed <= (protocol.signs ? 20U : 100U); ++seed) {
      const Outcome outcome = run_seed(protocol, of_seed(seed, borne_by(protocol)));
      ASSERT_TRUE(outcome.ok()) << protocol.name << ", seed " << seed << ": " << outcome.property << ": "
                                << outcome.failure;
      if (seed % 10 == 0) {
        EXPECT_EQ(run_seed(protocol, of_seed(seed, borne_by(protocol))).hash, outcome.hash)
            << protocol.name << ", seed " << seed;
      }
    }
  }
}

// What their papers do not allow breaks them.
TEST(Arena, ACoordinatorThatNeverReturnsBlocksTwoPhaseCommit) {
  const Standalone& protocol = *registry::find_standalone("two_phase");
  std::set<std::string> broken;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    FaultSet harms = borne_by(protocol);
    harms.add(FaultKind::stop);
    broken.insert(run_seed(protocol, of_seed(seed, harms)).property);
  }
  EXPECT_THAT(broken, testing::UnorderedElementsAre("", "termination"));
  const Standalone& consensus = *registry::find_standalone("paxos_commit");
  for (std::uint64_t seed = 1; seed <= 100; ++seed)
    EXPECT_EQ(run_seed(consensus, of_seed(seed, {FaultKind::stop})).property, "")
        << "it has no such coordinator";
}

// Nobody is blocked where nodes stop for good; a partition ends one transaction in two ways.
TEST(Arena, ThreePhaseCommitNeedsNoCoordinatorButTime) {
  const Standalone& protocol = *registry::find_standalone("three_phase");
  std::set<std::string> stopped;
  std::set<std::string> parted;
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    stopped.insert(run_seed(protocol, of_seed(seed, {FaultKind::stop})).property);
    parted.insert(run_seed(protocol, of_seed(seed, {FaultKind::partition})).property);
  }
  EXPECT_THAT(stopped, testing::ElementsAre(""));
  EXPECT_THAT(parted, testing::Contains("atomicity"));
}

TEST(Arena, OneRoundLessBreaksDolevAndStrong) {
  const Standalone& protocol = *registry::find_standalone("dolev_strong");
  std::set<std::string> broken;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    arena::Setup setup = of_seed(seed);
    setup.nodes = 4;
    setup.faulty = 2;
    setup.expected = 2;
    setup.traitors = 2;
    EXPECT_EQ(run_seed(protocol, setup).property, "") << "seed " << seed;
    setup.options.emplace("rounds", "f");
    broken.insert(run_seed(protocol, setup).property);
  }
  EXPECT_THAT(broken, testing::Contains("agreement"));
}

TEST(Arena, NobodyDecidesWhereHalfOfAllStop) {
  for (const char* name : {"chandra_toueg", "ben_or", "basic_paxos"}) {
    const Standalone& protocol = *registry::find_standalone(name);
    std::set<std::string> broken;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      arena::Setup setup = of_seed(seed, {FaultKind::stop});
      setup.nodes = 4;
      setup.faulty = 3;
      broken.insert(run_seed(protocol, setup).property);
    }
    EXPECT_THAT(broken, testing::UnorderedElementsAre("", "termination")) << name;
  }
}

// What came of seeds, one after the other, until one breaks `property`.
std::set<std::string> outcomes(const char* name, arena::Setup setup, const std::string& property,
                               std::uint64_t most) {
  std::set<std::string> seen;
  for (setup.seed = 1; setup.seed <= most && !seen.contains(property); ++setup.seed)
    seen.insert(run_seed(*registry::find_standalone(name), setup).property);
  return seen;
}

TEST(Arena, AWeakDetectorIsEnoughForChandraAndToueg) {
  arena::Setup setup = of_seed(1, borne_by(*registry::find_standalone("chandra_toueg")));
  setup.options = {{"completeness", "weak"}};
  EXPECT_THAT(outcomes("chandra_toueg", setup, "termination", 100), testing::ElementsAre(""));
}

TEST(Arena, OneTraitorTooManyWins) {
  struct Case {
    const char* protocol;
    std::uint32_t nodes;
    std::uint32_t borne;
    FaultSet harms;
    const char* broken;
  };
  for (const Case& each :
       {Case{"ben_or_byzantine", 6, 1, {}, "agreement"}, Case{"dolev_strong", 4, 1, {}, "agreement"},
        Case{"pos", 4, 1, {FaultKind::partition}, "finality"},
        Case{"dpos", 4, 1, {FaultKind::partition}, "finality"},
        Case{"pbft", 4, 1, {FaultKind::partition}, "agreement"},
        Case{"hotstuff", 4, 1, {FaultKind::partition}, "agreement"}}) {
    arena::Setup setup = of_seed(1, each.harms);
    setup.nodes = each.nodes;
    setup.expected = each.borne;
    setup.faulty = setup.traitors = each.borne + 1;
    EXPECT_THAT(outcomes(each.protocol, setup, each.broken, 300), testing::Contains(each.broken))
        << each.protocol;
  }
}

TEST(Arena, AMajorityOfHashesRewritesHistory) {
  arena::Setup setup = of_seed(1);
  setup.nodes = 5;
  setup.faulty = setup.traitors = 3;
  EXPECT_THAT(outcomes("pow", setup, "finality", 20), testing::Contains("finality"));
  setup.faulty = setup.traitors = 1;
  EXPECT_THAT(outcomes("pow", setup, "finality", 20), testing::ElementsAre("")) << "a fifth of them does not";
}

TEST(Arena, NobodyEndsATransactionWithoutAMajorityOfAcceptors) {
  arena::Setup setup = of_seed(1, {FaultKind::stop});
  setup.nodes = 3;
  setup.expected = 1;
  setup.faulty = 2;
  EXPECT_THAT(outcomes("paxos_commit", setup, "termination", 100), testing::Contains("termination"));
}

// Demers et al., §1.2 and §1.4: mail is lost, and rumours die before all have heard them.
TEST(Arena, NewsMissSomebodyWithoutAntiEntropy) {
  arena::Setup setup = of_seed(1, {FaultKind::loss});
  setup.nodes = 20;
  setup.patience = 5s;
  setup.options = {{"anti_entropy", "0"}, {"mail", "true"}};
  EXPECT_THAT(outcomes("anti_entropy", setup, "termination", 50), testing::Contains("termination"));
  setup.harms = {};
  setup.options = {{"anti_entropy", "0"}, {"k", "1"}};
  EXPECT_THAT(outcomes("rumour", setup, "termination", 50), testing::Contains("termination"));
}

Siege besieged(const char* name, std::uint64_t steps, std::map<std::string, std::string> options = {}) {
  arena::Setup setup = of_seed(1);
  setup.nodes = 3;
  setup.expected = 1;
  setup.options = std::move(options);
  return besiege(*registry::find_standalone(name), setup, steps).value();
}

// Fischer, Lynch and Paterson: no deterministic protocol is sure to end where one node may crash.
TEST(Adversary, KeepsDeterministicProtocolsFromDeciding) {
  for (const Siege& siege :
       {besieged("basic_paxos", 2'000), besieged("chandra_toueg", 1'000, {{"detector", "fixed"}})}) {
    EXPECT_EQ(siege.decided, "");
    EXPECT_GT(siege.open, siege.steps / 2) << "both outcomes stay possible";
    EXPECT_LT(siege.longest_wait, 100U) << "nothing is delayed for ever";
  }
  EXPECT_EQ(besieged("basic_paxos", 300).hash, besieged("basic_paxos", 300).hash);
}

TEST(Adversary, LosesWhereAnAssumptionIsMadeOrACoinTossed) {
  EXPECT_NE(besieged("two_phase", 10'000).decided, "")
      << "who crashes returns with what it wrote: all are waited for";
  EXPECT_NE(besieged("chandra_toueg", 10'000, {{"detector", "adaptive"}}).decided, "")
      << "it errs less and less";
  EXPECT_NE(besieged("ben_or", 10'000).decided, "") << "it does not know the coins to come";
}

// Who stands still is taken for dead, and is not: no time-out tells the two apart.
TEST(Arena, SwimIsWrongAboutWhoStandsStill) {
  const Standalone& protocol = *registry::find_standalone("swim");
  double quiet = 0;
  double paused = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    quiet += run_seed(protocol, of_seed(seed)).figures["false_alarms"];
    paused += run_seed(protocol, of_seed(seed, {FaultKind::pause})).figures["false_alarms"];
  }
  EXPECT_EQ(quiet, 0);
  EXPECT_GT(paused, 0);
}

TEST(Harms, AreReadAsPeopleWriteThem) {
  const FaultSet usual{FaultKind::loss, FaultKind::crash};
  EXPECT_EQ(parse_harms("loss,pause", usual), (FaultSet{FaultKind::loss, FaultKind::pause}));
  EXPECT_EQ(parse_harms("none", usual), FaultSet());
  EXPECT_EQ(parse_harms("-loss", usual), FaultSet{FaultKind::crash});
  EXPECT_EQ(parse_harms("usual,drift", usual),
            (FaultSet{FaultKind::loss, FaultKind::crash, FaultKind::drift}));
  EXPECT_EQ(parse_harms("all", usual), known_faults());
  EXPECT_THAT(parse_harms("los", usual).error(),
              testing::StartsWith("no fault is called 'los' here; there are: loss"));
  EXPECT_FALSE(parse_harms("bit_flip", usual));
  for (const FaultKind harm : known_faults().kinds())
    EXPECT_EQ(FaultSet::parse(to_string(harm)), FaultSet{harm}) << "for keyspaces";
}

TEST(ArenaOptions, AreRefusedWhereTheyCanNotBeRead) {
  const Standalone& swim = *registry::find_standalone("swim");
  std::map<std::string, std::string> options;
  for (const char* word : {"helpers", "helper=1", "helpers=", "helpers=3x", "helpers=-1", "suspicion=0",
                           "longest=0", "longest=99999999999", "buddy=maybe", "lifeguard="})
    EXPECT_FALSE(add_option(swim, word, options)) << word;
  EXPECT_TRUE(options.empty());
  for (const char* word : {"helpers=0", "suspicion=2", "longest=1", "buddy=no", "lifeguard=False"})
    EXPECT_TRUE(add_option(swim, word, options)) << word;
}

TEST(Arena, OneKindOfFaultLessChangesNoOther) {
  arena::Setup setup = of_seed(1, known_faults());
  setup.troubled = 1s;
  const auto without_loss = [&](std::uint64_t seed) {
    std::vector<std::string> words;
    for (const Fault& fault : plan_of(Rng(seed), setup)) {
      if (fault.kind != FaultKind::loss) words.push_back(to_string(fault));
    }
    return words;
  };
  const auto before = without_loss(7);
  setup.harms.remove(FaultKind::loss);
  EXPECT_FALSE(before.empty());
  EXPECT_EQ(without_loss(7), before);
}

TEST(Arena, NeverHasMoreNodesDownThanAllowed) {
  std::set<int> most_of_a_run;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    arena::Setup setup = of_seed(seed, {FaultKind::crash, FaultKind::stop});
    setup.nodes = 5;
    Trace trace;
    (void)run_seed(*registry::find_standalone("basic_paxos"), setup, &trace);
    int down = 5;
    int most = 0;
    ASSERT_TRUE(read_trace(trace.finish(), [&](const TraceLine& line) {
      if (line.event == "start") --down;
      if (line.event == "down") most = std::max(most, ++down);
    }));
    most_of_a_run.insert(most);
  }
  EXPECT_THAT(most_of_a_run, testing::ElementsAre(0, 1, 2));
}

}  // namespace
}  // namespace quorate::sim::arena::arena_test
