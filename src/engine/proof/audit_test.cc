#include <gmock/gmock.h>

#include "proof/test_log.h"

namespace quorate::proof::testing {
namespace {

using Found = Auditor::Finding::Kind;

TEST(Audit, FollowsALogThatGrowsAndOneThatLags) {
  TestLog test(0);
  TestLog lagging(0);
  lagging.append(100);
  const std::vector servers{test.server(), lagging.server()};
  Auditor auditor(test.keys());
  for (const std::uint64_t more : {0U, 1U, 0U, 255U, 700U}) {
    test.append(more);
    EXPECT_EQ(auditor.look(servers, 0).words, "");
  }
  EXPECT_EQ(auditor.look(servers, 1).words, "");
  EXPECT_EQ(auditor.largest().value().checkpoint.head.size, 956U);
  // By itself, it can not be told from a log that was rolled back.
  EXPECT_EQ(auditor.look(std::span(servers).last(1), 0).kind, Found::wrong);
}

TEST(Audit, GivesEvidenceOfEachFork) {
  for (const auto& [first, second] : {std::pair(10U, 10U), {10U, 600U}, {600U, 10U}}) {
    TestLog one(0);
    TestLog other(0);
    one.append(300);
    other.append(300);
    one.append(first, "a");
    other.append(second, "b");
    const std::vector servers{one.server(), other.server()};
    Auditor earlier(one.keys());
    ASSERT_EQ(earlier.look(servers, 0).kind, Found::consistent);
    Auditor auditor(one.keys());
    ASSERT_TRUE(auditor.resume(earlier.state()));
    const auto finding = auditor.look(servers, 1);
    ASSERT_EQ(finding.kind, Found::fork);
    EXPECT_EQ(check_fork(finding.evidence, one.keys()).value().smaller.checkpoint.head.size, 310U);
    EXPECT_EQ(tidied(finding.evidence), finding.evidence);
  }
}

TEST(Audit, BlamesNoQuorumForAServersTiles) {
  TestLog test(0);
  test.append(10);
  const std::vector<Fetch> servers{[honest = test.server()](const std::string& path) {
    auto page = honest(path);
    if (page && path.starts_with("tile/")) page->front() ^= 1;
    return page;
  }};
  Auditor auditor(test.keys());
  ASSERT_EQ(auditor.look(servers, 0).kind, Found::consistent);
  test.append(10);
  const auto finding = auditor.look(servers, 0);
  EXPECT_EQ(finding.kind, Found::wrong);
  EXPECT_THAT(finding.words, ::testing::HasSubstr("its tiles"));
  EXPECT_EQ(auditor.largest().value().checkpoint.head.size, 10U);
}

TEST(Audit, TakesNoEvidenceAgainstAnHonestLog) {
  TestLog test(0);
  test.append(5);
  const std::string smaller = test.signed_by({1, 2});
  test.append(5);
  const Path proof = consistency_proof(test.log.tree().subtrees(), 5, 10).value();
  for (const Hash& root : {test.log.checkpoint(5).value().head.root, Hash{}}) {
    const std::string evidence = std::string(fork_heading) + path_text({root}) + path_text(proof) + "--\n" +
                                 smaller + "--\n" + test.signed_by({1, 2}) + "--\n" + test.log.keys();
    EXPECT_EQ(check_fork(evidence, test.keys()).error(),
              "it does not show that its two checkpoints conflict");
  }
}

TEST(Audit, SaysWhenItFellBehindThePruning) {
  TestLog test(256);
  test.append(10);
  const std::vector servers{test.server()};
  Auditor auditor(test.keys());
  ASSERT_EQ(auditor.look(servers, 0).kind, Found::consistent);
  test.append(1000);
  EXPECT_THAT(auditor.look(servers, 0).words, ::testing::HasSubstr("can not be compared without tile/0/000"));
}

}  // namespace
}  // namespace quorate::proof::testing
