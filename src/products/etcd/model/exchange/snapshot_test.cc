// A state given as etcd's snapshot and taken back is the same state. That etcd takes it, and gives what is
// taken here, tests/e2e/etcd_files_test.py shows.
#include <gmock/gmock.h>

#include "core/rng.h"
#include "etcd/model/alarms.h"
#include "etcd/model/exchange/layout.h"
#include "etcd/model/exchange/snapshot_writer.h"
#include "etcd/model/exchange/store_reader.h"
#include "etcd/model/test_support.h"
#include "etcd/model/users.h"
#include "storage/memory_disk.h"

namespace quorate::models::etcd::exchange {
namespace {

using test::Replica;
namespace pb = etcdserverpb;

class SnapshotTest : public ::testing::Test {
 protected:
  std::unique_ptr<SnapshotWriter> writer_of(Replica& store) {
    const Origin origin{Index(70), Epoch(3), {{NodeId(1), Role::voter, {}}, {NodeId(2), Role::learner, {}}}};
    return std::make_unique<SnapshotWriter>(store.engine().snapshot(), origin, store.model().inspection());
  }
  std::string file_of(Replica& store, std::size_t piece = 1U << 20U) {
    const auto writer = writer_of(store);
    while (!writer->measure(piece)) {
    }
    EXPECT_EQ(writer->flaw(), std::nullopt);
    std::string file;
    while (!writer->done()) writer->fill(file, file.size() + piece);
    EXPECT_EQ(file.size(), writer->bytes());
    return file;
  }
  storage::bolt::Reader open(const std::string& text) {
    file_ = disk_.create("file" + std::to_string(++files_)).value();
    EXPECT_TRUE(file_->write(0, text));
    return storage::bolt::Reader::open(*file_).value();
  }
  std::expected<Taken, std::string> take(const std::string& text, Replica& store) {
    auto reader = open(text);
    auto taken = take_store(reader, store.engine());
    store.reopen();
    return taken;
  }

  storage::MemoryDisk disk_;
  std::unique_ptr<storage::File> file_;
  int files_ = 0;
};

void fill(Replica& store, std::uint64_t seed) {
  Rng rng(seed);
  store.grant(7, 60);
  store.grant(8, 600);
  store.begin_leases();
  store.pass(20s);
  for (int i = 0; i < 2'000; ++i) {
    const std::string key = "k" + std::to_string(rng.below(40));
    const std::uint64_t what = rng.below(10);
    if (what == 0) {
      store.del(key);
    } else if (what == 1) {
      store.del("k1", "k2");
    } else {
      store.put(key, std::string(rng.below(200), 'v'), what == 2 ? 7 : what == 3 ? 8 : 0);
    }
  }
}

TEST_F(SnapshotTest, TheStateComesBackWithAllRevisions) {
  Replica store;
  fill(store, 1);
  const std::int64_t newest = store.model().revision();
  store.compact(newest - 900);
  for (int i = 0; i < 3; ++i) {  // the compaction is yet to be carried out, under way, and done
    Replica again;
    const std::string file = file_of(store, i == 0 ? 1 : 100'000);
    const auto taken = take(file, again);
    ASSERT_TRUE(taken) << taken.error();
    EXPECT_EQ(taken->applied, Index(70));
    EXPECT_EQ(again.model().revision(), newest);
    EXPECT_TRUE(again.model().begin_audit()());
    EXPECT_EQ(again.range_error(newest - 901), Error::compacted);
    for (std::int64_t revision = newest - 900; revision <= newest; revision += 60)
      EXPECT_EQ(again.show("a", test::all, revision), store.show("a", test::all, revision)) << revision;
    EXPECT_EQ(again.model().statistics().keys, store.model().statistics().keys);
    pb::LeaseTimeToLiveRequest request;
    request.set_id(7);
    request.set_keys(true);
    EXPECT_EQ(again.model().lease_time_to_live(request).body, store.model().lease_time_to_live(request).body);
    EXPECT_TRUE(file_of(again) == file_of(again)) << "it is the same each time";
    store.tick({});
    if (i == 1) {
      for (int more = 0; more < 20; ++more) store.tick({});
    }
  }
}

TEST_F(SnapshotTest, LifeGoesOnBehindIt) {
  Replica store;
  fill(store, 2);
  Replica again;
  ASSERT_TRUE(take(file_of(store), again));
  for (Replica* each : {&store, &again}) {
    fill(*each, 3);
    each->compact(each->model().revision() - 100);
    for (int i = 0; i < 30; ++i) each->tick({});
  }
  EXPECT_TRUE(again.model().begin_audit()());
  EXPECT_EQ(again.show("a", test::all), store.show("a", test::all));
  EXPECT_EQ(again.model().revision(), store.model().revision());
}

TEST_F(SnapshotTest, UsersAndAlarmsAreInIt) {
  Replica store;
  pb::AuthUserAddRequest user;
  user.set_name("root");
  user.set_hashedpassword("hash");
  store.apply(Op::user_add, user);
  pb::AuthRoleAddRequest role;
  role.set_name("root");
  store.apply(Op::role_add, role);
  pb::AuthUserGrantRoleRequest grant;
  grant.set_user("root");
  grant.set_role("root");
  store.apply(Op::user_grant_role, grant);
  store.apply(Op::auth_enable, pb::AuthEnableRequest());
  store.apply(own(store.model().users(), raise_alarm(pb::NOSPACE, NodeId(3))));
  Replica again;
  ASSERT_TRUE(take(file_of(store), again));
  EXPECT_TRUE(again.model().begin_audit()());
  EXPECT_TRUE(again.model().users().enabled());
  EXPECT_EQ(again.model().users().revision(), store.model().users().revision());
  ASSERT_NE(again.model().users().user("root"), nullptr);
  EXPECT_EQ(again.model().users().user("root")->password(), "hash");
  EXPECT_EQ(again.model().alarms().size(), 1U);
}

TEST_F(SnapshotTest, AnEmptyStoreIsOneOfAnOlderRelease) {
  Replica store;
  Replica again;
  ASSERT_TRUE(take(file_of(store), again));
  EXPECT_TRUE(again.model().users().untouched());
  EXPECT_EQ(again.model().revision(), 1);
  EXPECT_EQ(again.model().digest(), store.model().digest());
}

TEST_F(SnapshotTest, PassedRevisionsAreCompacted) {
  Replica store;
  for (int i = 0; i < 10; ++i) store.put("a", std::to_string(i));
  Replica again;
  ASSERT_TRUE(take(file_of(store), again));
  pass_revisions(again.engine(), 1'000);
  again.reopen();
  EXPECT_EQ(again.model().revision(), 1'011);
  EXPECT_EQ(again.range_error(1'010), Error::compacted);
  EXPECT_EQ(again.show("a"), "a=9");
  EXPECT_EQ(again.show("a", {}, 1'011), "a=9");
  Replica third;  // etcd has no other word for the revision than a row
  ASSERT_TRUE(take(file_of(again), third));
  EXPECT_EQ(third.model().revision(), 1'011);
  EXPECT_EQ(third.put("a", "new").revision, 1'012);
  for (int i = 0; i < 3; ++i) third.tick({});
  EXPECT_TRUE(third.model().begin_audit()());
  EXPECT_EQ(third.show("a"), "a=new");
}

TEST_F(SnapshotTest, AStateThatLacksRowsIsTold) {
  Replica store;
  for (const char* key : {"a", "b", "c"}) store.put(key, "v");
  store.engine().erase(table::current, "b");
  const auto writer = writer_of(store);
  while (!writer->measure(1)) {
  }
  EXPECT_THAT(writer->flaw().value_or(""), ::testing::HasSubstr("it holds 2 of 3 keys"));
}

// A file with one bucket and one pair.
std::string file_with(std::string_view bucket, const std::string& key, const std::string& value) {
  std::string file;
  storage::bolt::Plan plan;
  for (int pass = 0; pass < 2; ++pass) {
    file.clear();
    storage::bolt::Writer writer([&](std::string_view page) { file.append(page); },
                                 pass == 0 ? nullptr : &plan);
    writer.bucket(bucket);
    writer.put(key, value);
    plan = writer.finish();
  }
  return file;
}

TEST_F(SnapshotTest, WhatEtcdWouldNotWriteIsRefused) {
  const std::string revision = revision_key({2, 0});
  const std::string record = "\x0a\x01k\x10\x02\x18\x02\x20\x01";
  Replica sound;
  EXPECT_TRUE(take(file_with(bucket::key, revision, record), sound));
  for (const auto& [name, key, value] : std::vector<std::tuple<std::string_view, std::string, std::string>>{
           {bucket::key, "short", record},
           {bucket::key, revision, "\xff"},
           {bucket::key, revision, "\x18\x02"},
           {bucket::key, revision_key({3, 0}), record},
           {bucket::lease, "12345678", ""},
           {bucket::auth, "authRevision", "1"},
           {bucket::meta, "consistent_index", std::string(8, '\xff')},
           {bucket::meta, "finishedCompactRev", "1"}}) {
    Replica store;
    const auto taken = take(file_with(name, key, value), store);
    ASSERT_FALSE(taken) << name << " " << key;
    EXPECT_THAT(taken.error(), ::testing::HasSubstr(name));
  }
}

}  // namespace
}  // namespace quorate::models::etcd::exchange
