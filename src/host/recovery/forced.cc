#include "recovery/forced.h"

#include <stdexcept>

#include <spdlog/spdlog.h>

#include "recovery/exchange.h"
#include "recovery/new_cluster.h"

namespace quorate::recovery {
namespace {

void warn(const std::string& words) { spdlog::warn("--force-new-cluster: {}", words); }

void force(const server::Config& config, const Location& node) {
  NewCluster cluster({.node = node, .config = &config});
  const Plan& plan = cluster.plan();
  if (!plan.objections.empty()) {
    throw std::runtime_error(plan.objections.front() +
                             " To see all that would be lost, and to go on even so, run `quorate recover`");
  }
  cluster.carry_out();
  warn("this node is now the only member of a new cluster");
  for (const auto& [title, findings] : plan.keyspaces) {
    if (!findings.kept.empty()) warn("keyspace " + title + " keeps " + findings.kept);
    for (const std::string& loss : findings.losses) warn("keyspace " + title + ": " + loss);
  }
  for (const std::string& caution : plan.cautions) warn(caution);
  warn("Remove the flag.");
  for (const std::string& step : plan.next_steps) warn(step);
  warn("The old data is kept in " + node.data + "/" + old_data);
}

}  // namespace

std::expected<void, std::string> force_new_cluster(const server::Config& config, bool forced) {
  const Location node{config.data, config.log_directory};
  if (!forced && exchange_stage(node) == ExchangeStage::none) return {};
  try {
    const DirectoryLock lock(node.data);
    switch (exchange_stage(node)) {
      case ExchangeStage::none:
        if (forced) force(config, node);
        break;
      case ExchangeStage::interrupted:
        finish_exchange(node);
        spdlog::warn("an interrupted recovery is finished: this node is the only member of a new cluster");
        break;
      case ExchangeStage::done:
        if (!forced) forget_exchange(node);
        if (forced)
          spdlog::warn("--force-new-cluster has acted before, and is ignored until a start without it");
        break;
    }
  } catch (const std::runtime_error& error) {
    return std::unexpected(std::string("--force-new-cluster: ") + error.what());
  }
  return {};
}

}  // namespace quorate::recovery
