#include <future>
#include <thread>

#include <boost/asio/post.hpp>

#include "runtime/node_testing.h"

namespace quorate::runtime::test {
namespace {

struct LanesTest : NodeTest {
  NodeConfig on_two_cores() {
    NodeConfig two = config();
    two.cores = 2;
    return two;
  }
};

TEST_F(LanesTest, KeyspacesWorkAtTheSameTime) {
  std::promise<void> left_is_in;
  std::promise<void> right_is_in;
  const auto ended = with_node(on_two_cores(), [&](Node& node) {
    const auto meet = [&node](const char* name, std::promise<void>& own, std::promise<void>& other) {
      boost::asio::post(Node::context_of(*node.keyspace(name)), [&node, &own, other = other.get_future()] {
        own.set_value();
        EXPECT_EQ(other.wait_for(60s), std::future_status::ready);
        node.stop();
      });
    };
    meet("left", left_is_in, right_is_in);
    meet("right", right_is_in, left_is_in);
  });
  EXPECT_TRUE(ended);
}

TEST_F(LanesTest, ARequestIsAnsweredOnTheLaneThatMadeItAndOutlivesARestart) {
  const auto home = std::this_thread::get_id();
  for (const std::string expected : {"ab", "abab"}) {
    std::string seen;
    const auto ended = with_node(on_two_cores(), [&](Node& node) {
      Keyspace* right = node.keyspace("right");
      boost::asio::post(Node::context_of(*right), [&, right] {
        right->propose(Bytes::copy("a"), [&, right](const replica::Outcome<Bytes>&) {
          EXPECT_NE(std::this_thread::get_id(), home);
          EXPECT_EQ(node.keyspace("left")->leader(), node.id());  // a side may look
          node.post([&, right] {
            right->propose(Bytes::copy("b"), [&](const replica::Outcome<Bytes>& result) {
              EXPECT_EQ(std::this_thread::get_id(), home);
              seen = result.value().str();
              node.stop();
            });
          });
        });
      });
    });
    EXPECT_TRUE(ended);
    EXPECT_EQ(seen, expected);
  }
}

TEST_F(LanesTest, OneKeyspaceNeedsNoSecondReactor) {
  NodeConfig one = on_two_cores();
  one.keyspaces.pop_back();
  EXPECT_TRUE(with_node(std::move(one), [](Node& node) {
    EXPECT_EQ(node.lanes().all().size(), 1U);
    node.stop();
  }));
}

TEST_F(LanesTest, AHaltAndAnExceptionOnASideEndTheRun) {
  const auto on_the_side = [this](std::function<void(Node&)> call) {
    return with_node(on_two_cores(), [&](Node& node) {
      boost::asio::post(Node::context_of(*node.keyspace("right")), [&] { call(node); });
    });
  };
  EXPECT_EQ(on_the_side([](Node& node) { node.halt("enough"); }).error(), "enough");
  EXPECT_THROW(std::ignore = on_the_side([](Node&) { throw std::runtime_error("thrown"); }),
               std::runtime_error);
}

// Else the run would end well, and flush what a command has left half done.
TEST_F(LanesTest, AnExceptionOnASideIsNotLostInAStop) {
  std::promise<void> home_ends;
  const auto work = [&](Node& node) {
    boost::asio::post(Node::context_of(*node.keyspace("right")), [&] {
      node.post([&] {
        node.halt("at once");
        home_ends.set_value();
      });
      home_ends.get_future().wait_for(60s);
      std::this_thread::sleep_for(100ms);  // the later, the surer that the home reactor has left its loop
      throw std::runtime_error("thrown");
    });
  };
  EXPECT_THROW(std::ignore = with_node(on_two_cores(), work), std::runtime_error);
}

}  // namespace
}  // namespace quorate::runtime::test
