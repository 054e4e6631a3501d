#include "api/consul/views.h"

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "models/consul/test_support.h"

namespace quorate::api::consul {
namespace {

class ConsulViews : public testing::Test {
 protected:
  struct Client final : Views::Waiter {
    void wake(const Reply& reply) override { got = reply.body.str(); }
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
    return views.look(name, {{model::Topic::Kind::prefix}, show}, std::nullopt);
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
