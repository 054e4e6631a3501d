#include "net/login.h"

#include "net/login_target.h"
#include "net/test_peers.h"

namespace quorate::net {
namespace {

std::shared_ptr<const Secrets> secrets_of(const std::string& name, const std::string& password,
                                          bool required) {
  return std::make_shared<const Secrets>(Secrets{{{"zk", "open sesame"}}, required, name, password});
}

struct LoginTest : PeersTest {
  Node& with(std::uint64_t self, std::shared_ptr<const Secrets> secrets) {
    auto settings = config(self);
    settings.secrets = std::move(secrets);
    Node& made = *nodes.emplace_back(std::make_unique<Node>(context, settings));
    ids[&made] = NodeId(self);
    made.peers.answer_with([](const std::string& question) { return question + " answered"; });
    return made;
  }
  std::string asked(Node& by, const Node& of) {
    std::string said;
    by.peers.ask({{"127.0.0.1", of.port}, {.claims = ids.at(&of), .question = "it is"}},
                 std::chrono::seconds(20),
                 [&](const auto& invite) { said = invite ? invite->answer : invite.error(); });
    EXPECT_TRUE(until([&] { return !said.empty(); }));
    return said;
  }

  std::map<const Node*, NodeId> ids;  // under which they are asked
};

TEST_F(LoginTest, NodesOfNeighbouringStepsOfARolloutAreLinked) {
  const std::vector<std::shared_ptr<const Secrets>> steps = {nullptr, secrets_of("", "", false),
                                                             secrets_of("zk", "open sesame", false),
                                                             secrets_of("zk", "open sesame", true)};
  for (std::size_t step = 1; step < steps.size(); ++step) {
    Node& behind = with(1, steps[step - 1]);
    Node& ahead = with(2, steps[step]);
    EXPECT_EQ(asked(behind, ahead), "it is answered");
    EXPECT_EQ(asked(ahead, behind), "it is answered");
    behind.peers.set_peers({{NodeId(2), {url(ahead)}}});
    EXPECT_TRUE(until([&] { return !behind.handler.changes.empty(); }));
  }
}

TEST_F(LoginTest, WithoutThePasswordNobodyGetsInOrLearnsAnything) {
  Node& guarded = with(1, secrets_of("zk", "open sesame", true));
  EXPECT_THAT(asked(with(2, nullptr), guarded), testing::HasSubstr("demands a login"));
  for (const auto& wrong : {secrets_of("zk", "open barley", false), secrets_of("other", "", false)})
    EXPECT_THAT(asked(with(2, wrong), guarded), testing::HasSubstr("wrong name or password"));
  EXPECT_THAT(asked(guarded, with(2, nullptr)), testing::HasSubstr("takes no logins"));
  const std::string hello = spoken(Hello{.cluster = ClusterId(7), .from = NodeId(2), .to = NodeId(1)});
  EXPECT_EQ(refusal_in(exchange(guarded, hello)).reason, Refusal::login);
  (void)exchange(guarded, spoken(LoginStep{.name = "zk@1"}) + hello.substr(magic.size()));
  EXPECT_THAT(guarded.handler.changes, testing::IsEmpty());
}

TEST_F(LoginTest, AServerTakesOnlyLoginsForItsNumber) {
  const auto secrets = secrets_of("zk", "open sesame", true);
  Node& one = with(1, secrets);
  Node& two = with((std::uint64_t{5} << 32U) + 2, secrets);
  ids[&two] = NodeId(2);
  EXPECT_EQ(asked(one, two), "it is answered");
  ids[&two] = ids[&one] = NodeId(3);
  EXPECT_THAT(asked(one, two), testing::HasSubstr("another server than server.2"));
  EXPECT_THAT(asked(one, one), testing::HasSubstr("another server than server.1"));
}

TEST_F(LoginTest, ANodeWithoutAClusterLearnsWhoDialsItsNumber) {
  struct Waiting : Recorder {
    void met(NodeId peer, const Hosted& /*theirs*/) override { callers.push_back(peer); }
    std::vector<NodeId> callers;
  } handler;
  auto settings = config(1, 0);
  settings.secrets = secrets_of("zk", "open sesame", true);
  Peers waiting(context, settings, handler);
  const std::string at = "http://127.0.0.1:" + std::to_string(waiting.listen({"127.0.0.1", 0}).value());
  with(2, nullptr).peers.set_peers({{NodeId(1), {at}}});
  with(3, settings.secrets).peers.set_peers({{NodeId((std::uint64_t{1} << 32U) + 1), {at}}});
  ASSERT_TRUE(until([&] { return handler.callers.size() >= 3; }));
  EXPECT_THAT(handler.callers, testing::Each(NodeId(3)));
}

LoginStep reply(Login& login, const LoginStep& step) {
  return login.take(step).value().value_or(LoginStep());
}

TEST(Login, AProofHoldsForOneServer) {
  const auto secrets = secrets_of("zk", "open sesame", true);
  Login dialler(for_target(secrets, NodeId(2)), true);
  Login other(for_target(secrets, NodeId(1)), false);
  LoginStep first = dialler.first_step().value_or(LoginStep());
  first.name = "zk@1";
  EXPECT_FALSE(other.take(reply(dialler, reply(other, first))));
}

TEST(Login, AnEmptyPasswordProvesNothing) {
  const auto secrets =
      for_target(std::make_shared<const Secrets>(Secrets{{{"x", ""}}, true, "x", ""}), NodeId(1));
  Login dialler(secrets, true);
  Login acceptor(secrets, false);
  EXPECT_FALSE(acceptor.take(reply(dialler, reply(acceptor, dialler.first_step().value_or(LoginStep())))));
}

TEST(Login, AProofHoldsForOneConnectionAndOneDirection) {
  const auto secrets = for_target(secrets_of("zk", "open sesame", true), NodeId(1));
  Login dialler(secrets, true);
  Login acceptor(secrets, false);
  const LoginStep first = dialler.first_step().value_or(LoginStep());
  const LoginStep proof = reply(dialler, reply(acceptor, first));
  Login later(secrets, false);
  (void)reply(later, first);
  EXPECT_FALSE(later.take(proof));
  EXPECT_FALSE(Login(dialler).take(proof));
  EXPECT_FALSE(dialler.lets_pass());
  const LoginStep last = reply(acceptor, proof);
  (void)reply(dialler, last);
  EXPECT_TRUE(dialler.done() && acceptor.done());
  EXPECT_THAT(codec::encode(std::vector{first, proof, last}).str(),
              testing::Not(testing::HasSubstr("sesame")));
}

}  // namespace
}  // namespace quorate::net
