#include "explore/explore.h"

#include <gtest/gtest.h>

namespace quorate::explore {
namespace {

TEST(Explore, ALimitIsTold) {
  ASSERT_FALSE(all().empty());
  for (const Explored& protocol : all()) {
    Bounds bounds;
    bounds.terms = 1;
    bounds.commands = 1;
    bounds.max_depth = 3;
    EXPECT_EQ(protocol.run(bounds).stopped, "max-depth") << protocol.name;
    bounds.max_depth = 0;
    bounds.max_states = 100;
    const Report report = protocol.run(bounds);
    EXPECT_EQ(report.stopped, "max-states") << protocol.name;
    EXPECT_NE(text(protocol.name, report, 1).find("stopped by max-states"), std::string::npos);
  }
}

TEST(Explore, ProtocolsAreFoundByName) {
  EXPECT_EQ(find(all().front().name), &all().front());
  EXPECT_EQ(find("none"), nullptr);
}

}  // namespace
}  // namespace quorate::explore
