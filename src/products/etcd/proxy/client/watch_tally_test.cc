#include "etcd/proxy/client/watch_tally.h"

#include <gtest/gtest.h>

namespace quorate::proxy {
namespace {

class WatchOfFour : public ::testing::Test {
 protected:
  using Revisions = std::vector<std::int64_t>;

  void events(std::size_t node, const Revisions& revisions, const std::string& value = "true") {
    etcdserverpb::WatchResponse response;
    for (const auto revision : revisions) {
      auto& kv = *response.add_events()->mutable_kv();
      kv.set_mod_revision(revision);
      kv.set_value(value);
    }
    tally.hear(node, response);
  }
  void progress(std::size_t node, std::int64_t revision) {
    etcdserverpb::WatchResponse response;
    response.mutable_header()->set_revision(revision);
    tally.hear(node, response);
  }
  void compacted(std::size_t node, std::int64_t revision) {
    etcdserverpb::WatchResponse response;
    response.set_canceled(true);
    response.set_compact_revision(revision);
    tally.hear(node, response);
  }
  Revisions taken() {
    Revisions all;
    while (const auto next = tally.take()) all.push_back(next->number);
    return all;
  }

  WatchTally tally{4, 2, 5};
};

TEST_F(WatchOfFour, TheCuttingOfStreamsDoesNotMatter) {
  events(0, {4, 5, 7, 7, 9});
  events(1, {5});
  EXPECT_EQ(taken(), Revisions({5}));
  events(2, {5, 7, 7});
  events(2, {9});
  EXPECT_EQ(taken(), Revisions({7, 9}));
  events(1, {7, 7, 9});
  events(3, {5, 7, 7, 9});
  EXPECT_EQ(taken(), Revisions());
  EXPECT_EQ(tally.waiting_bytes(3), 0U);
}

TEST_F(WatchOfFour, ALiarCanNotAlterAnEvent) {
  events(0, {5}, "false");
  events(1, {5});
  EXPECT_FALSE(tally.take());
  events(2, {5});
  EXPECT_TRUE(tally.take().value().events.ends_with("true"));
}

TEST_F(WatchOfFour, ALiarCanNotLeaveAnEventOut) {
  events(0, {7});
  events(1, {5, 7});
  EXPECT_EQ(taken(), Revisions());
  events(2, {5});
  EXPECT_EQ(taken(), Revisions({5, 7}));
}

TEST_F(WatchOfFour, ProgressNeverPassesAWaitingEvent) {
  progress(0, INT64_MAX);
  EXPECT_EQ(tally.through(), 4);
  EXPECT_FALSE(tally.take_reminder());
  events(1, {8});
  progress(1, 20);
  EXPECT_EQ(tally.through(), 7);
  events(2, {8});
  EXPECT_FALSE(tally.take(7));
  EXPECT_EQ(taken(), Revisions({8}));
  EXPECT_EQ(tally.through(), 20);
  EXPECT_TRUE(tally.take_reminder());
}

TEST_F(WatchOfFour, OneNodeCanNotEndIt) {
  compacted(0, 9);
  EXPECT_FALSE(tally.end());
  compacted(1, 9);
  EXPECT_EQ(tally.end().value().compact_revision, 9);
}

TEST_F(WatchOfFour, ItMayStartAtTheCompactedRevision) {
  EXPECT_EQ(tally.resume_at(0), 4);
  compacted(0, 5);
  compacted(1, 5);
  EXPECT_FALSE(tally.end());
  EXPECT_EQ(tally.resume_at(0), 5);
}

}  // namespace
}  // namespace quorate::proxy
