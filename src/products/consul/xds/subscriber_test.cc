// What is sent when. Whether Envoy and gRPC take it is for tests/discovery and tests/e2e.
#include "consul/xds/subscriber.h"

#include <gmock/gmock.h>

#include "consul/model/test_support.h"

namespace quorate::api::xds {
namespace {

namespace consul = models::consul;
using testing::ElementsAre;
using testing::IsEmpty;

std::string clusters(const Names& names) {
  std::string body = response_type(Type::cluster);
  for (const auto& name : names) body += cluster(name);
  return body;
}

std::string endpoints(const std::string& name, const std::vector<Endpoint>& all) {
  return response_type(Type::endpoints) + assignment(name, all);
}

struct Xds : testing::Test {
  Xds() { add({.id = "w1", .name = "web", .tags = {"v1"}, .port = 80, .weights = {5, 2}}); }
  void add(const consul::Service& service, consul::Status status = consul::Status::passing) {
    const consul::Check check{.id = service.id, .name = "c", .status = status, .service_id = service.id};
    const auto result = state.run(consul::Register{{.name = "n", .address = "10.0.0.1"}, service, {check}});
    ASSERT_EQ(result.fault, consul::Fault::none) << result.why;
  }
  std::unique_ptr<Subscriber> subscribe(Caller caller = {}, Listeners listeners = {}) {
    return std::make_unique<Subscriber>(state.model, assignments, "consul", std::move(caller),
                                        std::move(listeners), [this] { ++wakes; });
  }
  static Names sent(Subscriber& subscriber) {
    Names bodies;
    while (const auto response = subscriber.next()) bodies.emplace_back(response->body.view());
    return bodies;
  }

  consul::TestModel state;
  Assignments assignments{state.model};
  int wakes = 0;
};

TEST_F(Xds, OnlyWhatClientsTakeIsAnEndpoint) {
  add({.id = "w2", .name = "web", .port = 80});
  add({.id = "w3", .name = "web", .address = "web.example", .port = 80});
  add({.id = "w4", .name = "web", .port = 84}, consul::Status::critical);
  add({.id = "w5", .name = "web", .port = 85, .weights = {1, 0}}, consul::Status::warning);
  add({.id = "w6", .name = "WEB", .address = "fd00:0::6", .port = 86, .weights = {9, 3}},
      consul::Status::warning);
  add({.id = "w7", .name = "web"});
  EXPECT_EQ(assignments.of("web", {})->encoded().view(),
            endpoints("web", {{"10.0.0.1", 80, 5}, {"fd00::6", 86, 3}}));
  EXPECT_EQ(assignments.of("v1.web", {})->encoded().view(), endpoints("v1.web", {{"10.0.0.1", 80, 5}}));
}

TEST_F(Xds, OnlyChangesAndNewNamesAreSent) {
  const auto client = subscribe();
  client->ask(Type::endpoints, {"web"});
  EXPECT_THAT(sent(*client), ElementsAre(endpoints("web", {{"10.0.0.1", 80, 5}})));
  client->ask(Type::endpoints, {"web"});
  add({.id = "w2", .name = "web", .port = 81}, consul::Status::critical);
  EXPECT_THAT(sent(*client), IsEmpty());
  wakes = 0;
  add({.id = "o", .name = "other", .port = 1});
  EXPECT_EQ(wakes, 0);
  client->ask(Type::endpoints, {"web", "db"});
  EXPECT_THAT(sent(*client), ElementsAre(endpoints("db", {})));
  add({.id = "d", .name = "db", .port = 1});
  add({.id = "d", .name = "db", .port = 2});
  EXPECT_THAT(sent(*client), ElementsAre(endpoints("db", {{"10.0.0.1", 2, 1}})));
  client->ask(Type::endpoints, {});
  client->ask(Type::endpoints, {"db"});
  EXPECT_THAT(sent(*client), ElementsAre(endpoints("db", {{"10.0.0.1", 2, 1}})));
}

TEST_F(Xds, ClientsShareOneEncodingAndLeaveNoWatch) {
  {
    const auto one = subscribe();
    const auto two = subscribe();
    for (auto* each : {one.get(), two.get()}) each->ask(Type::endpoints, {"web"});
    EXPECT_EQ(state.model.watches(), 1);
    const Bytes first = one->next()->body;
    EXPECT_EQ(static_cast<const void*>(first.view().data()), two->next()->body.view().data());
  }
  EXPECT_EQ(state.model.watches(), 0);
}

TEST_F(Xds, AllClustersFollowTheCatalog) {
  const auto envoy = subscribe({}, {{"127.0.0.1:1", {{"127.0.0.1", 1}, "v1.web"}}});
  envoy->ask(Type::cluster, {});
  EXPECT_THAT(sent(*envoy), ElementsAre(clusters({"v1.web", "web"})));
  add({.id = "w2", .name = "web", .tags = {"v2"}, .port = 81});
  envoy->ask(Type::endpoints, {"db"});
  EXPECT_THAT(sent(*envoy), ElementsAre(endpoints("db", {})));
  add({.id = "d", .name = "DB"});  // a new cluster needs its endpoints, although they are the same
  EXPECT_THAT(sent(*envoy), ElementsAre(clusters({"db", "v1.web", "web"}), endpoints("db", {})));
  state.run(consul::Deregister{"n", "d"});
  EXPECT_THAT(sent(*envoy), ElementsAre(clusters({"v1.web", "web"})));
}

TEST_F(Xds, NoNamesMeanNothingOnceThereWasAName) {
  const auto client = subscribe();
  client->ask(Type::cluster, {"db"});
  EXPECT_THAT(sent(*client), ElementsAre(clusters({"db"})));
  client->ask(Type::cluster, {});
  EXPECT_THAT(sent(*client), IsEmpty());
  client->ask(Type::cluster, {"*"});
  EXPECT_THAT(sent(*client), ElementsAre(clusters({"web"})));
}

TEST_F(Xds, AClientGetsWhatItsTokenMaySee) {
  const consul::Caller caller{.secret = "22222222-2222-2222-2222-222222222222"};
  const auto client = subscribe(caller);
  EXPECT_FALSE(client->known());
  consul::Policy policy{.id = "33333333-3333-3333-3333-333333333333", .name = "p"};
  state.run(consul::SetPolicy{policy, true});
  state.run(consul::SetToken{{.accessor = "44444444-4444-4444-4444-444444444444",
                              .secret = caller.secret,
                              .policies = {policy.id}}});
  ASSERT_TRUE(client->known());
  const auto of_everybody = assignments.of("web", {});
  client->ask(Type::cluster, {});
  client->ask(Type::endpoints, {"web"});
  EXPECT_THAT(sent(*client), ElementsAre(clusters({}), endpoints("web", {})));
  policy.rules = {{consul::Resource::service, "web", false, consul::Access::read},
                  {consul::Resource::node, "", true, consul::Access::read}};
  state.run(consul::SetPolicy{policy, false});
  EXPECT_THAT(sent(*client), ElementsAre(clusters({"web"}), endpoints("web", {{"10.0.0.1", 80, 5}})));
}

TEST(XdsListeners, NeedAnAddressAndAService) {
  Request first;
  first.listeners = {{"[::1]:9000", "web"}};
  EXPECT_EQ(listeners_of(first)->at("[::1]:9000").at.address, "::1");
  first.listeners = {{"localhost:9000", "web"}};
  EXPECT_THAT(listeners_of(first).error(), testing::HasSubstr("'localhost:9000' is no IP address"));
  first.listeners = {{"127.0.0.1:9000", ""}};
  EXPECT_THAT(listeners_of(first).error(), testing::HasSubstr("names no service"));
}

}  // namespace
}  // namespace quorate::api::xds
