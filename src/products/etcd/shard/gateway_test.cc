#include <gmock/gmock.h>

#include "core/codec.h"
#include "etcd/model/audit.h"
#include "etcd/shard/testing/requests.h"
#include "etcd/shard/testing/world.h"

namespace quorate::shard::testing {
namespace {

using ::testing::HasSubstr;

const std::string to_the_end(1, '\0');

// Requests of every kind, on the keys "a" to "l".
class Dice {
 public:
  explicit Dice(std::uint64_t seed) : rng(seed) {}
  std::string key() { return std::string(1, static_cast<char>('a' + rng.below(12))); }
  template <class Request>
  void span(Request& request) {
    request.set_key(key());
    if (rng.chance(0.6)) request.set_range_end(rng.chance(0.3) ? to_the_end : key());
  }
  Revision revision() { return std::max<Revision>(1, now + 1 - static_cast<Revision>(rng.below(25))); }
  LeaseId lease() { return static_cast<LeaseId>(rng.between(1, 3)); }

  pb::RangeRequest range() {
    pb::RangeRequest range;
    span(range);
    if (rng.chance(0.5)) range.set_limit(static_cast<std::int64_t>(rng.below(5)));
    if (rng.chance(0.2)) range.set_revision(revision());
    if (rng.chance(0.4)) range.set_sort_order(static_cast<pb::RangeRequest::SortOrder>(rng.below(3)));
    if (rng.chance(0.4)) range.set_sort_target(static_cast<pb::RangeRequest::SortTarget>(rng.below(5)));
    if (rng.chance(0.1)) range.set_min_mod_revision(revision());
    if (rng.chance(0.1)) range.set_max_create_revision(revision());
    range.set_keys_only(rng.chance(0.2));
    range.set_count_only(rng.chance(0.1));
    return range;
  }
  pb::PutRequest put() {
    pb::PutRequest put = put_of(key(), key(), rng.chance(0.2) ? lease() : 0);
    if (rng.chance(0.05)) put.clear_value(), put.set_ignore_value(true);
    if (rng.chance(0.05)) put.set_ignore_lease(true);
    return put;
  }
  pb::DeleteRangeRequest deletion() {
    pb::DeleteRangeRequest deletion;
    span(deletion);
    deletion.set_prev_kv(rng.chance(0.5));
    return deletion;
  }
  pb::TxnRequest txn(bool writes, int depth = 0) {
    pb::TxnRequest made;
    for (std::uint64_t n = rng.below(3); n > 0; --n) {
      auto& compare = *made.add_compare();
      span(compare);
      compare.set_result(static_cast<pb::Compare::CompareResult>(rng.below(4)));
      compare.set_target(static_cast<pb::Compare::CompareTarget>(rng.below(4)));
      if (compare.target() == pb::Compare::VALUE) compare.set_value(key());
      if (compare.target() == pb::Compare::MOD) compare.set_mod_revision(revision());
    }
    for (auto* branch : {made.mutable_success(), made.mutable_failure()}) {
      for (std::uint64_t n = rng.below(4); n > 0; --n) {
        pb::RequestOp& op = *branch->Add();
        const std::uint64_t kind = rng.below(writes ? 12 : 4);
        if (kind == 0 && depth < 2) {
          *op.mutable_request_txn() = txn(writes, depth + 1);
        } else if (kind < 4) {
          *op.mutable_request_range() = range();
        } else if (kind < 11) {
          *op.mutable_request_put() = put();
        } else {
          *op.mutable_request_delete_range() = deletion();
        }
      }
    }
    return made;
  }

  Rng rng;
  Revision now = 1;
};

// A keyspace without shards. It wastes revisions on a key of its own, so that it has the same ones.
struct Unsharded {
  Unsharded() { model->open(*engine); }
  Result apply(const Bytes& command) {
    storage::Transaction txn(*engine);
    const Bytes result = model->apply(command, txn);
    model->settle(txn);
    model->committed({});
    return codec::decode<Result>(result).value();
  }
  void pass(Revision upto) {
    while (model->revision() < upto) apply(command_of(etcd::Op::put, put_of("0", "")));
  }
  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  std::unique_ptr<etcd::EtcdModel> model = etcd::EtcdModel::create();
};

template <class Response>
std::string text_of(const Result& result) {
  if (result.error != Error::none) return "error " + std::to_string(static_cast<int>(result.error));
  return std::to_string(result.revision) + " " + response_in<Response>(result.body).ShortDebugString();
}

void take_all(etcd::WatchHub& hub, etcd::WatchId id, std::vector<std::string>& events) {
  for (const Bytes& event : hub.poll(id, SIZE_MAX).events)
    events.push_back(response_in<mvccpb::Event>(event).ShortDebugString());
}

class Shards : public ::testing::Test {
 protected:
  void begin(Policy policy = {}, std::uint64_t seed = 1) { world = std::make_unique<World>(seed, 1, policy); }
  Node& node(std::size_t index = 0) { return *world->keyspaces[0]->nodes[index]; }
  Group& group_of(const std::string& key) {
    return *world->keyspaces[0]->shards.at(node().root().shard_of(key).id);
  }
  void split(std::vector<std::string> keys) {
    ASSERT_EQ(world->await(node().gateway->split(std::move(keys))), "");
  }
  Result put(const std::string& key, const std::string& value = "v") {
    return world->await(node().execute(command_of(etcd::Op::put, put_of(key, value))));
  }
  static Bytes put_both(const std::string& one, const std::string& other) {
    pb::TxnRequest txn;
    for (const auto& key : {one, other}) *txn.add_success()->mutable_request_put() = put_of(key, "v");
    return command_of(etcd::Op::txn, txn);
  }
  // As text, to compare. `between` is called after each part.
  std::vector<std::string> history_in(Export& exported, const std::function<void()>& between = [] {}) {
    std::vector<std::string> all;
    for (bool last = false; !last; between()) {
      const auto part = world->await(exported.next());
      if (!part) return {part.error().body.str()};
      for (const Event& event : part->events) all.push_back(codec::encode(event).str());
      last = part->last;
    }
    return all;
  }
  void compare_with_one_group(std::uint64_t seed);

  std::unique_ptr<World> world;
};

void Shards::compare_with_one_group(std::uint64_t seed) {
  begin({}, seed);
  Dice dice(seed);
  Unsharded plain;
  const etcd::WatchSpec spec{"a", to_the_end, 0, true};
  const etcd::WatchId ours = node().watches().add(spec, nullptr);
  const etcd::WatchId theirs = plain.model->watches().add(spec, nullptr);
  std::vector<std::string> our_events;
  std::vector<std::string> their_events;
  const auto write = [&]<class Response>(const Bytes& command, Response) {
    const Result result = world->await(node().execute(command));
    plain.pass(node().root().revision() - 1);
    return std::pair(text_of<Response>(result), text_of<Response>(plain.apply(command)));
  };
  for (int step = 0; step < 400; ++step) {
    plain.pass(dice.now = node().root().revision());
    const std::uint64_t kind = dice.rng.below(100);
    std::pair<std::string, std::string> answers;
    if (kind < 4 && step > 20) {
      const auto shards = node().root().shards();
      ASSERT_EQ(
          world->await(shards.size() > 4 ? node().gateway->merge(shards[1 + dice.rng.below(4)]->span.begin)
                                         : node().gateway->split({dice.key(), dice.key(), dice.key()})),
          "");
    } else if (kind == 4 && seed % 2 == 0) {
      ASSERT_EQ(world->await(node().gateway->bring_home()), "");
      ASSERT_FALSE(node().root().sharded());
    } else if (kind < 10) {
      write(kind < 8 ? grant_of(dice.lease(), 9999) : revocation_of(dice.lease()), pb::LeaseGrantResponse());
    } else if (kind < 12) {
      answers = write(compaction_of(dice.revision(), dice.rng.chance(0.5)), pb::CompactionResponse());
    } else if (kind < 30) {
      answers = write(command_of(etcd::Op::put, dice.put()), pb::PutResponse());
    } else if (kind < 33) {
      answers = write(command_of(etcd::Op::delete_range, dice.deletion()), pb::DeleteRangeResponse());
    } else if (kind < 65) {
      answers = write(command_of(etcd::Op::txn, dice.txn(true)), pb::TxnResponse());
    } else if (kind < 80) {
      const pb::TxnRequest txn = dice.txn(false);
      answers = {text_of<pb::TxnResponse>(world->await(node(1).read(txn))),
                 text_of<pb::TxnResponse>(plain.model->read_txn(txn))};
    } else {
      const pb::RangeRequest range = dice.range();
      answers = {text_of<pb::RangeResponse>(world->await(node(2).read(range))),
                 text_of<pb::RangeResponse>(plain.model->range(range))};
    }
    ASSERT_EQ(answers.first, answers.second) << "seed " << seed << ", step " << step << ", kind " << kind;
    const auto level = [&] {
      return take_all(node().watches(), ours, our_events), node().watches().synced(ours);
    };
    ASSERT_TRUE(world->run_until(level, 100ms)) << step;
    take_all(plain.model->watches(), theirs, their_events);
    ASSERT_EQ(std::exchange(our_events, {}), std::exchange(their_events, {}))
        << "seed " << seed << ", step " << step;
  }
  split({"f"});
  const auto exported = world->await(node().gateway->begin_export()).value();
  EXPECT_EQ(storage::inspect(*exported->rest(), *etcd::begin_inspection()), std::nullopt);
  std::set<std::string> live;
  for (const std::string& text : history_in(*exported)) {
    const Event event = codec::decode<Event>(Bytes::copy(text)).value();
    event.deleted ? void(live.erase(event.key)) : void(live.insert(event.key));
  }
  EXPECT_EQ(std::ssize(live),
            response_in<pb::RangeResponse>(plain.model->range(range_of("a", to_the_end)).body).count());
  EXPECT_EQ(world->audit(), "");
}

TEST_F(Shards, AnswerAndTellWatchersAsOneGroupDoes) {
  for (std::uint64_t seed = 1; seed <= 8 && !HasFailure(); ++seed) compare_with_one_group(seed);
}

TEST_F(Shards, LeaveNoTraceInAKeyspaceThatHasNone) {
  begin();
  Unsharded plain;
  plain.apply(command_of(etcd::Op::put, put_of("a", "v")));
  put("a");
  world->run_for(2s);
  EXPECT_EQ(node().model().digest(), plain.model->digest());
  EXPECT_THAT(node().model().relies_on(), ::testing::IsEmpty());
}

TEST_F(Shards, OneWithoutAQuorumStopsOnlyWhatTouchesIt) {
  begin();
  split({"h", "p"});
  const etcd::WatchId watcher = node().watches().add({"a", "h"}, nullptr);
  group_of("z").has_quorum = false;
  EXPECT_EQ(put("z").body.str(),
            "quorate: shard 3 (keys from \"p\" on) does not answer; the write may have been carried out");
  EXPECT_THAT(world->await(node().read(range_of("a", to_the_end))).body.str(), HasSubstr("shard 3 "));
  // A transaction that could not be decided does not hold the other shard.
  const Future<Result> both = node().execute(put_both("a", "z"));
  world->run_for(100ms);
  const Instant begun = world->now;
  EXPECT_EQ(put("a").error, Error::none);
  EXPECT_EQ(world->await(node(1).execute(put_both("b", "i"))).error, Error::none);
  EXPECT_LT(world->now - begun, 50ms);
  EXPECT_THAT(world->await(both).body.str(),
              HasSubstr("shard 3 (keys from \"p\" on) does not answer; nothing was written"));
  EXPECT_EQ(node().watches().poll(watcher, SIZE_MAX).events.size(), 2U);
  pb::RangeRequest stale = range_of("z");
  stale.set_serializable(true);
  EXPECT_EQ(world->await(node().gateway->reads().range(stale)).error, Error::none);
}

TEST_F(Shards, AnIdleOneHoldsNoWatcherBackAndIsNotAsked) {
  begin();
  split({"m"});
  world->run_for(2s);
  const etcd::WatchId watcher = node().watches().add({"a", to_the_end}, nullptr);
  const std::uint64_t asked = group_of("z").requests;
  const Revision revision = put("a").revision;
  world->run_for(20ms);
  EXPECT_THAT(node().watches().poll(watcher, SIZE_MAX).revisions, ::testing::ElementsAre(revision));
  EXPECT_EQ(node().watches().reached(watcher, 0), revision);
  EXPECT_EQ(group_of("z").requests, asked);
}

TEST_F(Shards, AWatcherThatTakesNothingForLongMissesNothing) {
  begin();
  split({"m"});
  const etcd::WatchId watcher = node().watches().add({"a", to_the_end}, nullptr);
  std::vector<Revision> written;
  for (int i = 0; i < 40; ++i)
    written.push_back(put(i % 2 == 0 ? "a" : "z", std::string(200'000, 'x')).revision);
  std::vector<Revision> told;
  world->run_until(
      [&] {
        for (const Revision revision : node().watches().poll(watcher, 1).revisions) told.push_back(revision);
        return node().watches().synced(watcher);
      },
      5s);
  EXPECT_EQ(told, written);
}

TEST_F(Shards, NoWriterStarvesOnAHotKey) {
  begin();
  split({"m"});
  std::vector<Future<Result>> writes;
  for (std::size_t i = 0; i < 90; ++i) {
    writes.push_back(node(i % 3).execute(i % 5 == 0   ? command_of(etcd::Op::put, put_of("a", "v"))
                                         : i % 2 == 0 ? put_both("a", "z")
                                                      : put_both("z", "a")));
  }
  for (const Result& result : world->await(all_of(std::move(writes)))) EXPECT_EQ(result.error, Error::none);
  EXPECT_EQ(response_in<pb::RangeResponse>(world->await(node().read(range_of("a"))).body).kvs(0).version(),
            90);
}

TEST_F(Shards, AreCompactedAndSplitWhileTransactionsHoldThemWithoutAPause) {
  begin();
  split({"m"});
  bool writing = true;
  const auto write = [&](std::size_t at) -> Future<Nothing> {
    const Bytes both = put_both("a", "z");
    while (writing) co_await node(at).execute(both);
    co_return Nothing();
  };
  std::vector<Future<Nothing>> writers;
  for (std::size_t i = 0; i < 6; ++i) writers.push_back(write(i % 3));
  world->run_for(100ms);
  EXPECT_EQ(world->await(node().execute(compaction_of(node().root().revision(), true))).error, Error::none);
  split({"c"});
  writing = false;
  world->await(all_of(std::move(writers)));
}

TEST_F(Shards, ReplicasThatDifferRaiseTheAlarmOnce) {
  begin();
  split({"m"});
  group_of("a").append(*group_of("a").model(0).diverged(NodeId(7)));
  ASSERT_TRUE(world->run_until([&] { return !node().model().alarms().empty(); }, 1min));
  EXPECT_EQ(put("z").error, Error::corrupt);
  pb::AlarmRequest disarm;
  disarm.set_action(pb::AlarmRequest::DEACTIVATE);
  disarm.set_alarm(pb::CORRUPT);
  disarm.set_memberid(7);
  world->await(node().execute(command_of(etcd::Op::alarm, disarm)));
  node().crash();
  node().start();
  world->run_for(1min);
  EXPECT_EQ(put("z").error, Error::none);
}

TEST_F(Shards, ALeaseOfBeforeTouchesOnlyTheShardsOfItsKeys) {
  begin();
  world->await(node().execute(grant_of(1, 9999)));
  for (const char* key : {"a", "b"})
    world->await(node().execute(command_of(etcd::Op::put, put_of(key, "v", 1))));
  split({"b", "m"});
  group_of("z").dropped = true;
  EXPECT_EQ(world->await(node().gateway->lease_keys({}, 1)), (std::vector<std::string>{"a", "b"}));
}

TEST_F(Shards, SplitBySizeAndMergeWhenSmall) {
  begin({.automatic = true, .bytes = 20'000});
  for (int i = 0; i < 100; ++i) put("k" + std::to_string(i), std::string(1000, 'x'));
  world->run_for(10s);
  const Bytes hash = world->await(node().gateway->reads().hash(50)).body;
  const auto listed = world->await(node().gateway->list());
  EXPECT_GE(listed.size(), 6U);
  for (const auto& each : listed) EXPECT_LE(each.standing.bytes, 20'000);
  EXPECT_EQ(node().gateway->keeper().keys(), 100);
  split({"k55x"});
  EXPECT_EQ(world->await(node().gateway->reads().hash(50)).body, hash);
  EXPECT_NE(world->await(node().gateway->reads().hash(51)).body.slice(0, 5), hash.slice(0, 5));
  pb::DeleteRangeRequest all;
  all.set_key("k");
  all.set_range_end("l");
  world->await(node().execute(command_of(etcd::Op::delete_range, all)));
  world->await(node().execute(compaction_of(put("a").revision)));
  world->run_for(4min);
  EXPECT_EQ(node().root().shards().size(), 2U) << "an operator's cut stays";
  EXPECT_EQ(world->audit(), "");
}

TEST_F(Shards, ASnapshotIsTheSameTwiceThroughWritesCompactionsAndSplits) {
  begin();
  split({"k3"});
  for (int i = 0; i < 60; ++i) put("k" + std::to_string(i % 7), std::string(100'000, 'x'));
  auto exported = world->await(node(1).gateway->begin_export()).value();
  const std::vector<std::string> first = history_in(*exported);
  EXPECT_EQ(first.size(), 60U);
  int parts = 0;
  const std::vector<std::string> second = history_in(*exported, [&] {
    world->await(node().execute(compaction_of(put("k1").revision)));
    if (++parts == 1) split({"k1", "k5"});
    world->run_for(10s);
  });
  EXPECT_GT(parts, 1);
  EXPECT_TRUE(first == second) << second.size();
  EXPECT_THAT(world->await(node().gateway->bring_home()), HasSubstr("a snapshot is being taken"));
  exported.reset();
  EXPECT_TRUE(world->run_until([&] { return node().gateway->keeper().bytes() < 1'000'000; }, 1min));
}

TEST_F(Shards, ASnapshotWhoseGatewayHasDiedKeepsNoHistory) {
  begin();
  split({"m"});
  const auto exported = world->await(node(1).gateway->begin_export()).value();
  node(1).crash();
  world->run_for(100ms);
  EXPECT_EQ(node().root().readers().size(), 1U);
  EXPECT_TRUE(world->run_until([&] { return node().root().readers().empty(); }, 1min));
}

TEST_F(Shards, TheLastTwoMergeIntoNoneUnlessOneWasAskedFor) {
  begin({.automatic = true, .bytes = 20'000, .goes_home = true});
  for (int i = 0; i < 30; ++i) put("k" + std::to_string(i), std::string(1000, 'x'));
  ASSERT_TRUE(world->run_until([&] { return node().root().sharded(); }, 1min));
  for (int i = 0; i < 30; ++i) put("k" + std::to_string(i));
  world->await(node().execute(compaction_of(put("a").revision)));
  ASSERT_TRUE(world->run_until([&] { return !node().root().sharded(); }, 5min));
  world->run_for(10s);
  EXPECT_TRUE(std::ranges::all_of(world->keyspaces[0]->shards,
                                  [](const auto& each) { return each.second->dropped; }));
  EXPECT_EQ(node().model().statistics().keys, 31U);
  const std::uint64_t before = world->keyspaces[0]->root->requests;
  put("a");
  world->run_for(1min);
  EXPECT_EQ(world->keyspaces[0]->root->requests, before + 1) << "a put is one command";
  split({});
  split({"m"});
  EXPECT_EQ(world->await(node().gateway->merge("m")), "");
  EXPECT_EQ(node().root().count(), 1U);
  EXPECT_EQ(world->audit(), "");
}

TEST_F(Shards, OneThatDiesOnTheWayHomeDoesNotStopTheOthersForLong) {
  begin();
  put("z");
  split({"m"});
  const Future<std::string> home = node().gateway->bring_home();
  ASSERT_TRUE(world->run_until(
      [&] { return node().root().going_home() && node().root().reshape()->switched != 0; }, 1min));
  group_of("z").dropped = true;
  EXPECT_THAT(world->await(home), HasSubstr("does not answer"));
  EXPECT_EQ(put("a").error, Error::none);
  world->run_for(1s);
  EXPECT_EQ(node().root().state().bytes, 0);
  EXPECT_EQ(world->audit(), "");
}

// Each transaction puts "a" and "z". A watcher sees both at each version, and each one that was acknowledged.
TEST_F(Shards, KeysGoHomeAndBackWhileNodesCrash) {
  int homecomings = 0;
  for (std::uint64_t seed = 1; seed <= 6 && !HasFailure(); ++seed) {
    begin({}, seed);
    world->lossy = true;
    bool busy = true;
    std::set<Revision> acknowledged;
    const auto write = [&](std::size_t at) -> Future<Nothing> {
      const Bytes both = put_both("a", "z");
      const pb::RangeRequest all = range_of("a", to_the_end);
      while (busy) {
        co_await world->sleep(20ms);
        if (!node(at).gateway) continue;
        const auto written = co_await world->outlive(node(at).execute(both));
        if (!written || written->error != Error::none || !node(at).gateway) continue;
        acknowledged.insert(written->revision);
        const auto read = co_await world->outlive(node(at).read(all));
        if (!read || read->error != Error::none) continue;
        const auto seen = response_in<pb::RangeResponse>(read->body);
        if (seen.kvs_size() != 2 || seen.kvs(0).mod_revision() != seen.kvs(1).mod_revision() ||
            seen.kvs(0).mod_revision() < written->revision)
          world->fail("a read gave " + seen.ShortDebugString());
      }
      co_return Nothing();
    };
    std::vector<Future<Nothing>> writers;
    for (std::size_t i = 0; i < 3; ++i) writers.push_back(write(i));
    const etcd::WatchId watcher = node().watches().add({"a", to_the_end}, nullptr);
    std::vector<Revision> told;
    const auto level = [&] {
      for (const Revision revision : node().watches().poll(watcher, SIZE_MAX).revisions)
        told.push_back(revision);
      return node().watches().synced(watcher);
    };
    for (int round = 0; round < 10; ++round) {
      Node& asked = node(1 + world->rng.below(2));
      const bool sharded = node().root().sharded();
      sharded ? asked.gateway->bring_home() : asked.gateway->split({"m"});
      world->run_for(world->rng.between(0ms, 60ms));
      world->keyspaces[0]->leader = world->rng.below(3);
      if (world->rng.chance(0.5)) asked.crash(), asked.start();
      world->run_until([&] { return level(), node().root().sharded() != sharded; }, 2s);
      homecomings += sharded && !node().root().sharded() ? 1 : 0;
      world->run_for(100ms);
    }
    busy = false;
    world->await(all_of(std::move(writers)));
    world->lossy = false;
    world->run_for(5s);
    ASSERT_TRUE(world->run_until(level, 5s)) << seed;
    const std::set<Revision> once(told.begin(), told.end());
    const auto last = response_in<pb::RangeResponse>(world->await(node().read(range_of("z"))).body);
    EXPECT_TRUE(std::ranges::is_sorted(told) && std::ranges::includes(once, acknowledged)) << seed;
    EXPECT_EQ(told.size(), 2 * once.size()) << seed;
    EXPECT_EQ(std::ssize(once), last.kvs(0).version()) << seed;
    EXPECT_EQ(world->audit(), "") << seed;
  }
  EXPECT_GT(homecomings, 10);
}

TEST_F(Shards, SplitByLoad) {
  begin({.automatic = true, .load = 50});
  for (int i = 0; node().root().shards().size() < 3; ++i) {
    ASSERT_LT(i, 20'000);
    put("k" + std::to_string(i % 10));
  }
}

TEST_F(Shards, BeginWithAsManyAsWereAskedFor) {
  begin({.automatic = true, .least = 8});
  world->run_for(2min);
  EXPECT_EQ(node().root().shards().size(), 8U);
}

}  // namespace
}  // namespace quorate::shard::testing
