// Checks the options of the public interface and turns them into the runtime's.
#pragma once

#include <expected>
#include <string>

#include "quorate/node.h"
#include "runtime/node.h"

namespace quorate::embedding {

[[nodiscard]] std::expected<NodeInfo, std::string> member_at(std::uint64_t id, const std::string& address,
                                                             bool tls);
[[nodiscard]] std::expected<runtime::NodeConfig, std::string> without_keyspaces(const NodeOptions& options);
[[nodiscard]] std::expected<runtime::NodeConfig, std::string> config_of(const NodeOptions& options,
                                                                        MakeStateMachine make);

[[nodiscard]] replica::Far far_of(const NodeOptions& options);

}  // namespace quorate::embedding
