// What a node's start is judged by, fed what it must not pass over.
#include "sim/world/node.h"

#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "registry/registry.h"
#include "sim/workloads/workload_model.h"
#include "sim/world/stage.h"

namespace quorate::sim {
namespace {

using Survival = storage::MemoryDisk::Survival;

class NodeStart : public testing::Test {
 protected:
  NodeStart() {
    options_.protocol = *registry::find("raft").value();
    for (std::uint64_t id : {1, 2, 3}) initial_.members.push_back({NodeId(id), Role::voter, {}});
    stage_.emplace(kernel_, KeyspaceId(1), options_, Rng(1), *model_);
    node_.emplace(*stage_, add_machine(*stage_), initial_);
  }
  ~NodeStart() override { kernel_.end_processes(); }

  // Until its first writes are durable, and no election has begun.
  void run() {
    ASSERT_TRUE(node_->machine().start());
    auto& queue = stage_->queue;
    while (!queue.empty() && queue.next_at() < 50ms) {
      kernel_.advance();
      kernel_.dispatch(kernel_.take());
    }
  }

  Kernel kernel_{Rng(1), {}, nullptr};
  Options options_;
  std::unique_ptr<WorkloadModel> model_ = make_workload_model("register");
  Membership initial_;
  std::optional<Stage> stage_;
  std::optional<Node> node_;
};

TEST_F(NodeStart, FindsAgainWhatWasDurable) {
  run();
  node_->machine().stop(Survival::none, "power loss");
  EXPECT_TRUE(node_->machine().start());
  EXPECT_FALSE(kernel_.verdict.failure()) << kernel_.verdict.failure()->what;
}

TEST_F(NodeStart, ALogIsNotGivenUpThatNothingDamaged) {
  run();
  node_->machine().stop(Survival::none, "power loss");
  const auto names = node_->drive().disk().list();
  ASSERT_TRUE(names);
  for (const auto& name : *names) {  // behind the back of the faults, which would tell of it
    if (!node_->drive().disk().contents(name).empty()) node_->drive().disk().flip_bit(name, 9, 3);
  }
  (void)node_->machine().start();
  ASSERT_TRUE(kernel_.verdict.failure());
  EXPECT_EQ(kernel_.verdict.failure()->property, "recovery");
  EXPECT_NE(kernel_.verdict.failure()->what.find("gives up a log that nothing damaged"), std::string::npos)
      << kernel_.verdict.failure()->what;
}

}  // namespace
}  // namespace quorate::sim
