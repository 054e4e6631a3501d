#include "etcd/model/signers.h"

#include "etcd/model/alarms.h"
#include "etcd/model/caller.h"
#include "etcd/model/test_support.h"

namespace quorate::models::etcd::test {
namespace {

class SignedClients : public ::testing::Test {
 protected:
  using Verdict = Receipt::Verdict;

  static Bytes put(const std::string& key, const std::string& value = "v") {
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    return encoded(Op::put, request);
  }
  static Bytes get_all() {
    pb::TxnRequest request;
    auto& range = *request.add_success()->mutable_request_range();
    range.set_key("a");
    range.set_range_end(all);
    return encoded(Op::txn, request);
  }
  static Bytes only(const std::vector<crypto::Key>& keys) {
    Writers writers;
    for (const auto& key : keys) writers.keys.push_back(key.public_bytes());
    return command(Op::set_writers, codec::encode(writers).view());
  }

  // The next batch, as a client signs it after the last receipt.
  Bytes batch(const crypto::Key& key, std::vector<Bytes> commands, std::uint64_t session = 0) {
    return command(Op::signed_batch,
                   sign(key, {session, ++number, last.count, last.realm, "", 0, std::move(commands)}).form);
  }
  Verdict apply(const Bytes& signed_batch) {
    last = codec::decode<Receipt>(store.apply(signed_batch).body).value();
    return last.verdict;
  }
  Error run(const crypto::Key& key, const Bytes& one) {
    EXPECT_EQ(apply(batch(key, {one})), Verdict::applied);
    return codec::decode<Result>(last.results.at(0)).value().error;
  }

  const crypto::Key ann = crypto::Key::from_seed(std::string(32, 'a')).value();
  const crypto::Key eve = crypto::Key::from_seed(std::string(32, 'e')).value();
  Replica store;
  Receipt last;
  std::uint64_t number = 0;
};

TEST_F(SignedClients, ARepeatedBatchGetsItsFirstReceiptAfterARestart) {
  const Bytes both = batch(ann, {put("a"), put("b")});
  const Result first = store.apply(both);
  store.reopen();
  EXPECT_EQ(store.apply(both), first);
  EXPECT_EQ(store.model().revision(), 3);
  EXPECT_EQ(run(ann, put("c")), Error::none);
  EXPECT_EQ(apply(both), Verdict::forgotten);
  EXPECT_EQ(store.model().revision(), 4);
}

// A receipt is part of the state, so it must be what members of 0.2 store.
TEST_F(SignedClients, AResultThatIsTooLargeHasNoBody) {
  store.put("big", std::string(1U << 20U, 'x'));
  pb::TxnRequest request;
  for (int i = 0; i < 70; ++i) request.add_success()->mutable_request_range()->set_key("big");
  EXPECT_FALSE(store.apply(Op::txn, request).body.empty());
  EXPECT_EQ(run(ann, encoded(Op::txn, request)), Error::too_large);
  EXPECT_TRUE(codec::decode<Result>(last.results.at(0)).value().body.empty());
}

TEST_F(SignedClients, AnAlteredBatchChangesNothing) {
  const Bytes genuine = batch(ann, {put("a")});
  const Bytes before = store.model().digest();
  for (std::size_t at = 1; at < genuine.size(); ++at) {
    std::string altered = genuine.str();
    altered[at] ^= 1;
    EXPECT_EQ(store.apply(Bytes::copy(altered)).error, Error::malformed) << at;
    EXPECT_EQ(store.apply(genuine.slice(0, at)).error, Error::malformed) << at;
  }
  EXPECT_EQ(store.model().digest(), before);
  EXPECT_TRUE(store.model().relies_on().empty());
  EXPECT_EQ(apply(genuine), Verdict::applied);
  EXPECT_EQ(store.model().relies_on(), std::vector<std::string>{signed_clients_ability});
}

TEST_F(SignedClients, AnotherKeyCanNotUseUpANumber) {
  const Bytes held_back = batch(ann, {put("a")});
  EXPECT_EQ(run(eve, put("e")), Error::none);
  EXPECT_EQ(apply(held_back), Verdict::applied);
  EXPECT_EQ(store.show("a"), "a=v");
}

TEST_F(SignedClients, SessionsAreInTheDigest) {
  const Bytes before = store.model().digest();
  apply(batch(ann, {}));
  EXPECT_NE(store.model().digest(), before);
  EXPECT_TRUE(store.model().begin_audit()());
}

TEST_F(SignedClients, ADroppedSessionAllowsNoReplay) {
  const Bytes old = batch(ann, {put("a")});
  apply(old);
  for (std::uint64_t session = 0; session < Signers::most_sessions; ++session) apply(batch(eve, {}, session));
  store.reopen();
  EXPECT_EQ(apply(old), Verdict::forgotten);
  EXPECT_EQ(run(ann, put("b")), Error::none);
  EXPECT_EQ(apply(old), Verdict::forgotten);
  EXPECT_EQ(store.model().revision(), 3);
  EXPECT_TRUE(store.model().begin_audit()());
}

TEST_F(SignedClients, CommandsOfMembersCanNotBeSigned) {
  for (const Bytes& one :
       {store.next_tick(1s), on_behalf({.node = true}, put("a")), batch(eve, {put("a")}), Bytes()})
    EXPECT_EQ(run(ann, one), Error::malformed);
  EXPECT_EQ(store.apply(only({eve})).error, Error::malformed);
}

TEST_F(SignedClients, PausesChangeNothing) {
  const Bytes long_one = batch(ann, {put("a"), put("b"), get_all(), put("c"), get_all()});
  Replica slow;
  slow.units = 1;
  slow.between = [&] {
    EXPECT_EQ(slow.show("a", all), slow.model().revision() == 3 ? "a=v b=v" : "a=v b=v c=v");
  };
  EXPECT_EQ(slow.apply(long_one), store.apply(long_one));
  EXPECT_GT(slow.pauses, 0);
  EXPECT_EQ(slow.model().digest(), store.model().digest());
}

TEST_F(SignedClients, ABatchEndsBehindALargeResult) {
  store.put("large", std::string(5U << 20U, 'x'));
  const Bytes large = batch(ann, {get_all(), put("a")});
  apply(large);
  EXPECT_EQ(last.results.size(), 1U);
  EXPECT_EQ(apply(large), Verdict::forgotten);
  EXPECT_EQ(store.show("a"), "");
}

TEST_F(SignedClients, OnlyListedKeysWrite) {
  EXPECT_EQ(run(ann, only({eve})), Error::malformed);
  EXPECT_EQ(run(ann, only({ann})), Error::none);
  store.reopen();
  const Bytes before = store.model().digest();
  EXPECT_EQ(store.put("a", "v").error, Error::writer_not_listed);
  EXPECT_EQ(store.apply(on_behalf({.node = true}, put("a"))).error, Error::writer_not_listed);
  EXPECT_EQ(store.compact(1).error, Error::writer_not_listed);
  for (const Bytes& one : {put("a"), only({}), raise_alarm(pb::CORRUPT, NodeId(1))})
    EXPECT_EQ(run(eve, one), Error::writer_not_listed);
  EXPECT_EQ(run(eve, get_all()), Error::none);
  EXPECT_EQ(store.model().digest(), before);
  EXPECT_EQ(store.tick(1s).error, Error::none);
  EXPECT_EQ(run(ann, put("a")), Error::none);
  EXPECT_EQ(run(ann, only({})), Error::none);
  EXPECT_EQ(store.put("a", "v").error, Error::none);
}

TEST_F(SignedClients, ARefusedWriteStaysVoidOnceItsKeyIsListed) {
  run(ann, only({ann}));
  const Bytes refused = batch(eve, {put("a")});
  apply(refused);
  run(ann, only({ann, eve}));
  EXPECT_EQ(apply(refused), Verdict::other_realm);
}

TEST_F(SignedClients, ABatchIsVoidInAnotherKeyspaceThatListsItsKey) {
  Replica other;
  other.apply(batch(ann, {only({ann})}, 7));
  run(ann, only({ann}));
  EXPECT_EQ(codec::decode<Receipt>(other.apply(batch(ann, {put("a")})).body)->verdict, Verdict::other_realm);
}

}  // namespace
}  // namespace quorate::models::etcd::test
