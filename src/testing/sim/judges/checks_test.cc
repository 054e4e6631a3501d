#include "sim/judges/checks.h"

#include <gtest/gtest.h>

#include "registry/registry.h"

namespace quorate::sim::checks_test {
namespace {

// Two nodes show different states at one index; the property that is broken by it, if any.
std::string disagreement(bool known_to_lie) {
  const auto model = make_workload_model("register");
  Checks checks(*model, registry::all().front());
  if (known_to_lie) checks.distrust(NodeId(4));
  checks.applied(NodeId(4), Index(3), Bytes::copy("a lie"), {});
  checks.applied(NodeId(1), Index(3), Bytes::copy("the truth"), {});
  return checks.failure() ? checks.failure()->property : "";
}

TEST(Checks, AreOfHonestNodesAlone) {
  EXPECT_EQ(disagreement(false), "digest agreement");
  EXPECT_EQ(disagreement(true), "");
}

}  // namespace
}  // namespace quorate::sim::checks_test
