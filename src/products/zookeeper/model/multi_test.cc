#include <gtest/gtest.h>

#include "zookeeper/model/test_support.h"

namespace quorate::models::znode {
namespace {

using test::open_acl;
using test::Replica;

// A request in parts, or the parts of a response.
class Parts {
 public:
  template <class Record>
  Parts& add(OpCode type, const Record& record) {
    jute::encode_to(text_, MultiHeader{type, false, 0});
    jute::encode_to(text_, record);
    return *this;
  }
  Parts& add(OpCode type) { return jute::encode_to(text_, MultiHeader{type, false, 0}), *this; }
  Parts& fail(Error error) {
    jute::encode_to(text_, MultiHeader{OpCode::error, false, static_cast<std::int32_t>(error)});
    jute::encode_to(text_, ErrorResponse{error});
    return *this;
  }
  [[nodiscard]] std::string end() const { return text_ + jute::encode(MultiHeader{OpCode::error, true, -1}); }

 private:
  std::string text_;
};

Answer run(Replica& replica, const Parts& parts) {
  Request request = replica.make(OpCode::multi, PathRequest{});
  request.body = Bytes::adopt(parts.end());
  return replica.apply(request);
}

TEST(Multi, AllIsDoneUnderOneZxid) {
  Replica replica;
  const Answer answer = run(replica, Parts()
                                         .add(OpCode::create, CreateRequest{"/a", "0", open_acl, 0})
                                         .add(OpCode::create, CreateRequest{"/a/b", "", open_acl, 0})
                                         .add(OpCode::set_data, SetDataRequest{"/a", "1", 0})
                                         .add(OpCode::check, PathAndVersionRequest{"/a", 1})
                                         .add(OpCode::delete_node, PathAndVersionRequest{"/a/b", 0}));
  EXPECT_EQ(answer.error, Error::ok);
  const Stat a = *replica.stat("/a");
  EXPECT_EQ(a.czxid, answer.zxid);
  EXPECT_EQ(a.mzxid, answer.zxid);
  EXPECT_EQ(a.cversion, 2);
  Stat when_set = a;
  when_set.cversion = when_set.num_children = 1;
  EXPECT_EQ(answer.body, Parts()
                             .add(OpCode::create, CreateResponse{"/a"})
                             .add(OpCode::create, CreateResponse{"/a/b"})
                             .add(OpCode::set_data, StatResponse{when_set})
                             .add(OpCode::check)
                             .add(OpCode::delete_node)
                             .end());
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

TEST(Multi, NothingIsDoneWhereOneFailsAndEachIsToldItsPart) {
  Replica replica;
  replica.create("/a");
  test::Listener listener;
  const ConnectionId connection = replica.connect(listener);
  replica.read(OpCode::get_data, PathAndWatchRequest{"/a", true}, connection);
  const Answer answer = run(replica, Parts()
                                         .add(OpCode::create, CreateRequest{"/b", "", open_acl, 0})
                                         .add(OpCode::set_data, SetDataRequest{"/a", "1", -1})
                                         .add(OpCode::check, PathAndVersionRequest{"/a", 7})
                                         .add(OpCode::delete_node, PathAndVersionRequest{"/none", 0})
                                         .add(OpCode::delete_node, PathAndVersionRequest{"/a", 0}));
  EXPECT_EQ(answer.error, Error::ok);
  EXPECT_EQ(answer.body, Parts()
                             .fail(Error::ok)
                             .fail(Error::ok)
                             .fail(Error::bad_version)
                             .fail(Error::runtime_inconsistency)
                             .fail(Error::runtime_inconsistency)
                             .end());
  EXPECT_FALSE(replica.stat("/b"));
  EXPECT_EQ(replica.data("/a"), "");
  EXPECT_TRUE(listener.events.empty());
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

TEST(Multi, ANodeMayGoAndComeAgain) {
  Replica replica;
  const std::int64_t session = replica.open_session();
  replica.create("/a", "", CreateMode::ephemeral, session);
  const Answer answer = run(replica, Parts()
                                         .add(OpCode::delete_node, PathAndVersionRequest{"/a", -1})
                                         .add(OpCode::create, CreateRequest{"/a", "new", open_acl, 1})
                                         .add(OpCode::create, CreateRequest{"/s-", "", open_acl, 2})
                                         .add(OpCode::create, CreateRequest{"/s-", "", open_acl, 2}));
  EXPECT_EQ(answer.error, Error::ok);
  EXPECT_EQ(replica.stat("/a")->ephemeral_owner, replica.own_session());
  EXPECT_TRUE(replica.stat("/s-0000000002"));
  EXPECT_TRUE(replica.stat("/s-0000000003"));
  EXPECT_EQ(replica.inspect(), std::nullopt);
  replica.close(session);
  EXPECT_TRUE(replica.stat("/a"));
  replica.close(replica.own_session());
  EXPECT_FALSE(replica.stat("/a"));
}

// A create2 is a create here, and what has a stat is called create2.
TEST(Multi, ModesTellWhatIsCreated) {
  Replica replica;
  const Answer answer = run(replica, Parts()
                                         .add(OpCode::create_container, CreateRequest{"/c", "", open_acl, 4})
                                         .add(OpCode::create_ttl, CreateTtlRequest{"/t", "", open_acl, 5, 9})
                                         .add(OpCode::create_ttl, CreateTtlRequest{"/p", "", open_acl, 0, 9})
                                         .add(OpCode::create2, CreateRequest{"/q", "", open_acl, 0}));
  EXPECT_EQ(answer.body, Parts()
                             .add(OpCode::create2, Create2Response{"/c", *replica.stat("/c")})
                             .add(OpCode::create2, Create2Response{"/t", *replica.stat("/t")})
                             .add(OpCode::create, CreateResponse{"/p"})
                             .add(OpCode::create, CreateResponse{"/q"})
                             .end());
  const Answer no_ttl = run(replica, Parts().add(OpCode::create, CreateRequest{"/r", "", open_acl, 5}));
  EXPECT_EQ(no_ttl.error, Error::marshalling_error);
}

TEST(Multi, MalformedOnesAreRefusedWhole) {
  Replica replica;
  EXPECT_EQ(run(replica, Parts().add(OpCode::get_data, PathAndWatchRequest{"/"})).error,
            Error::marshalling_error);
  Request cut = replica.make(OpCode::multi, MultiHeader{OpCode::create, false, 0});
  EXPECT_EQ(replica.apply(cut).error, Error::marshalling_error);
  EXPECT_EQ(run(replica, Parts()).body, Parts().end());
}

TEST(Multi, TheAnswerToManyReadsIsBounded) {
  Replica replica;
  replica.create("/a", std::string(1U << 20U, 'x'));
  Parts parts;
  for (int i = 0; i < 40; ++i) parts.add(OpCode::get_data, PathAndWatchRequest{"/a"});
  const Answer answer = parse_answer(replica.model().read(0, OpCode::multi_read, parts.end()));
  EXPECT_EQ(answer.error, Error::marshalling_error);
}

TEST(Multi, ManyReadsEachHaveTheirError) {
  Replica replica;
  replica.create("/a", "1");
  const std::string request = Parts()
                                  .add(OpCode::get_data, PathAndWatchRequest{"/a"})
                                  .add(OpCode::get_children, PathAndWatchRequest{"/none"})
                                  .add(OpCode::get_children, PathAndWatchRequest{"/a"})
                                  .end();
  const Answer answer = parse_answer(replica.model().read(0, OpCode::multi_read, request));
  EXPECT_EQ(answer.body, Parts()
                             .add(OpCode::get_data, GetDataResponse{"1", *replica.stat("/a")})
                             .fail(Error::no_node)
                             .add(OpCode::get_children, GetChildrenResponse{})
                             .end());
}

}  // namespace
}  // namespace quorate::models::znode
