#include "core/gate.h"

#include <vector>

#include <gtest/gtest.h>

namespace quorate {
namespace {

bool holds(Gate<int>& gate, int event, std::uint64_t after) {
  Gate<int>::Held effect = Emit<int>{event, Ticket(after)};
  return gate.holds(effect);
}

std::vector<int> released(Gate<int>& gate, std::uint64_t upto) {
  gate.open(Ticket(upto));
  std::vector<int> events;
  while (const auto effect = gate.release()) events.push_back(std::get<Emit<int>>(*effect).event);
  return events;
}

TEST(Gate, ReleasesInOrderWhatNeedNotWaitAnyMore) {
  Gate<int> gate;
  EXPECT_FALSE(holds(gate, 0, 0));
  EXPECT_TRUE(holds(gate, 1, 3));
  EXPECT_TRUE(holds(gate, 2, 1));
  EXPECT_TRUE(holds(gate, 3, 2));
  EXPECT_EQ(released(gate, 2), (std::vector{2, 3}));
  EXPECT_FALSE(holds(gate, 4, 2));
  EXPECT_EQ(released(gate, 3), std::vector{1});
}

TEST(Gate, ForgetsItsTicketsWithTheProtocol) {
  Gate<int> gate;
  gate.open(Ticket(5));
  EXPECT_TRUE(holds(gate, 1, 6));
  gate.reset();
  EXPECT_TRUE(holds(gate, 2, 1));
  EXPECT_EQ(released(gate, 6), std::vector{2});
}

}  // namespace
}  // namespace quorate
