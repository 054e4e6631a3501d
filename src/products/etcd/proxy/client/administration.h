// The methods that are no commands of the model: logging in, members, status and upkeep.
#pragma once

#include "etcd/proxy/client/client.h"

namespace quorate::proxy {

// n - f alike, for a read that is repeated until the nodes agree.
[[nodiscard]] inline Rule reading(const Nodes& nodes, Compare compare) {
  return {nodes.most(), compare, nodes.patience(), std::chrono::milliseconds(100)};
}

// For work that takes as long as the state is large.
inline constexpr std::chrono::minutes long_patience{10};

void administer(Client& cluster, const Request& request, const Decided& done);

}  // namespace quorate::proxy
