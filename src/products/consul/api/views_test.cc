#include "consul/api/views.h"

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "consul/model/test_support.h"

namespace quorate::api::consul {
namespace {

class ConsulViews : public testing::Test {
 protected:
  struct Client final : Views::Waiter {
    void wake(const Reply& reply) override { got = reply.body.str(); }
    void made(const Reply& reply) override { wake(reply); }
    std::string got;
  };

  std::uint64_t put(const std::string& key, std::string_view value) {
    const auto result = state.run(model::KeyOp{model::Verb::set, {.key = key, .value = Bytes::copy(value)}});
    io.restart();
    io.run();
    return result.index;
  }
  // It shows one key, and its topic has all of them.
  const Reply& look(const std::string& name = "view") {
    const auto show = [this](const model::Authorizer&) {
      return Reply{.body = state.model.entry("a")->value};
    };
    return *views.look(name, {{model::Topic::Kind::prefix}, show}, std::nullopt);
  }

  boost::asio::io_context io;
  model::TestModel state;
  Views views{io, state.model, 10'000};
  Client client;
};

TEST_F(ConsulViews, ANodeThatIsBehindDoesNotRepeatWhatTheClientHas) {
  const std::uint64_t index = put("a", "1");
  look();
  views.wait("view", index + 1, client);
  put("a", "2");
  put("b", "x");
  EXPECT_EQ(client.got, "");
  put("a", "3");
  EXPECT_EQ(client.got, "3");
  EXPECT_EQ(views.waiting(), 0U);
}

TEST_F(ConsulViews, ANodeThatSkipsTheClientsIndexAnswers) {
  const std::uint64_t index = put("a", "1");
  look();
  views.wait("view", index + 1, client);
  state.run(model::KeyOp{model::Verb::set, {.key = "a", .value = Bytes::copy("2")}});
  put("a", "1");
  EXPECT_EQ(client.got, "1");
}

TEST_F(ConsulViews, WhoAsksWhileAnOldAnswerIsMadeGetsTheNext) {
  put("a", "1");
  const auto in_steps = [this](const model::Authorizer&) {
    return Reply{.steps = [value = state.model.entry("a")->value, left = 3]() mutable {
      return --left == 0 ? std::optional(Reply{.body = value, .index = 1}) : std::nullopt;
    }};
  };
  const auto ask = [&](Client& who, const std::string& name = "view") {
    ASSERT_EQ(views.look(name, {{model::Topic::Kind::prefix}, in_steps}, std::nullopt), nullptr);
    views.await(name, who);
  };
  Client second, other, late;
  ask(client);
  io.restart();
  io.run_one();
  ask(second);
  ask(other, "behind it");
  state.run(model::KeyOp{model::Verb::set, {.key = "a", .value = Bytes::copy("2")}});
  ask(late);
  io.run();
  EXPECT_EQ(client.got + second.got + late.got + other.got, "1122");
  EXPECT_EQ(views.renderings(), 3U);
}

TEST_F(ConsulViews, AnswersThatNobodyWaitsOnAreBounded) {
  const std::uint64_t index = put("a", "1");
  look();
  views.wait("view", index, client);
  for (int i = 0; i < 1000; ++i) look(std::to_string(i));
  EXPECT_LT(state.model.watches(), 20U);
  put("a", "2");
  EXPECT_EQ(client.got, "2");
}

}  // namespace
}  // namespace quorate::api::consul
