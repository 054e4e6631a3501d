// Signatures that are checked on another thread.
#include "replica/bft/test_keyspace.h"

namespace quorate::replica::testing {
namespace {

struct Checks {
  std::size_t in_place = 0;
  std::size_t in_jobs = 0;
};

class WatchedKeys final : public Keyring {
 public:
  WatchedKeys(Machine& machine, NodeId self, Checks& checks)
      : machine_(&machine), keys_(self), checks_(&checks) {}
  [[nodiscard]] std::vector<NodeId> held() const override { return keys_.held(); }
  [[nodiscard]] Bytes sign(NodeId as, std::string_view text) const override { return keys_.sign(as, text); }
  [[nodiscard]] bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    ++(machine_->works ? checks_->in_jobs : checks_->in_place);
    return keys_.verify(by, text, signature);
  }

 private:
  Machine* machine_;
  CheapKeys keys_;
  Checks* checks_;
};

TEST(Clerk, NearlyAllSignaturesAreForeseenAlsoInAChangeOfLeader) {
  for (const char* protocol : {"pbft", "hotstuff"}) {
    Keyspace cluster(protocol);
    Checks checks;
    cluster.also([&](Config& config) {
      config.checks_in_a_turn = 0;
      config.signing.keys =
          std::make_shared<WatchedKeys>(cluster[config.self.value - 1], config.self, checks);
    });
    cluster.restart_all();
    cluster.pass(1s);
    cluster[0].crash();
    cluster[0].judged = false;
    cluster.pass(1s);
    cluster.expect_whole();
    EXPECT_LT(10 * checks.in_place, checks.in_jobs) << protocol;
  }
}

// Each message is its own signature of the text "text", or has none if it begins with a dash.
struct Verifier final : bl::Protocol {
  Verifier(const bl::Settings& settings, std::vector<std::string>& into) : keys(settings.keys), heard(&into) {
    *settings.foresight = [](NodeId from, const Bytes& message) {
      return std::vector(message.view().starts_with('-') ? 0 : 1,
                         bl::Claim{from, Bytes::literal("text"), message});
    };
  }
  void start(Env& /*env*/) override {}
  void step(Env& /*env*/, In&& input) override {
    const auto* told = std::get_if<Receive<Bytes>>(&input);
    if (told == nullptr) return;
    if (told->message.view().starts_with('-')) return heard->push_back(told->message.str());
    heard->emplace_back(keys->verify(told->from, "text", told->message) ? "genuine" : "forged");
  }
  [[nodiscard]] std::optional<std::string> check_invariants() const override { return std::nullopt; }
  [[nodiscard]] std::string describe() const override { return {}; }
  [[nodiscard]] std::string explain(const Bytes& /*message*/) const override { return {}; }
  std::shared_ptr<const Keyring> keys;
  std::vector<std::string>* heard;
};

TEST(Clerk, KeepsTheOrderOfASenderAndHoldsUpNoOther) {
  std::vector<std::string> heard;
  Replicas cluster(4, [&](Config& config) {
    Keyspace::set_up(config, "pbft", false);
    config.checks_in_a_turn = 0;
    std::ranges::find(config.protocols, "pbft", &Descriptor::name)->make_byzantine =
        [&](const bl::Settings& settings, const Recovered&) {
          return std::make_unique<Verifier>(settings, heard);
        };
  });
  const auto say = [&](std::uint64_t from, const Bytes& message) {
    cluster.deliver(NodeId(from), NodeId(2), codec::encode(Frame(ProtocolFrame{message, 0})));
  };
  say(1, Bytes::literal("wrong"));
  say(1, Bytes::literal("- behind it"));
  say(1, CheapKeys(NodeId(1)).sign(NodeId(1), "text"));
  say(1, Bytes::literal("- last"));
  say(3, Bytes::literal("- another's"));
  cluster.pass(5ms, false);
  EXPECT_THAT(heard, ::testing::ElementsAre("- another's", "forged", "- behind it", "genuine", "- last"));
}

}  // namespace
}  // namespace quorate::replica::testing
