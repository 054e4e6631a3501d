#include "consul/model/consul_model.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "consul/model/prepared.h"
#include "consul/model/test_support.h"

namespace quorate::models::consul {
namespace {

using Kind = Topic::Kind;
using testing::ElementsAre;

Register instance(const std::string& node, const std::string& id, const std::string& name, Names tags = {}) {
  return {.node = {.name = node, .address = "10.0.0.1"},
          .service = Service{.id = id, .name = name, .tags = std::move(tags)}};
}

Register with_ttl(Duration ttl, Duration critical_for = {}) {
  Register request = instance("n", "w1", "web");
  request.by_agent = true;
  request.checks = {{.id = "c",
                     .service_id = "w1",
                     .definition = {.ttl = ttl, .deregister_critical_service_after = critical_for}}};
  return request;
}

KeyOp key(Verb verb, const std::string& name, const std::string& session = {}) {
  return {verb, {.key = name, .value = Bytes::copy("v"), .session = session}};
}

class ConsulModelTest : public testing::Test, protected TestModel {
 protected:
  ConsulModelTest() : TestModel(8) {}
  const Check& check() { return *model.catalog().host("n")->check("c"); }
  void open_session(const std::string& id, Duration ttl, Names checks = {}) {
    const Session session{.id = id, .node = "n", .service_checks = std::move(checks), .ttl = ttl};
    ASSERT_EQ(run(CreateSession{session}).why, "");
  }
  void TearDown() override {  // whatever a test did, the rows hold all of it
    ConsulModel reopened;
    reopened.open(*engine);
    EXPECT_EQ(reopened.digest(), model.digest());
    EXPECT_EQ(reopened.catalog().instance_count(), model.catalog().instance_count());
    EXPECT_EQ(storage::inspect(*engine, *model.inspection()), std::nullopt);
  }
};

TEST_F(ConsulModelTest, AWalkInStepsShowsTheStateOfItsFirst) {
  for (const char* name : {"a/1", "a/2", "a/3", "a/4", "b"}) run(key(Verb::set, name));
  const std::uint64_t index = run(key(Verb::erase, "a/4")).index;
  Walk walk{"a/"};
  Names seen;
  const auto note = [&seen](Entry&& entry) { seen.push_back(entry.key); };
  ASSERT_FALSE(model.step(walk, 1, note));
  run(key(Verb::erase, "a/2"));
  run(key(Verb::set, "a/5"));
  while (!model.step(walk, 1, note)) run(key(Verb::erase, "a/3"));
  EXPECT_THAT(seen, ElementsAre("a/1", "a/2", "a/3"));
  EXPECT_EQ(walk.index, index);
}

TEST_F(ConsulModelTest, ANodeThatJoinsWithATtlFailsUnlessItJoinsAgain) {
  const auto alive = [this] {
    return model.catalog().host("n")->check(serf_health)->status == Status::passing;
  };
  Join join{.node = {.name = "n", .address = "10.0.0.1", .agent = NodeId(1)}, .ttl = 10s};
  const std::uint64_t index = run(join).index;
  EXPECT_EQ(model.may_rest(), 0s);
  pass(9s);
  EXPECT_GT(model.may_rest(), 0s);
  EXPECT_EQ(run(join).index, index);
  pass(9s);
  EXPECT_TRUE(alive());
  pass(2s);
  EXPECT_FALSE(alive());
  run(join);
  join.ttl = 0s;
  run(join);
  pass(20s);
  EXPECT_TRUE(alive());
}

TEST_F(ConsulModelTest, AWatchHearsOnlyOfItsTopic) {
  run(instance("n", "w1", "Web", {"a"}));
  Names heard;
  const auto web = model.watch({Kind::health, "web"}, [&](const Topic&) { heard.emplace_back("web"); });
  auto names = model.watch({Kind::services}, [&](const Topic&) { heard.emplace_back("names"); });
  run(instance("n", "w1", "Web", {"a"}));
  EXPECT_THAT(heard, ElementsAre());
  run(instance("m", "w2", "Web", {"a"}));
  EXPECT_THAT(heard, ElementsAre("web"));
  run(instance("n", "d1", "db"));
  EXPECT_THAT(heard, ElementsAre("web", "names"));
  names.reset();
  EXPECT_EQ(model.watches(), 1U);
}

TEST_F(ConsulModelTest, APrefixIsToldOnceOfABatch) {
  int calls = 0;
  const auto watch = model.watch({Kind::prefix, "a/"}, [&](const Topic&) { ++calls; });
  run(Txn{{key(Verb::set, "a"), key(Verb::set, "a/1"), key(Verb::set, "a/2"), key(Verb::set, "b")}});
  run(key(Verb::set, "b/1"));
  EXPECT_EQ(calls, 1);
}

TEST_F(ConsulModelTest, AnIndexDoesNotFallWhenItsGraveIsCleared) {
  run(key(Verb::set, "a/1"));
  const std::uint64_t deleted = run(key(Verb::erase, "a/1")).index;
  EXPECT_EQ(model.index({Kind::prefix, "a/"}), deleted);
  EXPECT_EQ(model.index({Kind::prefix, "b/"}), 1U);
  for (int i = 0; i < 20; ++i) {
    run(key(Verb::set, std::to_string(i)));
    run(key(Verb::erase, std::to_string(i)));
  }
  EXPECT_GT(model.index({Kind::key, "a/1"}), deleted);
}

TEST_F(ConsulModelTest, AFailedTransactionLeavesNothing) {
  run(with_ttl(10s));
  run(UpdateCheck{"n", "c", Status::passing});
  open_session("s", 10s, {"c"});
  run(key(Verb::lock, "k", "s"));
  const Bytes before = model.digest();
  const Result result = run(Txn{{CatalogOp{Verb::erase, "", Node{.name = "n"}}, key(Verb::get, "missing")}});
  ASSERT_EQ(result.errors.size(), 1U);
  EXPECT_EQ(model.digest(), before);
  EXPECT_EQ(model.entry("k")->session, "s");
  EXPECT_EQ(model.catalog().instances("web").at(0)->checks.size(), 1U);
}

TEST_F(ConsulModelTest, ASessionLastsTwiceItsTtlAndItsLockIsDelayed) {
  run(instance("n", "w1", "web"));
  open_session("s", 10s);
  open_session("t", 0s);
  EXPECT_TRUE(run(key(Verb::lock, "k", "s")).done);
  pass(19s);
  run(RenewSession{"s"});
  pass(20s);
  EXPECT_EQ(model.entry("k")->session, "s");
  pass(1s);
  EXPECT_EQ(model.entry("k")->session, "");
  pass(13s);
  EXPECT_FALSE(run(key(Verb::lock, "k", "t")).done);
  pass(2s);
  EXPECT_TRUE(run(key(Verb::lock, "k", "t")).done);
  EXPECT_EQ(model.entry("k")->lock_index, 2U);
  EXPECT_EQ(model.periodic({}), std::nullopt);
}

TEST_F(ConsulModelTest, AnExpiredCheckEndsSessionsAndLaterItsService) {
  run(with_ttl(5s, 1s));
  run(UpdateCheck{"n", "c", Status::passing, "fine"});
  open_session("s", 0s, {"c"});
  pass(6s);
  EXPECT_EQ(check().output, "TTL expired (last output before timeout follows): fine");
  EXPECT_TRUE(model.directory().sessions.empty());
  pass(58s);
  EXPECT_EQ(model.catalog().instance_count(), 1U);
  pass(2s);
  EXPECT_EQ(model.catalog().instance_count(), 0U);
}

TEST_F(ConsulModelTest, NewOutputAloneIsHeldBack) {
  run(with_ttl(1h));
  const std::uint64_t index = run(UpdateCheck{"n", "c", Status::passing, "1"}).index;
  EXPECT_EQ(run(UpdateCheck{"n", "c", Status::passing, "2"}).index, index);
  EXPECT_EQ(run(with_ttl(1h)).index, index);
  EXPECT_EQ(check().output, "1");
  EXPECT_EQ(check().latest_output(), "2");
  pass(301s);
  EXPECT_EQ(check().output, "2");
  EXPECT_GT(model.index({Kind::health, "web"}), index);
}

TEST_F(ConsulModelTest, AFailedNodeKeepsItsServicesAndOneThatLeftDoesNot) {
  run(Join{.node = {.name = "n", .address = "10.0.0.1", .agent = NodeId(1)}});
  run(instance("n", "w1", "web"));
  run(NodeHealth{"n", Liveness::failed});
  EXPECT_EQ(model.catalog().instances("web").at(0)->status(), Status::critical);
  run(NodeHealth{"n", Liveness::alive});
  EXPECT_EQ(model.catalog().instances("web").at(0)->status(), Status::passing);
  run(NodeHealth{"n", Liveness::left});
  EXPECT_TRUE(model.catalog().hosts().empty());
}

TEST_F(ConsulModelTest, TheMostExactRuleCounts) {
  const Policy policy{.id = "p",
                      .name = "p",
                      .rules = {{Resource::key, "a/", true, Access::write},
                                {Resource::key, "a/b/", true, Access::read},
                                {Resource::key, "a/b/c", false, Access::write}}};
  run(SetPolicy{policy, true});
  run(SetToken{{.accessor = "a", .secret = "s", .policies = {"p"}}});
  const Caller caller{.secret = "s"};
  for (const char* allowed : {"a/", "a/a", "a/c", "a/b/c"})
    EXPECT_TRUE(run(key(Verb::set, allowed), caller).done);
  for (const char* denied : {"a", "b", "a/b/", "a/b/cd"})
    EXPECT_EQ(run(key(Verb::set, denied), caller).fault, Fault::denied) << denied;
  EXPECT_EQ(run(key(Verb::erase_tree, "a/"), caller).fault, Fault::denied);
  EXPECT_TRUE(run(key(Verb::erase_tree, "a/c"), caller).done);
  run(Remove{Remove::What::policy, "p"});
  EXPECT_EQ(run(key(Verb::set, "a/a"), caller).fault, Fault::denied);
}

TEST_F(ConsulModelTest, AnotherSpellingGetsAroundNoRule) {
  run(instance("db", "d1", "db"));
  run(SetPolicy{{.id = "p", .name = "p", .rules = {{Resource::node, "db", false, Access::deny}}}, true});
  run(SetToken{{.accessor = "a", .secret = "s", .policies = {"p"}}});
  const Caller caller{.secret = "s", .default_allow = true};
  EXPECT_EQ(run(Deregister{"DB"}, caller).fault, Fault::denied);
  EXPECT_EQ(run(instance("DB", "d1", "db"), caller).fault, Fault::denied);
}

TEST_F(ConsulModelTest, WhatATransactionReadsIsBounded) {
  run(KeyOp{Verb::set, {.key = "k", .value = Bytes::adopt(std::string(512U << 10U, 'v'))}});
  Txn txn;
  txn.ops.assign(63, key(Verb::get_tree, ""));
  EXPECT_EQ(run(txn).records.size(), 63U);
  txn.ops.emplace_back(key(Verb::get, "k"));
  EXPECT_EQ(run(txn).errors.size(), 1U);
}

TEST_F(ConsulModelTest, ATemplateIsFilledIn) {
  run(instance("n", "w1", "web", {"blue"}));
  run(instance("n", "w2", "web", {"green"}));
  const Query query{.id = "q",
                    .name = "geo-",
                    .service = "${match(1)}",
                    .tags = {"!${match(2)}"},
                    .is_template = true,
                    .regexp = "^geo-(.*?)-([^-]+)$"};
  ASSERT_EQ(template_error(query), "");
  run(SetQuery{query, true});
  const auto found = execute(model, resolve(model, "geo-web-blue", {}).value(), {});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0]->service.id, "w2");
  EXPECT_EQ(resolve(model, "geo", {}), std::nullopt);
  EXPECT_NE(template_error({.service = "${nothing}"}), "");
}

TEST_F(ConsulModelTest, DamagedCommandsLeaveAWholeState) {
  const std::vector<Operation> all = {
      with_ttl(1s, 1s), CreateSession{{.id = "s", .node = "n", .ttl = 10s}},
      Txn{{key(Verb::lock, "k", "s"), CatalogOp{Verb::get, "n", Check{.id = "c"}}}}, UpdateCheck{"n", "c"},
      Deregister{"n", "w1"}};
  for (const Operation& operation : all) {
    const std::string whole = encode({operation}).str();
    for (std::size_t i = 0; i < 3 * whole.size(); ++i) {
      std::string damaged = whole;
      damaged[i / 3] = "\x00\x01\x7f"[i % 3];
      apply(Bytes::copy(damaged));
    }
    run(operation);
    pass(1s);
  }
}

}  // namespace
}  // namespace quorate::models::consul
