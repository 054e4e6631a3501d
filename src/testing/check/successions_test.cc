#include "check/successions.h"

#include <gtest/gtest.h>

namespace quorate::check::successions_test {
namespace {

const NodeId a(1), b(2);

TEST(Successions, AcceptsAProtocolThatRanBetweenQuestionAndAnswer) {
  Successions changes("old");
  const auto same = changes.asked(b, "old");
  const auto change = changes.asked(a, "new");
  const auto rival = changes.asked(b, "new");
  EXPECT_FALSE(changes.begun(a, "new"));
  EXPECT_FALSE(changes.done(same, 0));
  EXPECT_FALSE(changes.done(change, 1));
  EXPECT_FALSE(changes.done(rival, 1));
}

TEST(Successions, FindsAnAnswerFromAnOldState) {
  Successions changes("old");
  (void)changes.asked(a, "new");
  EXPECT_FALSE(changes.begun(a, "new"));
  EXPECT_TRUE(changes.done(changes.asked(b, "old"), 0));
}

TEST(Successions, FindsAChangeThatIsToldAndNotMade) {
  Successions changes("old");
  const auto change = changes.asked(a, "new");
  EXPECT_TRUE(changes.done(change, 0));
  EXPECT_TRUE(changes.done(change, 1));
}

TEST(Successions, FindsARefusedChangeThatHappens) {
  Successions changes("old");
  (void)changes.asked(b, "new");
  EXPECT_FALSE(changes.refused(changes.asked(a, "new")));
  EXPECT_TRUE(changes.begun(a, "new"));
}

TEST(Successions, FindsAChangeThatHappenedAndIsRefused) {
  Successions changes("old");
  const auto first = changes.asked(a, "new");
  const auto second = changes.asked(a, "new");
  EXPECT_FALSE(changes.begun(a, "new"));
  EXPECT_FALSE(changes.refused(first)) << "the second may have made it";
  EXPECT_TRUE(changes.refused(second));
}

TEST(Successions, FindsARequestThatIsCarriedOutTwice) {
  Successions changes("old");
  (void)changes.asked(a, "new");
  (void)changes.asked(b, "old");
  EXPECT_FALSE(changes.begun(a, "new"));
  EXPECT_FALSE(changes.begun(b, "old"));
  EXPECT_TRUE(changes.begun(a, "new"));
}

}  // namespace
}  // namespace quorate::check::successions_test
