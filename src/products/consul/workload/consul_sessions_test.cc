#include <gtest/gtest.h>

#include "registry/registry.h"
#include "sim/run.h"
#include "sim/sim_command.h"

namespace quorate::sim {
namespace {

TEST(ConsulModel, RunsUnderEveryProtocolWithAllFaults) {
  for (const auto& protocol : registry::served()) {
    Options options;
    options.protocol = protocol;
    options.model = "consul";
    if (options.byzantine()) options.changes.assign(registry::served().begin(), registry::served().end());
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
      const Result result = run_seed(options, seed);
      ASSERT_TRUE(result.ok) << result.property << ": " << result.failure << "\n" << reproduce(options, seed);
    }
  }
}

}  // namespace
}  // namespace quorate::sim
