#include "quorate/pool.h"

#include <filesystem>
#include <fstream>
#include <set>

#include "core/codec.h"
#include "quorate/detail/guest.h"
#include "quorate/test_support.h"
#include "runtime/test_directory.h"
#include "storage/memory_engine.h"

namespace quorate {
namespace {

// "+" counts, and "fill" stores 3 MiB, "clear" erases them. "fill+" does two things. A query gives the count,
// or with "rows" how many rows there are.
class Tally final : public StateMachine {
 public:
  std::string execute(std::string_view command, Store& store) override {
    for (int row = 0; command.starts_with("fill") && row < 300; ++row)
      store.put("row" + std::to_string(row), std::string(10'000, 'x'));
    for (int row = 0; command == "clear" && row < 300; ++row) store.erase("row" + std::to_string(row));
    if (command.ends_with("+")) store.put("count", std::to_string(++count_));
    return std::to_string(count_);
  }
  [[nodiscard]] std::string answer(std::string_view query, const Store& store) const override {
    if (query == "throw") throw std::runtime_error("no such query");
    int rows = 0;
    store.scan("row", [&](std::string_view, std::string_view value) {
      return rows += value.size() == 10'000 ? 1 : 0, true;
    });
    return std::to_string(query == "rows" ? rows : count_);
  }
  void load(const Store& store) override { count_ = std::stoi(store.get("count").value_or("0")); }

 private:
  int count_ = 0;
};

class LibraryPool : public testing::Test {
 protected:
  [[nodiscard]] PoolOptions options(const std::string& name) {
    return {.name = name,
            .directory = scratch.path() + "/" + name,
            .cores = 2,
            .election_timeout = std::chrono::milliseconds(300),
            .request_timeout = std::chrono::seconds(30)};
  }
  static Result<Pool> open(const PoolOptions& options) {
    return Pool::open(options, {{"tally", [] { return std::make_unique<Tally>(); }}});
  }
  Pool& start(const PoolOptions& options) {
    auto pool = open(options);
    if (!pool) throw std::runtime_error(pool.error().message);
    started[options.name] = options;
    return nodes.insert_or_assign(options.name, *std::move(pool)).first->second;
  }
  void found(const std::vector<std::string>& names) {
    for (const auto& name : names) {
      PoolOptions its = options(name);
      for (const auto& founder : names) its.founders[founder] = ports[founder].address();
      start(its);
    }
  }
  [[nodiscard]] PoolOptions joining(const std::string& name, const std::string& token) {
    PoolOptions its = options(name);
    its.address = ports[name].address();
    its.seeds = ports["a"].address();
    its.token = token;
    return its;
  }
  // A loaded machine may let a change time out, and it may come nevertheless.
  void create(const KeyspaceOptions& keyspace) {
    ASSERT_TRUE(eventually(
        [&] { return at("a").create(keyspace) || at("a").status()->keyspaces.contains(keyspace.name); }));
  }
  static std::string count(Pool& pool, const std::string& keyspace, const std::string& query = "") {
    Result<std::string> result;
    eventually([&] { return (result = pool.read(keyspace, query)).has_value(); });
    return text(result);
  }
  Pool& at(const std::string& name) { return nodes.at(name); }

  const runtime::TestDirectory scratch;
  std::map<std::string, ReservedPort> ports;
  std::map<std::string, PoolOptions> started;
  std::map<std::string, Pool> nodes;
};

TEST_F(LibraryPool, TwoSitesAndAWitnessSurviveTheLossOfOne) {
  for (const std::string name : {"a", "b", "w"}) {
    PoolOptions its = options(name);
    for (const char* founder : {"a", "b", "w"}) its.founders[founder] = ports[founder].address();
    its.adaptive = true;
    its.witness = name == "w";
    its.priority = name == "a" ? 1 : 0;
    start(its);
  }
  create({.name = "k", .machine = "tally"});
  ASSERT_TRUE(eventually([&] { return at("a").status()->keyspaces.at("k").nodes.size() == 3; }));
  EXPECT_THAT(failure(at("a").set_protocol("k", "paxos")), testing::HasSubstr("has a witness"));
  ASSERT_EQ(count(at("w"), "k"), "0");
  EXPECT_EQ(text(at("w").propose("k", "+")), "1");
  EXPECT_EQ(text(at("w").read("k", "", Consistency::local)).size(), 1U) << "a full replica answers";
  for (const char* name : {"a", "b", "w"})
    EXPECT_TRUE(eventually([&] { return text(at(name).read_stale("k", 100ms, "")) == "1"; })) << name;
  EXPECT_THAT(failure(at("b").read_stale("k", 2h, "")), testing::HasSubstr("between 0 and 1 hour"));
  EXPECT_THAT(failure(at("b").read_stale("none", 1s, "")), testing::HasSubstr("no keyspace"));
  nodes.erase("a");
  EXPECT_EQ(count(at("w"), "k"), "1");
  nodes.erase("w");
  PoolOptions full = started["w"];
  full.witness = false;
  EXPECT_THAT(failure(open(full)), testing::HasSubstr("knows this node as a witness"));
}

TEST_F(LibraryPool, EveryNodeAnswersForEveryKeyspace) {
  found({"a", "b", "c"});
  create({.name = "one", .machine = "tally", .replicas = 1});
  create({.name = "two", .machine = "tally", .protocol = "zab"});
  for (int sum = 0; auto& [name, node] : nodes) {
    ASSERT_EQ(count(node, "one"), std::to_string(sum));
    EXPECT_EQ(text(node.propose("one", "+")), std::to_string(++sum));
    EXPECT_EQ(text(node.read("one", "", Consistency::local)), std::to_string(sum));
    EXPECT_EQ(count(node, "two"), "0");
    EXPECT_THAT(failure(node.read("one", "throw")), testing::HasSubstr("no such query"));
  }
  EXPECT_EQ(at("b").status()->keyspaces.at("one").nodes.size(), 1U);
  ASSERT_TRUE(at("b").set_protocol("one", "multi_paxos"));
  ASSERT_TRUE(at("b").set_replicas("one", 3));
  EXPECT_TRUE(eventually([&] {
    const auto one = at("c").status()->keyspaces.at("one");
    return one.nodes.size() == 3 && one.options.protocol == "multi_paxos";
  }));
  EXPECT_EQ(count(at("c"), "one"), "3");
  ASSERT_TRUE(at("c").drop("one"));
  EXPECT_THAT(failure(at("c").propose("one", "+")), testing::HasSubstr("there is no keyspace 'one'"));
  create({.name = "one", .machine = "tally"});
  EXPECT_EQ(count(at("a"), "one"), "0");
}

TEST_F(LibraryPool, NoCommandCountsTwiceWhileANodeIsReplaced) {
  found({"a", "b", "c"});
  const std::vector<std::string> names = {"k1", "k2", "k3"};
  for (const auto& name : names) create({.name = name, .machine = "tally"});
  start(joining("d", at("a").token().value()));
  ASSERT_TRUE(at("d").remove("b"));
  std::map<std::string, std::set<std::string>> results;
  std::map<std::string, std::size_t> unknown;
  ASSERT_TRUE(eventually([&] {
    for (const auto& name : names) {
      const auto result = at("d").propose(name, "+");
      EXPECT_TRUE(!result || results[name].insert(*result).second);
      if (!result && result.error().code == Error::Code::timed_out) ++unknown[name];
    }
    return !at("d").status()->nodes.contains("b");
  }));
  EXPECT_TRUE(eventually([&] { return !at("b").status(); }));
  for (const std::string name : {"a", "c", "d"}) at(name).stop();
  for (const std::string name : {"c", "d"}) start(started[name]);
  for (const auto& name : names) {
    const std::size_t counted = std::stoul(count(at("d"), name));
    EXPECT_GE(counted, results[name].size());
    EXPECT_LE(counted, results[name].size() + unknown[name]);
  }
}

TEST_F(LibraryPool, ABackupOfAllKeyspacesGoesIntoAnotherPool) {
  found({"a", "b"});
  create({.name = "large", .machine = "tally", .replicas = 1});
  create({.name = "small", .machine = "tally", .replicas = 1});
  create({.name = "void", .machine = "tally"});
  ASSERT_EQ(count(at("a"), "large") + count(at("a"), "small"), "00");
  ASSERT_TRUE(at("a").propose("large", "fill") && at("a").propose("small", "+"));
  const std::string file = scratch.path() + "/backup";
  ASSERT_TRUE(at("b").backup(file));
  EXPECT_THAT(failure(at("a").restore(file)), testing::HasSubstr("there is a keyspace 'large' already"));

  found({"z"});
  const std::string damaged = file + ".damaged";
  std::filesystem::copy(file, damaged);
  std::fstream(damaged, std::ios::in | std::ios::out).seekp(2'000'000).put('y');
  EXPECT_THAT(failure(at("z").restore(damaged)), testing::HasSubstr("damaged or cut short"));
  EXPECT_TRUE(at("z").status()->keyspaces.empty());
  ASSERT_TRUE(at("z").restore(file));
  EXPECT_EQ(text(at("z").propose("small", "+")), "2");
  at("z").stop();
  Pool& again = start(started["z"]);
  EXPECT_EQ(count(again, "large", "rows"), "300");
  EXPECT_EQ(count(again, "small"), "2");
  EXPECT_EQ(count(again, "void"), "0");
}

TEST_F(LibraryPool, AQuotaTakesBackWhatGrowsAKeyspaceBeyondIt) {
  using testing::HasSubstr;
  found({"a", "b", "c"});
  create({.name = "k", .machine = "tally"});
  ASSERT_EQ(count(at("a"), "k"), "0");
  ASSERT_EQ(text(at("a").propose("k", "+")), "1");
  ASSERT_TRUE(at("b").set_quota("k", 1'000'000));
  EXPECT_THAT(failure(at("c").propose("k", "fill+")), HasSubstr("its quota is 1000000"));
  for (auto& [name, node] : nodes)
    EXPECT_EQ(count(node, "k") + "," + count(node, "k", "rows"), "1,0") << name;
  EXPECT_EQ(at("a").usage("k").value().bytes, std::string("count1").size());

  ASSERT_TRUE(at("b").set_quota("k", 0) && at("b").propose("k", "fill") && at("b").set_quota("k", 7));
  EXPECT_EQ(text(at("a").propose("k", "+")), "2") << "it is over its quota, and does not grow";
  const Usage full = at("a").usage("k").value();
  EXPECT_GT(full.bytes, 3'000'000U);

  const std::string file = scratch.path() + "/backup";
  ASSERT_TRUE(at("a").backup(file));
  found({"z"});
  ASSERT_TRUE(at("z").restore(file));
  at("z").stop();
  Pool& again = start(started["z"]);
  ASSERT_EQ(count(again, "k"), "2");
  EXPECT_EQ(again.usage("k").value().bytes, full.bytes);
  ASSERT_TRUE(again.propose("k", "clear"));
  EXPECT_EQ(again.usage("k").value().bytes, std::string("count2").size());
  EXPECT_THAT(failure(again.propose("k", "fill")), HasSubstr("its quota is 7"));
}

TEST(Guest, AFirstPageThatIsAskedTwiceKeepsItsMoment) {
  storage::MemoryHome home;
  const auto state = home.open_live().value();
  storage::Transaction txn(*state);
  embedding::Guest guest(std::make_unique<Tally>(), false);
  guest.open(*state);
  const Bytes first =
      embedding::for_guest(embedding::Errand::dump, codec::encode(embedding::Place{7}).view());
  const Bytes before = guest.query(first);
  guest.apply(embedding::for_guest(embedding::Errand::own, "+"), txn);
  EXPECT_EQ(guest.query(first), before);
}

TEST_F(LibraryPool, WhatCanNotWorkIsRefusedInWords) {
  using testing::HasSubstr;
  EXPECT_THAT(failure(open(options("a"))), HasSubstr("either founders, or seeds"));
  found({"a"});
  EXPECT_THAT(failure(at("a").create({.name = "k", .machine = "other"})),
              HasSubstr("no state machine 'other'"));
  EXPECT_THAT(failure(at("a").create({.name = "k", .machine = "tally", .protocol = "pbft"})),
              HasSubstr("trusts its nodes"));
  create({.name = "k", .machine = "tally"});
  EXPECT_THAT(failure(at("a").create({.name = "k/", .machine = "tally"})), HasSubstr("a keyspace's name"));
  EXPECT_THAT(failure(at("a").propose("k", std::string(Node::max_command_bytes + 1, 'x'))),
              HasSubstr("the limit is"));
  EXPECT_THAT(failure(at("a").drain("a")), HasSubstr("no other node"));
  ASSERT_TRUE(at("a").token());
  EXPECT_THAT(failure(open(joining("b", "guess"))), HasSubstr("does not know this token"));
  at("a").stop();
  failure(at("a").read("k", ""), Error::Code::stopped);
  std::filesystem::remove_all(started["a"].directory + "/log");
  EXPECT_THAT(failure(open(started["a"])), HasSubstr("is gone"));
}

}  // namespace
}  // namespace quorate
