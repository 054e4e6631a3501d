#include <gtest/gtest.h>

#include "registry/registry.h"
#include "sim/run.h"
#include "sim/sim_command.h"

namespace quorate::sim {
namespace {

TEST(EthereumModel, KeepsItsSupplyUnderEveryProtocolWithAllFaults) {
  for (const auto& protocol : registry::served()) {
    Options options;
    options.protocol = protocol;
    options.model = "ethereum";
    if (options.byzantine()) options.changes.assign(registry::served().begin(), registry::served().end());
    const Result result = run_seed(options, 1);
    ASSERT_TRUE(result.ok) << result.property << ": " << result.failure << "\n" << reproduce(options, 1);
  }
}

}  // namespace
}  // namespace quorate::sim
