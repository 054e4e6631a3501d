#include <gtest/gtest.h>

#include "registry/registry.h"
#include "sim/run.h"

namespace quorate::sim {
namespace {

TEST(RedisModel, RunsUnderEveryProtocolWithAllFaults) {
  Options options;
  options.model = "redis";
  for (const auto& protocol : registry::served()) {
    options.protocol = protocol;
    options.changes.clear();
    if (options.byzantine()) options.changes.assign(registry::served().begin(), registry::served().end());
    run_seeds(options, 1, 3, 1, [&options](const Result& result) {
      EXPECT_TRUE(result.ok) << result.property << ": " << result.failure << "\n"
                             << reproduce(options, result.seed);
      return result.ok;
    });
  }
}

}  // namespace
}  // namespace quorate::sim
