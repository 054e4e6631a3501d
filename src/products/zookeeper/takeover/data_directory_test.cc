#include "zookeeper/takeover/data_directory.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <snappy.h>
#include <unistd.h>
#include <zlib.h>

#include "storage/memory_engine.h"
#include "zookeeper/model/tables.h"
#include "zookeeper/model/znode_model.h"
#include "zookeeper/takeover/files.h"
#include "zookeeper/takeover/lockouts.h"
#include "zookeeper/takeover/snapshot.h"

namespace quorate::server::takeover::zookeeper {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::int64_t epoch = std::int64_t{2} << 32;
constexpr std::int64_t session = 0x100000000000007;
const std::vector<Acl> everybody{{permission::all, {"world", "anyone"}}};

class ZooKeeperData : public ::testing::Test {
 protected:
  ZooKeeperData() { std::filesystem::create_directories(files); }
  ~ZooKeeperData() override { std::filesystem::remove_all(folder); }

  void write(const std::string& name, const std::string& bytes) const {
    std::ofstream(files / name, std::ios::binary) << bytes;
  }
  [[nodiscard]] std::expected<Past, std::string> read(const Rules& rules = {}) const {
    return read_data_directory(folder.string(), folder.string(), rules);
  }
  // A snapshot with the root, /a, and a session.
  static std::string snapshot(std::int32_t children_ever = 1, std::int64_t acl = 5, std::int64_t owner = 0) {
    std::string out = jute::encode(FileHeader{snapshot_magic, 2, -1});
    jute::Writer to(out);
    to.int32(1);
    to.int64(session);
    to.int32(4000);
    to.int32(1);
    to.int64(5);
    jute::write(to, std::vector<Acl>{{permission::read, {"digest", "joe:x"}}});
    to.text("");
    jute::write(to, StoredNode{{}, open_acl, {.cversion = children_ever, .pzxid = epoch + 1}});
    to.text("/a");
    jute::write(
        to,
        StoredNode{"old",
                   acl,
                   {.czxid = epoch + 1, .mzxid = epoch + 1, .ephemeral_owner = owner, .pzxid = epoch + 1}});
    to.text("/");
    to.int64(checksum(out));
    to.text("/");
    return out;
  }
  template <class Txn>
  void log(OpCode type, const Txn& txn, std::int64_t client = session) {
    std::string record = jute::encode(TxnHeader{client, 1, ++zxid, 1'000, type});
    jute::encode_to(record, txn);
    append(record, checksum(record));
  }
  void append(std::string_view record, std::int64_t sum) {
    jute::Writer to(records);
    to.int64(sum);
    to.text(record);
    records += 'B';
  }
  void write_log(const std::string& end = std::string(100, '\0')) const {
    write("log.200000002", jute::encode(FileHeader{log_magic, 2, 0}) + records + end);
  }

  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("quorate-past-" + std::to_string(::getpid()));
  const std::filesystem::path files = folder / "version-2";
  std::int64_t zxid = epoch + 1;
  std::string records;
};

TEST_F(ZooKeeperData, IsTheSnapshotAndWhatWasLoggedBehindIt) {
  write("snapshot.200000001", snapshot());
  write("currentEpoch", "2");
  log(OpCode::create, CreateTxn{"/a/e", "x", everybody, true, 1});
  log(OpCode::set_data, SetDataTxn{"/a", "new", 1});
  log(OpCode::create_container, CreateContainerTxn{"/c", {}, everybody, 2});
  log(OpCode::create_ttl, CreateTtlTxn{"/t", {}, everybody, 3, 60'000});
  log(OpCode::set_acl, SetAclTxn{"/c", {{permission::read, {"ip", "10.0.0.0/8"}}}, 1});
  log(OpCode::create_session, CreateSessionTxn{9'000}, session + 1);
  log(OpCode::create2, CreateTxn{"/gone", {}, everybody, true, 4}, session + 1);
  log(OpCode::close_session, CloseSessionTxn{{"/gone"}}, session + 1);
  const std::string part = jute::encode(DeleteTxn{"/t"});
  log(OpCode::multi,
      MultiTxn{{{OpCode::delete_node, part}, {OpCode::check, jute::encode(SetDataTxn{"/a", {}, 1})}}});
  log(OpCode::multi, MultiTxn{{{OpCode::delete_node, jute::encode(DeleteTxn{"/c"})}, {OpCode::error, {}}}});
  write_log();

  const auto past = read();
  ASSERT_TRUE(past) << past.error();
  EXPECT_THAT(past->remarks, IsEmpty());
  EXPECT_THAT(past->losses, IsEmpty());
  EXPECT_EQ(past->recency(), std::pair(std::int64_t{2}, zxid));
  EXPECT_TRUE(past->in_ensemble);
  EXPECT_EQ(past->transactions, 10U);
  EXPECT_THAT(past->tree.sessions(), ElementsAre(testing::Pair(session, 4000)));
  std::vector<std::string> paths;
  for (const auto& [path, node] : past->tree.nodes()) paths.push_back(path);
  EXPECT_THAT(paths,
              ElementsAre("/", "/a", "/a/e", "/c", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"));
  const auto& a = past->tree.nodes().at("/a");
  EXPECT_EQ(a.data, "new");
  EXPECT_EQ(a.stat.version, 1);
  EXPECT_EQ(a.stat.mzxid, epoch + 3);
  EXPECT_EQ(a.stat.cversion, 1);
  EXPECT_EQ(a.acl, store_acl({{permission::read, {"digest", "joe:x"}}}));
  EXPECT_EQ(past->tree.nodes().at("/c").stat.ephemeral_owner, container_owner);
  EXPECT_EQ(past->tree.nodes().at("/").stat.cversion, 4);

  const auto engine = storage::make_memory_engine();
  Seed seed(*engine);
  EXPECT_EQ(past->tree.flaw(), std::nullopt);
  past->tree.plant(seed, past->zxid);
  EXPECT_EQ(load_state(*engine).zxid, std::int64_t{3} << 32);

  std::string written;
  write_snapshot(*engine, [&](std::string_view piece) { written += piece; });
  const auto back = read_snapshot(written);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->tree.sessions(), past->tree.sessions());
  EXPECT_EQ(back->tree.nodes().size(), paths.size());
  for (const auto& [path, node] : past->tree.nodes()) {
    const auto& again = back->tree.nodes().at(path);
    EXPECT_EQ(again.data, node.data) << path;
    EXPECT_EQ(again.acl, node.acl) << path;
    EXPECT_EQ(jute::encode(again.stat), jute::encode(node.stat)) << path;
  }
}

// It was taken while changes went on: it has a child that the log creates, and more of them than were then.
TEST_F(ZooKeeperData, ASnapshotMayBeAheadOfItsName) {
  write("snapshot.200000000", snapshot(5));
  zxid = epoch;
  log(OpCode::create, CreateTxn{"/a", "young", everybody, false, 1});
  log(OpCode::delete_node, DeleteTxn{"/was/there"});
  write_log();
  const auto past = read();
  ASSERT_TRUE(past) << past.error();
  EXPECT_EQ(past->tree.nodes().at("/a").data, "old");
  EXPECT_EQ(past->tree.nodes().at("/").stat.cversion, 5);
}

TEST_F(ZooKeeperData, WhatWasNotWrittenWholeIsPassedOver) {
  write("snapshot.200000001", snapshot());
  write("snapshot.200000009", snapshot().substr(0, 90));
  log(OpCode::delete_node, DeleteTxn{"/a"});
  const std::string whole = records;
  log(OpCode::create, CreateTxn{"/b", "x", everybody, false, 1});
  records.resize(whole.size() + 30);
  for (const std::string& end : {std::string(), std::string(200, '\0')}) {
    write_log(end);
    const auto past = read();
    ASSERT_TRUE(past) << past.error();
    EXPECT_EQ(past->zxid, epoch + 2);
    EXPECT_FALSE(past->tree.nodes().contains("/a"));
    EXPECT_THAT(past->remarks, ElementsAre(HasSubstr("snapshot.200000009: it is not whole"),
                                           HasSubstr("log.200000002: the record at byte")));
  }
}

TEST_F(ZooKeeperData, DamageInFrontOfSoundRecordsIsAnError) {
  write("snapshot.200000001", snapshot());
  append("no transaction", 7);
  log(OpCode::delete_node, DeleteTxn{"/a"});
  write_log();
  EXPECT_THAT(read().error(), HasSubstr("log.200000002: the record at byte 16 is damaged"));
}

TEST_F(ZooKeeperData, SnapshotsMayBeCompressed) {
  const std::string plain = snapshot();
  std::string block;
  snappy::Compress(plain.data(), plain.size(), &block);
  std::string framed("\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);
  jute::Writer(framed).text(block);
  write("snapshot.200000001.snappy", framed);
  EXPECT_EQ(read()->tree.nodes().at("/a").data, "old");

  const auto file = files / "snapshot.200000002.gz";
  const gzFile packed = gzopen(file.c_str(), "wb");
  gzwrite(packed, plain.data(), static_cast<unsigned>(plain.size()));
  gzclose(packed);
  EXPECT_EQ(read()->snapshot, epoch + 2);
}

TEST_F(ZooKeeperData, AWholeLastRecordWithAWrongSumIsAnError) {
  write("snapshot.200000001", snapshot());
  append("no transaction", 7);
  write_log();
  EXPECT_THAT(read().error(), HasSubstr("is damaged"));
}

TEST_F(ZooKeeperData, DamageThatLooksLikeTheEndOfTheLogIsALoss) {
  write("snapshot.200000001", snapshot());
  log(OpCode::set_data, SetDataTxn{"/a", "1", 1});
  const std::size_t first = records.size();
  log(OpCode::set_data, SetDataTxn{"/a", "2", 2});
  const std::string sound = records;
  for (const auto& [at, bytes] :
       {std::pair(first - 1, std::string("b")), std::pair(std::size_t{9}, std::string("\1")),
        std::pair(std::size_t{0}, std::string(first, '\0'))}) {
    records = std::string(sound).replace(at, bytes.size(), bytes);
    write_log();
    EXPECT_THAT(read().value().losses, ElementsAre(HasSubstr("hides the transactions up to 0x200000003")))
        << at;
  }
}

TEST_F(ZooKeeperData, MissingTransactionsAreALoss) {
  write("snapshot.200000001", snapshot());
  EXPECT_THAT(read().value().losses, ElementsAre(HasSubstr("there is no log")));
  const auto losses_behind = [&](std::int64_t skipped) {
    records.clear();
    zxid = skipped;
    log(OpCode::delete_node, DeleteTxn{"/a"});
    write_log();
    return read().value().losses;
  };
  EXPECT_THAT(losses_behind(epoch + 2),
              ElementsAre(HasSubstr("between 0x200000001 and 0x200000003 are missing")));
  EXPECT_THAT(losses_behind(start_of_epoch(4) + 1), ElementsAre(HasSubstr("and 0x400000002 are missing")));
  EXPECT_THAT(losses_behind(start_of_epoch(4)), IsEmpty());

  std::string finished_later = snapshot();
  jute::Writer to(finished_later);
  to.int64(epoch + 9);
  to.int64(checksum(finished_later));
  to.text("/");
  write("snapshot.200000001", finished_later);
  EXPECT_THAT(losses_behind(epoch + 1),
              ElementsAre(HasSubstr("the snapshot knows the transaction 0x200000009")));
}

TEST_F(ZooKeeperData, TheNameOfAnEmptyLogShowsAMissingOne) {
  write("snapshot.200000001", snapshot());
  log(OpCode::delete_node, DeleteTxn{"/a"});
  write_log();
  const std::string header = jute::encode(FileHeader{log_magic, 2, 0});
  for (const std::string& content : {std::string(), header, header + std::string(100, '\0')}) {
    for (const char* follows : {"log.200000003", "log.300000001"}) {
      write(follows, content);
      EXPECT_THAT(read().value().losses, IsEmpty()) << follows;
      std::filesystem::remove(files / follows);
    }
    write("log.200000009", content);
    EXPECT_THAT(read().value().losses,
                ElementsAre(HasSubstr("between 0x200000002 and 0x200000009 are missing")));
    std::filesystem::remove(files / "log.200000009");
  }
}

TEST_F(ZooKeeperData, ALogWithoutASnapshotNeedsTrust) {
  zxid = 0;
  log(OpCode::create, CreateTxn{"/a", "x", everybody, false, 1});
  write_log();
  EXPECT_THAT(read().error(), HasSubstr("there is a log, and no snapshot"));
  const auto past = read({.trust_empty = true}).value();
  EXPECT_THAT(past.losses, IsEmpty());
  EXPECT_EQ(past.tree.nodes().at("/zookeeper/config").acl,
            store_acl({{permission::read, {"world", "anyone"}}}));
  std::string damaged = snapshot();
  damaged[20] = 'x';
  write("snapshot.0", damaged);
  EXPECT_THAT(read({.trust_empty = true}).error(), HasSubstr("none of its snapshots is whole"));
}

TEST_F(ZooKeeperData, TheLogSuppliesAnAccessListThatTheSnapshotLacks) {
  write("snapshot.200000001", snapshot(1, 6));
  write_log();
  EXPECT_THAT(read().value().losses, ElementsAre(HasSubstr("has the access list of /a")));
  const auto engine = storage::make_memory_engine();
  Seed seed(*engine);
  read().value().tree.plant(seed, zxid);
  EXPECT_FALSE(allows(read_node(*engine, "/a").value().acl, permission::all, {}));

  const std::vector<Acl> hers{{permission::all, {"digest", "ann:x"}}};
  log(OpCode::set_acl, SetAclTxn{"/a", hers, 1});
  write_log();
  EXPECT_THAT(read().value().losses, IsEmpty());
  EXPECT_EQ(read().value().tree.nodes().at("/a").acl, store_acl(hers));
}

TEST_F(ZooKeeperData, FilesOfEpochsMustAgreeWithTheLog) {
  write("snapshot.200000001", snapshot());
  write("currentEpoch", "1");
  EXPECT_THAT(read().error(), HasSubstr("currentEpoch: it is older than the transaction 0x200000001"));
  write("currentEpoch.tmp", "3");
  EXPECT_EQ(read().value().epoch, 3);
  write("acceptedEpoch", "2");
  EXPECT_THAT(read().error(), HasSubstr("acceptedEpoch: it is older"));
  write("currentEpoch", "");
  EXPECT_THAT(read().error(), HasSubstr("currentEpoch: it holds no number"));
}

TEST_F(ZooKeeperData, SettingsDecideHowRecordsAreRead) {
  write("snapshot.200000001", snapshot(1, 5, INT64_MIN + 5'000));
  log(OpCode::set_data, SetDataTxn{"/a", std::string(3'000, 'x'), 1});
  write_log();
  EXPECT_EQ(read({.ttl_of_353 = true}).value().tree.nodes().at("/a").stat.ephemeral_owner, ttl_owner(5'000));
  EXPECT_THAT(read({.max_buffer = 1'000}).error(), HasSubstr("Set jute.maxbuffer"));
}

TEST_F(ZooKeeperData, ALogThatIsBeingWrittenIsRefused) {
  write("snapshot.200000001", snapshot());
  write_log();
  const std::ofstream writer(files / "log.200000002", std::ios::app);
  EXPECT_THAT(read().error(), HasSubstr("Stop ZooKeeper first"));
}

TEST_F(ZooKeeperData, ANodeWithANameThatIsNotAllowedIsNamed) {
  write("snapshot.200000001", snapshot());
  log(OpCode::create, CreateTxn{"/odd\x7f", "x", everybody, false, 2});
  write_log();
  EXPECT_THAT(read().value().tree.flaw().value(), HasSubstr("/odd"));
}

TEST_F(ZooKeeperData, ChildrenOfALaterNodeGoWithTheEarlierOne) {
  PastTree tree;
  for (const char* path : {"/p", "/p-", "/p/c", "/p/c/d", "/p0"}) tree.put(path, {"late", StoredAcl(), {}});
  ASSERT_TRUE(tree.apply({session, 1, 1, 0, OpCode::delete_node}, jute::encode(DeleteTxn{"/p"})));
  EXPECT_EQ(tree.flaw(), std::nullopt);
  EXPECT_TRUE(tree.nodes().contains("/p-") && tree.nodes().contains("/p0"));
}

TEST(ZooKeeperLockouts, NameWhatNoClientCanProve) {
  PastTree tree;
  const auto put = [&](const char* path, const std::vector<Acl>& list) {
    tree.put(path, {"data", store_acl(list), {}});
  };
  const Acl kafka{permission::all, {"sasl", "kafka"}};
  put("/k1", {kafka, {permission::read, {"world", "anyone"}}});
  put("/k2", {kafka});
  put("/open", {kafka, everybody.front()});
  put("/x", {{permission::all, {"x509", "CN=app"}}, {permission::all, {"ip", "10.0.0.0/8"}}});
  put("/d", {{permission::all, digest_identity("ann:pw", "SHA256")}});
  EXPECT_THAT(lockouts(tree, {}),
              ElementsAre(HasSubstr("the node /d has rights for a digest that is no hash by SHA1"),
                          HasSubstr("2 nodes, such as /k1, have rights for the scheme sasl"),
                          HasSubstr("the node /x has rights for the scheme x509")));
  EXPECT_THAT(lockouts(tree, {.asks_for_certificates = true, .digest_algorithm = "SHA256"}),
              ElementsAre(HasSubstr("sasl")));
  using api::zookeeper::sasl::Method;
  Admission secured{
      .asks_for_certificates = true, .digest_algorithm = "SHA256", .sasl = {Method::digest_md5}};
  EXPECT_THAT(lockouts(tree, secured), ElementsAre(HasSubstr("sasl:kafka, who is no user of the JAAS file")));
  secured.sasl.passwords["kafka"] = "secret";
  EXPECT_THAT(lockouts(tree, secured), ElementsAre());
  secured.sasl = {Method::kerberos};
  EXPECT_THAT(lockouts(tree, secured), ElementsAre());
  EXPECT_THAT(lockouts(tree, {.checks_acls = false, .max_request = 3}),
              ElementsAre(HasSubstr("5 nodes, such as /d, have more data")));
}

TEST_F(ZooKeeperData, ADirectoryWithoutAnyIsNone) {
  EXPECT_THAT(read().error(), HasSubstr("there is no data of ZooKeeper"));
}

}  // namespace
}  // namespace quorate::server::takeover::zookeeper
