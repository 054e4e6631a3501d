#include <gmock/gmock.h>

#include "proof/test_log.h"
#include "proof/test_plain_tree.h"

namespace quorate::proof::testing {
namespace {

std::map<std::string, std::string> rows_of(const TestLog& test) {
  std::map<std::string, std::string> rows;
  const auto cursor = test.engine->cursor(storage::Table::system);
  for (cursor->seek({}); cursor->valid(); cursor->next()) rows.emplace(cursor->key(), cursor->value());
  return rows;
}

TEST(Log, IsThePlainTreeThroughRestarts) {
  TestLog test(0);
  std::vector<std::string> entries;
  for (const std::uint64_t size :
       {0U, 1U, 31U, 32U, 33U, 255U, 256U, 257U, 1000U, 65535U, 65536U, 65537U, 70000U}) {
    test.append(size - entries.size());
    for (std::uint64_t i = entries.size(); i < size; ++i)
      entries.push_back(crypto::sha256(test.log.salt(i) + "\2ok" + "c" + std::to_string(i)));
    test.log.open(*test.engine, test.applied);
    ASSERT_EQ(test.log.flaw(), "");
    ASSERT_EQ(view(test.log.checkpoint(size).value().head.root), plain::mth(entries)) << size;
    ASSERT_EQ(test.log.rows(), rows_of(test).size()) << size;
  }
  // The example of c2sp.org/tlog-tiles.
  const Tree& tree = test.log.tree();
  for (const Tile& last : {Tile{0, 273, 112}, Tile{1, 1, 17}, Tile{2, 0, 1}}) {
    EXPECT_EQ(tree.read(last).value().size(), last.width * hash_bytes);
    EXPECT_FALSE(tree.read({last.level, last.index, last.width + 1}));
  }
  EXPECT_EQ(tree.read({0, 1, 2, true}),
            std::string("\0 ", 2) + entries[256] + std::string("\0 ", 2) + entries[257]);
  EXPECT_FALSE(tree.read({63, 0, 1}));
}

TEST(Log, HasTheSameRowsInAnyBatches) {
  TestLog one(300);
  TestLog many(300);
  one.append(1500);
  for (int batch = 0; batch < 300; ++batch) many.append(5);
  one.applied = many.applied;
  one.settle();
  many.settle();
  EXPECT_EQ(rows_of(one), rows_of(many));
}

TEST(Log, SaltsEachEntryAnew) {
  TestLog test(0);
  std::set<std::string> salts;
  for (std::uint64_t index = 0; index < 100; ++index) salts.insert(test.log.salt(index));
  TestLog other;
  other.move(1, Enrol{key_of(1).public_bytes(), 0, "test", "another secret"});
  salts.insert(other.log.salt(0));
  EXPECT_EQ(salts.size(), 101U);
  EXPECT_NE(other.log.roll().origin, test.log.roll().origin);
}

TEST(Log, PrunesAndStillProves) {
  TestLog test(1000);
  TestLog whole(0);
  test.append(67000);
  whole.append(67000);
  const Tree& tree = test.log.tree();
  EXPECT_EQ(tree.minimum(), 65792U);
  EXPECT_EQ(test.log.rows(), rows_of(test).size());
  EXPECT_LT(test.log.rows(), 50U);
  EXPECT_TRUE(tree.pruned({0, 256}) && tree.pruned({1, 0}) && !tree.read({0, 256}));
  const Head head = whole.log.checkpoint(67000).value().head;
  for (const std::uint64_t size : {65792U, 65793U, 66999U}) {
    EXPECT_TRUE(check_receipt(test.receipt(size), test.keys()));
    EXPECT_TRUE(extends(head, whole.log.checkpoint(size).value().head,
                        consistency_proof(tree.subtrees(), size, head.size).value()));
  }
  EXPECT_FALSE(inclusion_proof(tree.subtrees(), 65791, 67000));
}

TEST(Log, KeepsWhatAnySignerWants) {
  TestLog test(256);
  test.enrol(2, 0);
  test.append(2048);
  EXPECT_EQ(test.log.tree().minimum(), 0U);
  test.enrol(2, 512);
  test.append(256);
  EXPECT_EQ(test.log.tree().minimum(), 2304U - 512U);
}

TEST(Log, NoticesWhatItLacks) {
  TestLog test(0);
  test.append(40);
  test.log.open(*test.engine, test.applied.next());
  EXPECT_THAT(test.log.flaw(), ::testing::HasSubstr("a release without"));
  test.engine->erase(storage::Table::system, rows_of(test).rbegin()->first);
  test.log.open(*test.engine, test.applied);
  EXPECT_THAT(test.log.flaw(), ::testing::HasSubstr("missing"));
}

TEST(Log, WritesNothingUntilItIsAskedFor) {
  TestLog test;
  test.move(1, Enrol{key_of(1).public_bytes(), 0});
  test.move(1, Enrol{key_of(1).public_bytes(), 0, "two\nlines", "secret"});
  test.move(1, Enrol{"short", 0, "test", "secret"});
  test.move(1, Nominate{0, nodes({1})});
  test.move(1, Endorse{});
  EXPECT_FALSE(test.log.begun());
  EXPECT_THAT(rows_of(test), ::testing::IsEmpty());
}

TEST(Log, HandsOverOnlyWithEndorsements) {
  TestLog test(0);
  test.enrol(4);
  test.move(1, Nominate{0, nodes({2, 3, 4})});  // of a member that lags
  EXPECT_FALSE(test.log.roll().nominated);
  test.nominate({2, 3, 4});
  const std::uint64_t nominations = test.log.roll().nominations;
  test.endorse(4);
  test.endorse(2);
  test.endorse(2);
  test.move(3, Endorse{nominations, key_of(3).sign("something else")});
  test.move(3, Endorse{nominations, {}});
  EXPECT_EQ(test.keys().size(), 1U);
  test.endorse(1);
  EXPECT_EQ(follow({test.keys().front()}, test.keys()).value().size(), 2U);
  EXPECT_EQ(test.log.rows(), rows_of(test).size());
}

TEST(Log, GoesOnWhereNobodyIsLeftToEndorse) {
  TestLog test(0);
  test.enrol(4);
  test.nominate({4});
  test.move(4, Endorse{test.log.roll().nominations, {}});
  ASSERT_EQ(test.keys().size(), 2U);
  EXPECT_FALSE(follow({test.keys().front()}, test.keys()));
  EXPECT_TRUE(check_checkpoint(test.signed_by({4}), test.keys()));
}

TEST(Log, BelievesNoSingleMemberAmongLiars) {
  TestLog test;
  test.among_liars = nodes({1, 2, 3, 4});
  test.enrol(1);
  test.enrol(1);
  EXPECT_FALSE(test.log.begun());
  test.enrol(2);
  EXPECT_TRUE(test.log.begun());
  test.nominate({1});
  EXPECT_FALSE(test.log.roll().signers);
  test.enrol(3);
  test.nominate({1});
  EXPECT_EQ(test.log.roll().signers.value().quorum, 3U);
  test.move(1, Enrol{key_of(9).public_bytes(), 0});
  test.nominate({1, 2, 3, 4});
  EXPECT_FALSE(test.log.roll().nominated);
}

}  // namespace
}  // namespace quorate::proof::testing
