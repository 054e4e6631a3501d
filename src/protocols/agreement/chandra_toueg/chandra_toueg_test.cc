#include "agreement/chandra_toueg/chandra_toueg.h"

#include <gtest/gtest.h>

namespace quorate::chandra_toueg {
namespace {

// Node 2 may have decided in round 1 with the vote of node 3, which coordinates round 2 (§6.2).
TEST(ChandraToueg, TheNextCoordinatorProposesWhatWasAdoptedLast) {
  const auto node = make_chandra_toueg({.self = NodeId(3), .members = {NodeId(1), NodeId(2), NodeId(3)}}, {});
  Rng rng(1);
  Env env{Instant(), rng};
  const auto hear = [&](std::uint64_t from, const Content& content) {
    node->step(env, Receive<Bytes>{NodeId(from), codec::encode(Message(Parcel<Content>{1, 1, content}))});
  };
  node->start(env);
  node->step(env, Ask<agreement::Request>{agreement::Propose{Bytes::copy("own")}});
  hear(2, Proposal{1, Bytes::copy("locked")});
  (void)node->take();
  hear(1, Estimate{2, Bytes::copy("other"), 0});
  std::string sent;
  for (const auto& effect : node->take()) {
    if (const auto* send = std::get_if<Send<Bytes>>(&effect)) sent += node->explain(send->message);
  }
  EXPECT_TRUE(sent.contains("Proposal") && sent.contains("locked")) << sent;
  EXPECT_FALSE(sent.contains("other")) << sent;
}

}  // namespace
}  // namespace quorate::chandra_toueg
