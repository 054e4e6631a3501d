// Whether a downgrade to release 0.1 is enabled (docs/guide/upgrade.md).
//
// Release 0.1 must apply the command that says so, and reach the same digest. So the target version
// is published as the name of node 0, which no member can be.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "core/codec.h"
#include "etcd/model/etcd_model.h"

namespace quorate::models::etcd {

// Empty if no downgrade is enabled.
[[nodiscard]] inline std::string downgrade_target(const std::map<NodeId, NodeInfo>& published) {
  const auto found = published.find(NodeId());
  return found == published.end() ? std::string() : found->second.name;
}

[[nodiscard]] inline Bytes set_downgrade_target(std::string version) {
  Publish told;
  told.info.name = std::move(version);
  return command(Op::publish, codec::encode(told).view());
}

}  // namespace quorate::models::etcd
