#include "command/help/suggest.h"

#include <gtest/gtest.h>

namespace quorate::cli {
namespace {

TEST(Suggestion, IsTheNearestVerbOrWhatItIsCalledElsewhere) {
  const std::vector<std::string> verbs = {"get", "put", "del", "txn", "status", "compaction", "snapshot"};
  EXPECT_EQ(suggestion("statsu", verbs), "status");
  EXPECT_EQ(suggestion("PUT", verbs), "put");
  EXPECT_EQ(suggestion("gt", verbs), "get");
  EXPECT_EQ(suggestion("compact", verbs), "compaction");
  EXPECT_EQ(suggestion("snap", verbs), "snapshot");
  EXPECT_EQ(suggestion("set", verbs), "put");
  EXPECT_EQ(suggestion("backup", verbs), "snapshot save");
  EXPECT_EQ(suggestion("frobnicate", verbs), "");
  EXPECT_EQ(suggestion("", verbs), "");
}

}  // namespace
}  // namespace quorate::cli
