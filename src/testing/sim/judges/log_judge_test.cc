// The verifiable log of whole replicas, under its judge. The simulator's worlds have no traitors, so these
// runs bring them. QUORATE_SEEDS=N makes more of those.
#include "sim/judges/log_judge.h"

#include <cstdlib>

#include <fmt/format.h>

#include "crypto/key.h"
#include "proof/receipt.h"
#include "registry/registry.h"
#include "registry/standalone.h"
#include "replica/certifier.h"
#include "replica/state_inspection.h"
#include "replica/test_cluster.h"
#include "sim/world/seals.h"

namespace quorate::sim {
namespace {

using replica::testing::Replicas;
using ::testing::Contains;
using ::testing::HasSubstr;

// It tells the judge of each command that it is the first to execute.
class Witnessed final : public models::Model {
 public:
  Witnessed(LogJudge& judge, std::set<Bytes>& known) : judge_(judge), known_(known) {}
  void open(storage::Engine& /*state*/) override {}
  Bytes apply(const Bytes& command, storage::Transaction& /*txn*/) override { return command; }
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& command, storage::Transaction& txn,
                                models::Pace& pace) override {
    if (known_.insert(command).second) judge_.executed(place.index, command);
    return begin(command, txn, pace);
  }
  void committed(Index /*index*/) override {}
  std::optional<Bytes> periodic(const models::ClockReading& /*now*/) override { return std::nullopt; }
  Bytes query(const Bytes& /*request*/) override { return {}; }
  [[nodiscard]] Bytes digest() const override { return {}; }

 private:
  LogJudge& judge_;
  std::set<Bytes>& known_;
};

struct Judged {
  // Node 1 leads first, and is the traitor where there is one.
  Judged(const std::string& protocol, std::size_t count, bool traitor = false, std::uint64_t seed = 0,
         std::set<std::uint64_t> wanting = {1, 2, 3, 4, 5})
      : judge(Rng(seed), false,
              [](const std::string& property, const std::string& what) {
                ADD_FAILURE() << property << ": " << what;
              }),
        cluster(
            count, [=, this](replica::Config& config) { set_up(config, protocol, traitor, wanting); },
            [this] { return std::make_unique<Witnessed>(judge, known); }, seed) {
    cluster.steps_a_command = 7;
    cluster[0].judged = !traitor;
  }

  void set_up(replica::Config& config, const std::string& protocol, bool traitor,
              const std::set<std::uint64_t>& wanting) {
    config.protocol = protocol;
    config.flush_after_entries = 50;
    config.settings.keep_entries = 16;
    config.signing = {std::make_shared<Seals>(0, std::vector{config.self}), Bytes::literal("test"), {}};
    config.verifiable = judge.settings(config.self);
    config.verifiable.wanted = wanting.contains(config.self.value);
    if (!config.settings.initial.votes(config.self))
      config.signing.sponsors = std::exchange(config.settings.initial, {}).voters();
    for (Descriptor each : registry::served()) {
      if (each.make_byzantine) {
        each.make_byzantine = [each, traitor](byzantine_log::Settings settings, Recovered recovered) {
          settings.options["state_interval"] = "32";
          const bool lies = traitor && settings.self == NodeId(1) && !recovered.snapshot;
          const auto& liar =
              std::get<byzantine_log::Factory>(registry::find_standalone(each.name)->make_traitor);
          return (lies ? liar : each.make_byzantine)(settings, std::move(recovered));
        };
      }
      config.protocols.push_back(std::move(each));
    }
  }

  replica::Replica& at(std::size_t i) { return *cluster[i].replica; }
  const proof::Log& log(std::size_t i) { return at(i).certifier().log(); }

  void pass(Duration duration, bool busy = true) {
    for (; duration > 0ms; duration -= 20ms) {
      cluster.pass(20ms, busy);
      for (std::size_t i = 0; i < cluster.size(); ++i) {
        if (!cluster[i].replica || !cluster[i].judged) continue;
        judge.applied(NodeId(i + 1), at(i));
        if (judge.asks_now()) at(i).certify(cluster[i].env, judge.ask(NodeId(i + 1), at(i)));
      }
    }
  }

  // What a verifier who trusts the first set says of a new command's receipt.
  std::string receipt_at(std::size_t i) {
    const std::string command = "proven " + std::to_string(++proven);
    std::optional<replica::Attested> told;
    at(i).prove(
        cluster[i].env, Bytes::copy(command),
        [&](const replica::Outcome<Bytes>&, replica::Attested receipt) { told = std::move(receipt); });
    while (!told) pass(20ms, false);
    if (!*told) return told->error();
    const auto receipt = proof::parse_receipt(**told).value();
    EXPECT_EQ(receipt.command, command);
    const auto certificate = check_receipt(receipt, {judge.keys().front()});
    if (!certificate) return "FALSE: " + certificate.error();
    return fmt::format("{} of {}", certificate->signers.size(), certificate->set.voters);
  }

  void set_members(std::size_t asked, const std::vector<std::uint64_t>& ids) {
    std::vector<Member> members;
    for (const std::uint64_t id : ids) members.push_back({NodeId(id), Role::voter, {}});
    at(asked).reconfigure(cluster[asked].env, members, [](const replica::Outcome<Bytes>&) {});
  }

  void traitor_moves(const proof::Motion& motion) {
    const replica::Command command{{NodeId(1), 1, (1U << 30U) + ++proven}, 0, proof::command_of(motion)};
    const replica::SignedEntry entry{
        NodeId(1), {}, codec::encode(replica::CommandBatch{{command}, NodeId(1)})};
    at(0).protocol().step(cluster[0].env, Ask<replicated_log::Request>{replicated_log::Propose{
                                              (1U << 30U) + proven, {codec::encode(entry)}}});
  }

  LogJudge judge;
  std::set<Bytes> known;
  std::uint64_t proven = 0;
  Replicas cluster;
};

TEST(VerifiableLog, GoesOnThroughEveryProtocol) {
  Judged run("raft", 4);
  EXPECT_EQ(run.receipt_at(2), "3 of 4");  // asked before the log has begun
  for (const Descriptor& protocol : registry::served()) {
    if (protocol.name == run.at(0).generation().protocol) continue;
    const bool votes = run.at(0).byzantine();
    run.cluster.change(0, std::string(protocol.name));
    if (votes) run.cluster.change(1, std::string(protocol.name));
    run.pass(1500ms);
    ASSERT_EQ(run.at(3).generation().protocol, protocol.name);
    EXPECT_EQ(run.receipt_at(3), "3 of 4") << protocol.name;
  }
  EXPECT_GT(run.judge.certificates(), 20U);
}

TEST(VerifiableLog, ComesWithASnapshot) {
  Judged run("raft", 3);
  run.pass(1s);
  run.cluster[2].crash();
  run.pass(4s);
  run.cluster.restart(2);
  run.pass(1s);
  EXPECT_GT(run.at(0).snapshots_sent().delivered + run.at(1).snapshots_sent().delivered, 0U);
  run.cluster[0].crash();
  run.pass(1s);
  EXPECT_EQ(run.receipt_at(2), "2 of 3");
  replica::StateInspection inspection(nullptr);
  EXPECT_EQ(storage::inspect(run.at(2).engine(), inspection), std::nullopt);
}

TEST(VerifiableLog, OutlivesAllItsFirstMembers) {
  Judged run("raft", 2);
  run.pass(1s);
  run.cluster.add();
  run.cluster.add();
  for (std::size_t i = 0; i < 2; ++i) run.cluster[i].judged = false;
  for (const auto& members : std::vector<std::vector<std::uint64_t>>{{1, 2, 3}, {2, 3}, {3}, {3, 4}}) {
    run.set_members(members.front() - 1, members);
    run.pass(1s);
    EXPECT_EQ(run.receipt_at(2), fmt::format("{} of {}", members.size() / 2 + 1, members.size()));
  }
}

// Such a receipt would turn false for a verifier who learns of the new set.
TEST(VerifiableLog, OldSignersSignNothingBeyondTheirEnd) {
  Judged run("raft", 3);
  run.pass(1s);
  run.cluster.passes = [](NodeId, NodeId, Bytes& bytes) {
    const auto frame = codec::decode<replica::Frame>(bytes).value();
    const auto* forward = std::get_if<replica::Forward>(&frame);
    return forward == nullptr || !forward->succession;  // only the leader's motions are heard
  };
  run.cluster.add();
  run.set_members(0, {1, 2, 3, 4});
  run.pass(1s);
  EXPECT_EQ(run.receipt_at(0), "the signers are changing");
  run.cluster.passes = nullptr;
  run.pass(1s);
  EXPECT_EQ(run.receipt_at(0), "3 of 4");
}

TEST(VerifiableLog, SignsNothingWithoutAQuorum) {
  Judged run("raft", 3);
  run.pass(1s);
  run.cluster.passes = [](NodeId, NodeId, Bytes& frame) {
    return !std::holds_alternative<replica::SignatureTold>(codec::decode<replica::Frame>(frame).value());
  };
  EXPECT_EQ(run.receipt_at(0), "1 of the 2 members that it takes have signed in time");
}

TEST(VerifiableLog, CostsNothingWhileItIsOff) {
  Judged run("raft", 3, false, 0, {});
  run.pass(1s);
  EXPECT_THAT(run.receipt_at(0), HasSubstr("set verifiable = true"));
  EXPECT_EQ(run.log(0).rows(), 0U);
  EXPECT_THAT(run.at(0).relies_on(), ::testing::IsEmpty());
  EXPECT_FALSE(run.known.contains(Bytes::literal("proven 1")));
}

bool first_signs_falsely(NodeId from, NodeId /*to*/, Bytes& bytes) {
  auto frame = codec::decode<replica::Frame>(bytes).value();
  auto* told = std::get_if<replica::SignatureTold>(&frame);
  if (told == nullptr || from != NodeId(1)) return true;
  told->signature[0] ^= 1;
  bytes = codec::encode(frame);
  return true;
}

struct LogAmongLiars : ::testing::TestWithParam<std::string> {};
INSTANTIATE_TEST_SUITE_P(Both, LogAmongLiars, ::testing::Values("pbft", "hotstuff"),
                         [](const auto& each) { return each.param; });

TEST_P(LogAmongLiars, OneMemberBeginsNone) {
  Judged run(GetParam(), 4, false, 0, {1});
  run.pass(1s);
  EXPECT_THAT(run.receipt_at(0), HasSubstr("f + 1 of them"));
}

// The traitor lies in the protocol, signs falsely, and moves that it alone should sign.
TEST_P(LogAmongLiars, RootsAreEqualAndOnlyExtend) {
  const char* seeds = std::getenv("QUORATE_SEEDS");
  for (std::uint64_t seed = 0; seed < (seeds != nullptr ? std::stoull(seeds) : 3) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Judged run(GetParam(), 4, true, seed);
    run.cluster.passes = first_signs_falsely;
    for (std::uint64_t round = 0; round < 4; ++round) {
      const std::uint64_t nominations = run.log(1).roll().nominations;
      const auto key = crypto::Key::from_seed(std::string(32, static_cast<char>(round))).value();
      if (round != 0) run.traitor_moves(proof::Enrol{key.public_bytes(), 1, "simulated", "known"});
      run.traitor_moves(proof::Nominate{nominations, {NodeId(1)}});
      run.traitor_moves(proof::Endorse{nominations + 1, {}});
      if (round == 1) run.cluster[3].crash();
      if (round == 2) run.cluster.restart(3);
      run.pass(1500ms);
    }
    run.pass(6s, false);
    std::string verdict;
    for (int left = 5; left != 0 && verdict != "3 of 4" && !verdict.starts_with("FALSE"); --left)
      verdict = run.receipt_at(1);
    EXPECT_EQ(verdict, "3 of 4");
    EXPECT_LE(run.judge.keys().size(), 2U);
    for (const auto& each : run.judge.keys()) EXPECT_EQ(each.set.quorum, 3U);
  }
}

TEST_P(LogAmongLiars, AFalseSignatureIsToldOf) {
  Judged run(GetParam(), 4);
  run.pass(1s);
  run.cluster.passes = first_signs_falsely;
  EXPECT_EQ(run.receipt_at(3), "3 of 4");  // node 1 answers first
  EXPECT_THAT(run.cluster[3].warnings, Contains(HasSubstr("the signature of node 1 does not fit")));
}

}  // namespace
}  // namespace quorate::sim
