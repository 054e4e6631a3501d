#include "zookeeper/model/seed.h"

#include <gtest/gtest.h>

#include "zookeeper/model/test_support.h"

namespace quorate::models::znode {
namespace {

TEST(Seed, ATreeGoesOnWhereItWas) {
  test::Replica replica;
  const auto engine = storage::make_memory_engine();
  Seed seed(*engine);
  constexpr std::int64_t epoch = std::int64_t{7} << 32;
  const std::int64_t session = 0x100000000000001;
  EXPECT_TRUE(seed.add({"", "", {}, {.cversion = 3, .pzxid = epoch + 9}}));
  EXPECT_TRUE(seed.add({"/zookeeper", "", {}, {}}));
  EXPECT_TRUE(
      seed.add({"/a",
                "data",
                {{permission::all, {"digest", "joe:x"}}},
                {.czxid = epoch + 1, .mzxid = epoch + 2, .version = 4, .cversion = 5, .pzxid = epoch + 3}}));
  EXPECT_TRUE(
      seed.add({"/a/e", {}, {}, {.czxid = epoch + 3, .ephemeral_owner = session, .pzxid = epoch + 3}}));
  EXPECT_TRUE(seed.add(
      {"/a/lost", {}, {}, {.czxid = epoch + 3, .ephemeral_owner = session + 1, .pzxid = epoch + 3}}));
  EXPECT_FALSE(seed.add({"/none/b", {}, {}, {}}));
  seed.add_session(session, 4000);
  EXPECT_TRUE(seed.finish(epoch + 10));

  const auto model = ZnodeModel::create();
  model->open(*engine);
  EXPECT_EQ(storage::inspect(*engine, *model->inspection()), std::nullopt);
  EXPECT_EQ(model->zxid(), epoch + (std::int64_t{1} << 32));
  const auto stat = [&](std::string_view path) {
    const Bytes answer = model->read(0, OpCode::exists, jute::encode(PathAndWatchRequest{path}));
    return jute::decode<StatResponse>(parse_answer(answer).body.view());
  };
  const Stat a = stat("/a")->stat;
  EXPECT_EQ(a.version, 4);
  EXPECT_EQ(a.num_children, 1);
  EXPECT_EQ(a.cversion, 9);
  EXPECT_EQ(a.data_length, 4);
  EXPECT_EQ(stat("/")->stat.cversion, 4);
  EXPECT_TRUE(stat("/a/e"));
  EXPECT_FALSE(stat("/a/lost"));

  storage::Transaction txn(*engine);
  const auto apply = [&](const Command& command) {
    return parse_answer(model->apply(encode(command), txn)).error;
  };
  EXPECT_EQ(apply(MoveSession{session, 9, 4000, password_of(session)}), Error::ok);
  EXPECT_EQ(apply(Request{.session = session,
                          .attachment = 9,
                          .type = static_cast<std::int32_t>(OpCode::close_session),
                          .identities = {},
                          .body = {}}),
            Error::ok);
  EXPECT_FALSE(stat("/a/e"));
}

TEST(Seed, QuotasAreCountedAnew) {
  const auto engine = storage::make_memory_engine();
  Seed seed(*engine);
  for (const std::string_view path : {"/a", "/a/b", "/zookeeper/quota/a"})
    EXPECT_TRUE(seed.add({path, "four", {}, {}}));
  EXPECT_TRUE(seed.add({"/zookeeper/quota/a/zookeeper_limits", "count=9,bytes=-1", {}, {}}));
  EXPECT_TRUE(seed.add({"/zookeeper/quota/a/zookeeper_stats", "count=1,bytes=4", {}, {}}));
  EXPECT_TRUE(seed.finish(0));
  EXPECT_EQ(read_node(*engine, "/zookeeper/quota/a/zookeeper_stats")->data->view(), "count=2,bytes=8");
}

TEST(Seed, AZxidThatIsTooLowIsToldAndNotTaken) {
  const auto engine = storage::make_memory_engine();
  Seed seed(*engine);
  const std::int64_t high = (std::int64_t{9} << 32) + 5;
  EXPECT_TRUE(seed.add({"/a", "", {}, {.czxid = high, .mzxid = high, .pzxid = high}}));
  EXPECT_FALSE(seed.finish(5));
  EXPECT_EQ(load_state(*engine).zxid, std::int64_t{10} << 32);
}

}  // namespace
}  // namespace quorate::models::znode
