// The leader writes into the catalog how the agents are: as the pool's pulse and the keyspace's log have it.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "consul/model/consul_model.h"
#include "server/service.h"

namespace quorate::server {

class ConsulVerdicts {
 public:
  ConsulVerdicts(runtime::Keyspace& keyspace, const models::consul::ConsulModel& model)
      : keyspace_(keyspace), model_(model) {}

  void judge(const NodeStates& nodes);  // about twice a second

 private:
  using Missing = std::map<NodeId, std::chrono::steady_clock::time_point>;  // since when

  [[nodiscard]] std::optional<models::consul::Liveness> verdict(const models::consul::Host& host,
                                                                const NodeStates& nodes,
                                                                const Membership& members,
                                                                const Missing& before);

  runtime::Keyspace& keyspace_;
  const models::consul::ConsulModel& model_;
  std::vector<std::string> agents_;  // by name; most nodes of a large catalog may have none
  std::uint64_t agents_index_ = 0;
  Missing missing_;
  std::shared_ptr<bool> round_ = std::make_shared<bool>();  // each verdict under way holds a copy
};

}  // namespace quorate::server
