#include "agreement/ben_or/ben_or.h"

#include <gmock/gmock.h>

namespace quorate::ben_or {
namespace {

// Whoever is far behind takes no note of later rounds, and does not confirm them: they come again.
TEST(BenOr, ConfirmsOnlyWhatItKeeps) {
  BenOr node({.self = NodeId(1), .members = {NodeId(1), NodeId(2), NodeId(3)}}, Faults::stop);
  Rng rng(1);
  Env env{Instant(1h), rng};
  BenOr::Out out;
  const auto confirms = [&](std::uint64_t round) {
    node.step(env, Receive<Message>{NodeId(2), Parcel<Content>{7, round, Report{round, true}}}, out);
    return !out.take().empty();
  };
  EXPECT_TRUE(confirms(1));
  EXPECT_TRUE(confirms(900));
  EXPECT_FALSE(confirms(5'000));
}

}  // namespace
}  // namespace quorate::ben_or
