#include "quorate/node.h"

#include <filesystem>
#include <mutex>
#include <thread>

#include <gmock/gmock.h>

#include "quorate/test_support.h"
#include "runtime/test_directory.h"
#include "tls/testing/authority.h"

namespace quorate {
namespace {

using testing::HasSubstr;

// Appends each command to one value. `after` runs within the command.
class Journal final : public StateMachine {
 public:
  explicit Journal(std::function<void()> after) : after_(std::move(after)) {}
  std::string execute(std::string_view command, Store& store) override {
    std::string all = answer("", store).append(command);
    store.put("all", all);
    if (after_) after_();
    return all;
  }
  std::string answer(std::string_view query, const Store& store) const override {
    if (!query.empty()) throw std::runtime_error("no such query");
    return store.get("all").value_or("");
  }

 private:
  std::function<void()> after_;
};

class PublicNode : public testing::Test {
 protected:
  NodeOptions options(std::uint64_t id, std::uint64_t of) {
    NodeOptions result{
        .id = id, .directory = directory_.path() + "/data/" + std::to_string(id), .request_timeout = 60s};
    for (std::uint64_t each = 1; each <= of; ++each) result.members[each] = ports_[each].address();
    return result;
  }
  static Result<Node> open(const NodeOptions& options, std::function<void()> after = {}) {
    return Node::open(options, [after] { return std::make_unique<Journal>(after); });
  }

  runtime::TestDirectory directory_;
  std::map<std::uint64_t, ReservedPort> ports_;
};

TEST_F(PublicNode, ACompletionMayStartTheNextRequestAndMayThrow) {
  Node node = open(options(1, 1)).value();
  std::promise<std::string> last;
  node.propose_then("a", [&](const Result<std::string>& first) {
    EXPECT_EQ(text(first), "a");
    EXPECT_THAT(failure(node.propose("never")), HasSubstr("must not call"));
    node.read_then("", Consistency::linearizable,
                   [&](const Result<std::string>& read) { last.set_value(text(read)); });
    throw std::runtime_error("of the program");
  });
  EXPECT_EQ(last.get_future().get(), "a");
  EXPECT_EQ(text(node.propose("b")), "ab");
  node.stop();
  std::string after_stop;
  node.propose_then(
      "c", [&](const Result<std::string>& result) { after_stop = failure(result, Error::Code::stopped); });
  EXPECT_THAT(after_stop, HasSubstr("has stopped"));
}

TEST_F(PublicNode, TheCallbacksOfLeadershipAlternateAndFollowTheLeader) {
  std::mutex mutex;
  std::map<std::uint64_t, std::uint64_t> terms;  // of the nodes that were told that they lead
  const auto term_of = [&](std::uint64_t id) {
    const std::lock_guard lock(mutex);
    return terms.contains(id) ? terms.at(id) : 0;
  };
  std::vector<Node> nodes;
  for (std::uint64_t id = 1; id <= 2; ++id) {
    NodeOptions its = options(id, 2);
    its.on_leader_start = [&, id](std::uint64_t term) {
      const std::lock_guard lock(mutex);
      EXPECT_TRUE(terms.emplace(id, term).second);
    };
    its.on_leader_stop = [&, id] {
      const std::lock_guard lock(mutex);
      EXPECT_EQ(terms.erase(id), 1U);
    };
    nodes.push_back(open(its).value());
  }
  std::uint64_t first = 0;
  ASSERT_TRUE(eventually([&] { return nodes[0].move_leader(1) && (first = term_of(1)) != 0; }));
  EXPECT_TRUE(eventually([&] { return nodes[0].move_leader(2) && term_of(2) > first && term_of(1) == 0; }));
  nodes.clear();
  EXPECT_TRUE(terms.empty());
}

TEST_F(PublicNode, ACommandKnowsItsLogIndex) {
  struct Indexed final : StateMachine {
    std::string execute(std::string_view /*command*/, Store& store) override {
      return std::to_string(store.log_index());
    }
    [[nodiscard]] std::string answer(std::string_view /*query*/, const Store& /*store*/) const override {
      return {};
    }
  };
  Node node = Node::open(options(1, 1), [] { return std::make_unique<Indexed>(); }).value();
  const auto first = std::stoull(text(node.propose("")));
  const auto second = std::stoull(text(node.propose("")));
  EXPECT_LT(first, second);
  EXPECT_EQ(second, node.status()->applied);
}

TEST_F(PublicNode, ALocalReadAfterACrashNeedsAMajorityOnce) {
  {
    Node first = open(options(1, 2)).value();
    const Node second = open(options(2, 2)).value();
    ASSERT_EQ(text(first.propose("a")), "a");
  }
  NodeOptions alone = options(1, 2);
  alone.request_timeout = 300ms;
  EXPECT_EQ(text(open(alone)->read("", Consistency::local)), "a");
  ASSERT_TRUE(std::filesystem::remove(alone.directory + "/last-stop"));  // as a crash leaves it
  Node crashed = open(alone).value();
  EXPECT_EQ(failure(crashed.read("", Consistency::local), Error::Code::unavailable), "no leader");
  EXPECT_EQ(failure(crashed.read_from(1, ""), Error::Code::unavailable), "no leader");
  std::optional<Node> second = open(options(2, 2)).value();
  ASSERT_TRUE(eventually([&] { return text(crashed.read("", Consistency::local)) == "a"; }));
  second.reset();
  EXPECT_EQ(text(crashed.read("", Consistency::local)), "a");
}

TEST_F(PublicNode, EveryMemberTakesCommandsInTheOrderOfTheCalls) {
  std::vector<Node> nodes;
  for (std::uint64_t id = 1; id <= 3; ++id) nodes.push_back(open(options(id, 3)).value());
  std::string all;
  for (Node& node : nodes) {
    for (char c = 'a'; c <= 'z'; all += c++) node.propose_async({c});
    EXPECT_EQ(text(node.propose(".")), all += '.');
  }
  for (const auto consistency : {Consistency::lease, Consistency::linearizable, Consistency::local})
    EXPECT_EQ(text(nodes[0].read("", consistency)), all);
  nodes[2].stop();
  EXPECT_EQ(text(nodes[0].propose(std::string(Node::max_command_bytes, '!'))).size(),
            all.size() + Node::max_command_bytes);
  EXPECT_THAT(failure(nodes[0].propose(std::string(Node::max_command_bytes + 1, '!'))), HasSubstr("limit"));
  EXPECT_EQ(text(open(options(3, 3)).value().read("")).size(), all.size() + Node::max_command_bytes);
}

TEST_F(PublicNode, AReadFromAnIndexWaitsUntilTheNodeHasCaughtUp) {
  Node first = open(options(1, 3)).value();
  const Node second = open(options(2, 3)).value();
  EXPECT_EQ(text(first.propose("a")), "a");
  const std::uint64_t seen = first.status().value().applied;
  EXPECT_EQ(text(open(options(3, 3)).value().read_from(seen, "")), "a");
}

TEST_F(PublicNode, EveryProtocolCarriesIt) {
  for (const char* protocol : {"multi_paxos", "zab", "paxos", "pbft", "hotstuff"}) {
    std::vector<Node> nodes;
    for (std::uint64_t id = 1; id <= 4; ++id) {
      NodeOptions chosen = options(id, 4);
      chosen.protocol = protocol;
      chosen.directory += protocol;
      nodes.push_back(open(chosen).value());
    }
    EXPECT_EQ(text(nodes[1].propose("a")), "a") << protocol;
    EXPECT_EQ(text(nodes[3].read("")), "a") << protocol;
    EXPECT_EQ(nodes[0].status().value().protocol, protocol);
  }
}

TEST_F(PublicNode, ANewMemberTakesOverThroughTls) {
  tls::testing::Authority authority("library");
  const auto files = authority.issue("node");
  const auto secured = [&](std::uint64_t id) {
    NodeOptions result = options(id, id);
    result.join = id != 1;
    result.certificate_file = files.certificate;
    result.key_file = files.key;
    result.ca_file = authority.ca();
    return result;
  };
  Node first = open(secured(1)).value();
  EXPECT_EQ(text(first.propose("a")), "a");
  ASSERT_EQ(failure(first.add_member(2, ports_[2].address())), "no error");
  EXPECT_THAT(failure(first.add_member(3, ports_[2].address())), HasSubstr("member already"));
  EXPECT_THAT(failure(first.remove_member(1)), HasSubstr("last voter"));
  EXPECT_THAT(failure(first.promote_member(9)), HasSubstr("not a member"));
  EXPECT_NE(failure(first.move_leader(9)), "no error");
  EXPECT_EQ(first.status().value().learners, (Addresses{{2, ports_[2].address()}}));
  Node second = open(secured(2)).value();
  ASSERT_TRUE(eventually([&] { return first.promote_member(2).has_value(); }));
  ASSERT_TRUE(eventually([&] { return first.move_leader(2) && second.status().value().leader == 2; }));
  ASSERT_TRUE(eventually([&] { return second.remove_member(1) || !first.status(); }));
  EXPECT_TRUE(eventually([&] { return !first.status(); }));
  EXPECT_EQ(text(second.propose("b")), "ab");
  EXPECT_THAT(failure(second.add_member(1, ports_[1].address())), HasSubstr("new id"));
}

TEST_F(PublicNode, TheHighestPriorityLeadsAndEachLevelOfReadsIsServed) {
  std::vector<Node> nodes;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    NodeOptions its = options(id, 3);
    its.protocol = "auto";
    its.adaptive = true;
    its.region = id == 3 ? "west" : "east";
    its.priority = id == 3 ? 7 : 0;
    nodes.push_back(open(its).value());
  }
  const auto third_leads = [&] { return nodes[0].status().value().leader == 3; };
  EXPECT_EQ(text(nodes[0].propose("a")), "a");
  ASSERT_TRUE(eventually(third_leads));
  ASSERT_TRUE(eventually([&] { return nodes[0].move_leader(1).has_value(); }));
  EXPECT_TRUE(eventually([&] { return nodes[0].read("") && third_leads(); }));
  EXPECT_EQ(nodes[0].status().value().protocol, "raft");

  EXPECT_EQ(text(nodes[1].propose("b")), "ab");
  EXPECT_EQ(text(nodes[0].read_stale(0ms, "")), "ab");
  EXPECT_THAT(failure(nodes[0].read_stale(-1ms, "")), HasSubstr("stale"));
  nodes[1].stop();
  nodes[2].stop();
  EXPECT_EQ(text(nodes[0].read_stale(1h, "")), "ab") << "it needs no other node";
}

TEST_F(PublicNode, AWitnessBringsItsTailAndServesNobody) {
  NodeOptions small = options(3, 3);
  small.witness = true;
  bool executed = false;
  Node witness = open(small, [&] { executed = true; }).value();
  Node first = open(options(1, 3)).value();
  EXPECT_EQ(text(first.propose("a")), "a");
  EXPECT_THAT(failure(witness.propose("x")), HasSubstr("witness"));
  for (const auto level : {Consistency::linearizable, Consistency::lease, Consistency::local})
    EXPECT_NE(failure(witness.read("", level)), "no error");
  EXPECT_NE(failure(witness.read_stale(1h, "")), "no error");
  first.stop();
  Node second = open(options(2, 3)).value();
  EXPECT_EQ(text(second.propose("b")), "ab");
  EXPECT_TRUE(eventually([&] { return witness.status().value().leader == 2; }));
  witness.stop();
  EXPECT_FALSE(executed);
}

TEST_F(PublicNode, WithoutAMajorityOnlyLocalReadsSucceed) {
  NodeOptions alone = options(1, 3);
  alone.request_timeout = 100ms;
  Node node = open(alone).value();
  EXPECT_THAT(failure(node.propose("a"), Error::Code::unavailable), HasSubstr("no leader"));
  EXPECT_FALSE(node.read(""));
  EXPECT_EQ(text(node.read("", Consistency::local)), "");
}

TEST_F(PublicNode, StoppingFinishesEveryFuture) {
  Node node = open(options(1, 3)).value();
  std::vector<std::future<Result<std::string>>> futures;
  futures.push_back(node.read_async(""));
  std::thread stopper([&] { node.stop(); });
  for (int i = 0; i < 2000; ++i) futures.push_back(node.propose_async("a"));
  node.stop();
  stopper.join();
  for (auto& future : futures) EXPECT_THAT(failure(future.get(), Error::Code::stopped), HasSubstr("stop"));
}

TEST_F(PublicNode, AnExceptionStopsTheNodeAndLeavesNoHalfCommand) {
  const auto bug = [] { throw std::runtime_error("a bug"); };
  Node node = open(options(1, 1), bug).value();
  EXPECT_THAT(failure(node.read("?")), HasSubstr("no such query"));
  EXPECT_NE(failure(node.propose("a"), Error::Code::stopped), "no error");
  node.stop();
  EXPECT_THAT(failure(node.status(), Error::Code::stopped), HasSubstr("a bug"));
  EXPECT_EQ(text(open(options(1, 1)).value().read("")), "a");
}

TEST_F(PublicNode, ACallFromTheStateMachineFailsInsteadOfBlocking) {
  std::string told;
  std::optional<Node> node;
  node = open(options(1, 1), [&] { told = text(node->read("")); }).value();
  EXPECT_EQ(text(node->propose("a")), "a");
  EXPECT_THAT(told, HasSubstr("must not call"));
}

TEST_F(PublicNode, ABadOptionIsNamed) {
  const auto with = [&](auto field, auto value) {
    NodeOptions changed = options(1, 1);
    changed.*field = value;
    return failure(open(changed));
  };
  EXPECT_THAT(with(&NodeOptions::id, 4U), HasSubstr("id, 4"));
  EXPECT_THAT(with(&NodeOptions::protocol, "rafft"), HasSubstr("multi_paxos"));
  EXPECT_THAT(with(&NodeOptions::members, Addresses{{1, "127.0.0.1"}}), HasSubstr("member 1"));
  EXPECT_THAT(with(&NodeOptions::keyspace, "a/b"), HasSubstr("keyspace"));
  EXPECT_THAT(with(&NodeOptions::ca_file, "ca.pem"), HasSubstr("key_file"));
  EXPECT_THAT(with(&NodeOptions::election_timeout, 0ms), HasSubstr("election_timeout"));
  EXPECT_THAT(with(&NodeOptions::region, "São Paulo"), HasSubstr("region"));
  EXPECT_THAT(with(&NodeOptions::priority, 1001U), HasSubstr("priority"));
  NodeOptions witness = options(1, 3);
  witness.witness = true;
  witness.protocol = "paxos";
  EXPECT_THAT(failure(open(witness)), HasSubstr("a witness can not run paxos"));
  const Node running = open(options(1, 1)).value();
  EXPECT_THAT(with(&NodeOptions::id, 1U), HasSubstr("data directory"));
  EXPECT_THAT(with(&NodeOptions::directory, directory_.path() + "/other"), HasSubstr(ports_[1].address()));
}

}  // namespace
}  // namespace quorate
