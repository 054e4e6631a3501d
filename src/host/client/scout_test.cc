// A client that follows the load, against servers that tell of a pool by script.
#include "client/scout.h"

#include <atomic>

#include <gtest/gtest.h>

#include "api/proto/pool.pb.h"
#include "client/etcd.h"
#include "client/fake_server.h"

namespace quorate::client {
namespace {

// Endpoint i leads to member 10 + i at node 1 + i. A call is answered with i.
class ScriptedPool {
 public:
  using Node = quoratepb::PoolNode;
  static constexpr std::uint64_t busy = 1'000'000'000;  // far more than the test's own calls

  explicit ScriptedPool(const std::vector<std::uint64_t>& loads) {
    survey.set_founded(true);
    auto& keyspace = *survey.add_keyspaces();
    for (std::size_t i = 0; i < loads.size(); ++i) {
      Node& node = *survey.add_nodes();
      node.set_id(1 + i);
      node.set_state("alive");
      node.set_duty("active");
      node.set_answered(true);
      node.set_requests_a_second(loads[i]);
      auto& replica = *keyspace.add_replicas();
      replica.set_node(1 + i);
      replica.set_member(10 + i);
      auto& status = statuses.emplace_back();
      status.mutable_header()->set_member_id(10 + i);
      status.set_leader(10);
    }
  }

  // The script is fixed from here on, but for `later`.
  void start(std::chrono::nanoseconds balance_every = std::chrono::nanoseconds(1)) {
    Options options;
    options.dial_timeout = options.command_timeout = std::chrono::seconds(60);
    options.balance_every = balance_every;
    for (std::size_t i = 0; i < statuses.size(); ++i) {
      const auto answer = [this, i](const std::string& path, const auto&) -> FakeAnswer {
        if (path == rpc::status.path) return {.messages = {statuses[i].SerializeAsString()}};
        if (path != "/quoratepb.Pool/Survey") return {.messages = {std::to_string(i)}};
        ++surveys;
        return instead.value_or(FakeAnswer{.messages = {(is_later ? later : survey).SerializeAsString()}});
      };
      options.endpoints.push_back(servers.emplace_back(std::make_unique<FakeServer>(answer))->endpoint());
    }
    client.emplace(std::move(options));
  }

  std::string call() { return client->call_bytes("/test.Service/Call", "", false).value_or("failed"); }

  // Who answers next, if that changes within so many surveys.
  std::string after_a_move(int most = 300) {
    const std::string first = call();
    std::string last = first;
    const int end = surveys + most;
    for (int calls = 0; last == first && surveys < end && calls < 100'000; ++calls) last = call();
    EXPECT_TRUE(last != first || surveys >= end) << "it does not ask";
    return last;
  }

  quoratepb::PoolSurveyResponse survey;
  quoratepb::PoolSurveyResponse later;
  std::vector<rpc::pb::StatusResponse> statuses;
  std::optional<FakeAnswer> instead;  // of the survey
  std::atomic<bool> is_later = false;
  std::atomic<int> surveys = 0;
  std::vector<std::unique_ptr<FakeServer>> servers;
  std::optional<Client> client;
};

TEST(Scout, GoesToTheLeastLoadAndFollowsIt) {
  ScriptedPool pool({ScriptedPool::busy, 500, 100});
  pool.later = ScriptedPool({500, 100, ScriptedPool::busy}).survey;
  pool.start();
  EXPECT_EQ(pool.after_a_move(), "2");
  EXPECT_EQ(pool.after_a_move(10), "2");
  pool.is_later = true;
  EXPECT_EQ(pool.after_a_move(), "1");
}

TEST(Scout, AvoidsIdleNodesThatCanNotServe) {
  ScriptedPool pool({ScriptedPool::busy, 0, 0, 0, 0, 0, 0, 100});
  pool.survey.mutable_nodes(1)->set_state("suspect");
  pool.survey.mutable_nodes(2)->set_duty("draining");
  pool.survey.mutable_nodes(3)->set_answered(false);
  pool.statuses[4].set_leader(0);
  pool.statuses[5].set_islearner(true);
  pool.statuses[6].mutable_header()->set_member_id(99);
  pool.start();
  EXPECT_EQ(pool.after_a_move(), "7");
}

TEST(Scout, LeavesANodeThatIsDrained) {
  ScriptedPool pool({0, 100});
  pool.survey.mutable_nodes(0)->set_duty("draining");
  pool.start();
  EXPECT_EQ(pool.after_a_move(), "1");
}

TEST(Scout, StaysWithoutAPoolOrTheRightToAsk) {
  for (const FakeAnswer& answer : {FakeAnswer{.messages = {""}}, FakeAnswer{.grpc_status = "7"},
                                   FakeAnswer{.grpc_status = "12"}, FakeAnswer{.messages = {"\xff"}}}) {
    ScriptedPool pool({ScriptedPool::busy, 0});
    pool.instead = answer;
    pool.start();
    EXPECT_EQ(pool.after_a_move(5), "0");
  }
}

TEST(Scout, NoCallWaitsForTheSurvey) {
  ScriptedPool pool({ScriptedPool::busy, 0});
  pool.instead = FakeAnswer{.hang = true};
  pool.start();
  for (int i = 0; i < 20; ++i) ASSERT_EQ(pool.call(), "0");
  EXPECT_EQ(pool.surveys, 1);
}

TEST(Scout, AsksAsOftenAsItIsTold) {
  for (const int hours : {0, 1}) {
    ScriptedPool pool({0, 0});
    pool.start(std::chrono::hours(hours));
    for (int i = 0; i < 100; ++i) ASSERT_EQ(pool.call(), "0");
    EXPECT_EQ(pool.surveys, hours);
  }
}

TEST(Scout, OnlyTheSurplusMoves) {
  EXPECT_EQ(chance_to_move(5000, 5000, 0, 3), 0) << "it would flee from its own load";
  EXPECT_EQ(chance_to_move(1200, 1, 1000, 3), 0);
  EXPECT_EQ(chance_to_move(5, 0, 0, 3), 0);
  EXPECT_DOUBLE_EQ(chance_to_move(3000, 0, 1000, 2), 1.0 / 3) << "then both have 2000";
}

}  // namespace
}  // namespace quorate::client
